/** Settings for where the processes listen, and where Postgres and Temporal are. */
import { HTTP, POSTGRES } from '../config/variables.ts';
import {
  addresses,
  ALL_SERVERS,
  API_AND_WORKER,
  apiUrl,
  mapped,
  offByDefault,
  optionalInteger,
  optionalText,
  port,
  readElsewhere,
  setting,
  text,
  url,
} from './setting.ts';

// The image sets HOST. In Compose the containers listen on the default ports, and these variables choose the published ones.
export const LISTENING = {
  host: setting('HOST', text('127.0.0.1'), {
    usedBy: ALL_SERVERS,
    description: 'The address that the API, the worker and both services listen on.',
    compose: 'omitted',
  }),
  port: setting('PORT', port(3000), {
    usedBy: ['api', 'payment'],
    description: 'The API.',
    compose: 'omitted',
  }),
  paymentPort: setting('PAYMENT_PORT', port(3001), {
    usedBy: [...API_AND_WORKER, 'payment'],
    description: 'The bundled payment service.',
    compose: 'omitted',
  }),
  inventoryPort: setting('INVENTORY_PORT', port(3002), {
    usedBy: [...API_AND_WORKER, 'inventory'],
    description: 'The bundled inventory service.',
    compose: 'omitted',
  }),
  workerPort: setting('WORKER_PORT', port(0, 0), {
    usedBy: ['worker'],
    description: 'Probes and metrics of a worker in its own process. 0 is any free port.',
    compose: 'fixed',
    inStackFile: false,
  }),
};

export const REVERSE_PROXY = {
  publicUrl: setting('PUBLIC_URL', apiUrl, {
    usedBy: ['api'],
    description:
      "The API's outside address, with any path prefix, such as https://example.com/shop.",
  }),
  trustProxy: setting('TRUST_PROXY', addresses, {
    usedBy: ['api'],
    description:
      'Comma-separated addresses and subnets of proxies whose X-Forwarded-For and X-Forwarded-Prefix are trusted.',
  }),
};

export const LAUNCHER = {
  dataDir: setting('DATA_DIR', text('.data'), {
    usedBy: ['launcher'],
    description: 'Holds the databases, the logs and stack.json. Remove it to start from scratch.',
  }),
  postgresPort: setting('POSTGRES_PORT', port(54_329), {
    usedBy: ['launcher'],
    description: 'The embedded Postgres.',
  }),
  temporalPort: setting('TEMPORAL_PORT', port(7233), {
    usedBy: ['launcher'],
    description: 'The embedded Temporal server.',
  }),
  temporalUiPort: setting('TEMPORAL_UI_PORT', port(8233), {
    usedBy: ['launcher'],
    description: 'Its Web UI.',
  }),
  temporalCliPath: setting('TEMPORAL_CLI_PATH', optionalText, {
    usedBy: ['launcher'],
    description: 'The `temporal` program to start. Unset: the one on PATH, or else a download.',
  }),
  splitRoles: setting('SPLIT_ROLES', offByDefault, {
    usedBy: ['launcher'],
    description: 'Switch: run the API and the worker as two processes.',
  }),
};

export const DATABASES = {
  databaseUrl: setting('DATABASE_URL', url(POSTGRES), {
    usedBy: API_AND_WORKER,
    description:
      'For the API and the worker, such as postgres://user:password@host:5432/orders. All three may be the same.',
    compose: 'fixed',
  }),
  paymentDatabaseUrl: setting('PAYMENT_DATABASE_URL', url(POSTGRES), {
    usedBy: ['payment'],
    description: 'For the bundled payment service.',
    compose: 'fixed',
  }),
  inventoryDatabaseUrl: setting('INVENTORY_DATABASE_URL', url(POSTGRES), {
    usedBy: ['inventory'],
    description: 'For the bundled inventory service.',
    compose: 'fixed',
  }),
  databasePoolSize: setting('DATABASE_POOL_SIZE', optionalInteger(1, 1_000), {
    usedBy: ALL_SERVERS,
    description:
      'The most connections that each process opens. The defaults are 20 for the API and for each service, and 10 for the worker.',
  }),
};

/** `@temporalio/envconfig` reads these. Compose runs its own server, which needs none of them. */
const ENVCONFIG = { usedBy: API_AND_WORKER, compose: 'omitted' } as const;

/** Every tenant gets links to the Web UI, so its address must not contain credentials. */
const uiUrl = mapped(url(HTTP), (value) => value?.replace(/\/\/[^/?#]*@/, '//'));

export const TEMPORAL = {
  temporalAddress: setting('TEMPORAL_ADDRESS', optionalText, {
    usedBy: API_AND_WORKER,
    description: "The server's host:port.",
    compose: 'fixed',
  }),
  temporalNamespace: setting('TEMPORAL_NAMESPACE', text('default'), {
    usedBy: API_AND_WORKER,
    description: 'The namespace of the workflows.',
  }),
  apiKey: readElsewhere('TEMPORAL_API_KEY', { ...ENVCONFIG, description: 'For Temporal Cloud.' }),
  tls: readElsewhere('TEMPORAL_TLS', {
    ...ENVCONFIG,
    description:
      'Switch. Unset: on if there is an API key or a certificate (TEMPORAL_TLS_CLIENT_CERT_PATH, TEMPORAL_TLS_CLIENT_KEY_PATH).',
  }),
  tlsServerName: setting('TEMPORAL_TLS_SERVER_NAME', optionalText, {
    ...ENVCONFIG,
    description:
      "The name on the server's certificate, as for a private endpoint of Temporal Cloud.",
  }),
  disableHostVerification: readElsewhere('TEMPORAL_TLS_DISABLE_HOST_VERIFICATION', {
    ...ENVCONFIG,
    description:
      "A switch of Temporal's own tools. The TypeScript SDK verifies the host name either way.",
  }),
  configFile: readElsewhere('TEMPORAL_CONFIG_FILE', {
    ...ENVCONFIG,
    description: 'A Temporal profile file. `npm start` ignores it.',
  }),
  profile: readElsewhere('TEMPORAL_PROFILE', {
    ...ENVCONFIG,
    description: 'A profile in that file. `npm start` ignores it.',
  }),
  deploymentName: setting('TEMPORAL_DEPLOYMENT_NAME', optionalText, {
    usedBy: ['worker'],
    description: 'The name of the worker deployment, for worker versioning (docs/deployment.md).',
  }),
  buildId: setting('TEMPORAL_WORKER_BUILD_ID', optionalText, {
    usedBy: ['worker'],
    description: "This worker's build in that deployment. Set both or neither.",
  }),
  temporalUiUrl: setting('TEMPORAL_UI_URL', uiUrl, {
    usedBy: API_AND_WORKER,
    description: "The Web UI that an order's `temporalUi` links to.",
    compose: 'own default',
  }),
};

/** `@temporalio/envconfig` treats every value of these except `true` and `1` as off, so they are normalized first. */
export const TEMPORAL_SWITCHES: readonly string[] = [
  TEMPORAL.tls.name,
  TEMPORAL.disableHostVerification.name,
];
