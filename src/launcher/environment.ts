import { resolve } from 'node:path';
import { parseConfig, required } from '../platform/config/config.ts';
import type { Config, Environment } from '../platform/config/config.ts';
import { DEMO_OPERATOR, DEMO_TENANT, getsDemoTokens } from '../platform/config/demo-tokens.ts';
import { isLoopback } from '../platform/http/local-host.ts';
import { PAYMENT_CAPABILITIES, requireNamedProvider } from '../platform/config/payment-config.ts';
import { isLiveKey } from '../platform/config/stripe-keys.ts';
import { SETTINGS } from '../platform/settings/index.ts';
import { INVENTORY_CAPABILITIES, PROXY_ADDRESSES } from '../platform/settings/services.ts';
import { ALL_SERVERS } from '../platform/settings/setting.ts';
import { switchOf } from '../platform/config/variables.ts';
import { mintToken } from '../platform/tokens/tokens.ts';

/** Defaults of the embedded stack, which is for trials on one machine. */
const DEFAULTS = {
  // A user who tries out a race with thousands of parallel requests must not be rate limited.
  RATE_LIMIT_PER_MINUTE: '1000000',
};

const DEMO_CLIENTS = {
  API_KEYS: `${DEMO_TENANT.name}:${DEMO_TENANT.token}`,
  OPERATOR_KEYS: `${DEMO_OPERATOR.name}:${DEMO_OPERATOR.token}`,
};

/** These, and the public tokens, are safe only if no other machine can reach the stack. */
const LOOPBACK_DEFAULTS = {
  FAULTS: 'on',
  WEBHOOK_ALLOW_PRIVATE: 'on',
};

/**
 * Generates tokens for the bundled services if other machines can reach them, because anybody could otherwise refund
 * and release. With FAULTS on, the payment service is open on purpose. A user's own service gets no token.
 */
const networkDefaults = (set: Environment): Environment => ({
  ...(set['PAYMENT_URL'] === undefined &&
    !switchOf(set['FAULTS']) && { PAYMENT_TOKEN: mintToken() }),
  ...(set['INVENTORY_URL'] === undefined && { INVENTORY_TOKEN: mintToken() }),
});

/**
 * The variables that stack.json records as they are set. `temporalEnvironment` decides on Temporal's, and
 * `joiningEnvironment` overrides those that say where the servers are.
 */
const PASSED_ON: readonly string[] = [
  ...SETTINGS.filter(({ usedBy }) => ALL_SERVERS.some((server) => usedBy.includes(server)))
    .filter(({ name, inStackFile }) => inStackFile !== false && !name.startsWith('TEMPORAL_'))
    .map(({ name }) => name),
  ...Object.values(PROXY_ADDRESSES).map(({ name }) => name.toLowerCase()),
];

export interface StackSettings {
  readonly config: Config;
  /** Absolute. */
  readonly dataDir: string;
  /** The host at which the processes are reached, in the form that a URL needs. */
  readonly host: string;
  readonly env: Environment;
  /** The files of the tokens that the launcher has made, by variable. */
  readonly tokenFiles?: Readonly<Record<string, string>>;
}

export interface ServerAddresses {
  readonly databaseUrl: string;
  readonly paymentDatabaseUrl: string;
  readonly inventoryDatabaseUrl: string;
  readonly temporalAddress: string;
  readonly temporalUiUrl: string | undefined;
  /** A file with an empty default profile. */
  readonly temporalConfigFile: string;
}

/** Reads the environment with the embedded stack's defaults. @throws ConfigError */
export function stackSettings(userEnv: Environment): StackSettings {
  // An empty variable counts as unset.
  const set = Object.fromEntries(
    Object.entries(userEnv).filter(([, value]) => value !== undefined && value.trim() !== ''),
  );
  const provider = set['PAYMENT_PROVIDER']?.trim().toLowerCase();
  const isStripe = provider === 'stripe';
  const isLive = isStripe && isLiveKey(set['STRIPE_SECRET_KEY']);
  const isTrial = isLoopback(set['HOST'] ?? '127.0.0.1') && !isLive;
  const isBundled = set['PAYMENT_URL'] === undefined;
  const hasOwnTokens = Object.keys(DEMO_CLIENTS).some((name) => name in set);
  const stripeKey = set['STRIPE_SECRET_KEY'];
  const env = {
    ...DEFAULTS,
    ...(isTrial &&
      getsDemoTokens({ hasOwnTokens, isBundled, provider, stripeKey }) &&
      DEMO_CLIENTS),
    ...(isTrial ? LOOPBACK_DEFAULTS : networkDefaults(set)),
    ...(isBundled && { PAYMENT_CAPABILITIES: PAYMENT_CAPABILITIES.join() }),
    ...(set['INVENTORY_URL'] === undefined && {
      INVENTORY_CAPABILITIES: INVENTORY_CAPABILITIES.join(),
    }),
    ...(isBundled && (isStripe ? { PAYMENT_TOKEN: mintToken() } : { ORDER_DEFAULTS: 'on' })),
    ...set,
  };
  const config = parseConfig(env);
  requireNamedProvider(config.payments);
  if (isStripe && isBundled) {
    required('STRIPE_SECRET_KEY', config.payments.stripe.secretKey, 'PAYMENT_PROVIDER=stripe');
  }
  return { config, dataDir: resolve(config.dataDir), host: urlHost(config.host), env };
}

/**
 * The variables that a process needs to join the stack. The stack's own processes get them too, and stack.json records
 * them.
 *
 * The Temporal variables override the shell and any profile in the home folder, so that an embedded stack never joins a
 * namespace that those name.
 */
export function joiningEnvironment(
  { config, dataDir, host, env }: StackSettings,
  servers: ServerAddresses,
): Record<string, string> {
  const passed = Object.fromEntries(
    PASSED_ON.flatMap((name) => (env[name] === undefined ? [] : [[name, env[name]]])),
  ) as Record<string, string>;
  const port = (name: 'paymentPort' | 'inventoryPort'): string => `http://${host}:${config[name]}`;
  const uiUrl = config.temporalUiUrl ?? servers.temporalUiUrl;
  return {
    ...passed,
    ...temporalEnvironment(config, env),
    HOST: config.host,
    PORT: String(config.port),
    PAYMENT_PORT: String(config.paymentPort),
    INVENTORY_PORT: String(config.inventoryPort),
    DATA_DIR: dataDir,
    DATABASE_URL: servers.databaseUrl,
    PAYMENT_DATABASE_URL: servers.paymentDatabaseUrl,
    INVENTORY_DATABASE_URL: servers.inventoryDatabaseUrl,
    PAYMENT_URL: env['PAYMENT_URL'] ?? port('paymentPort'),
    INVENTORY_URL: env['INVENTORY_URL'] ?? port('inventoryPort'),
    TEMPORAL_ADDRESS: servers.temporalAddress,
    TEMPORAL_NAMESPACE: config.temporalNamespace,
    TEMPORAL_CONFIG_FILE: servers.temporalConfigFile,
    TEMPORAL_PROFILE: 'default',
    TASK_QUEUE: config.taskQueue,
    LOG_LEVEL: config.logLevel,
    ...(uiUrl !== undefined && { TEMPORAL_UI_URL: uiUrl }),
  };
}

/** The whole environment of a process: the user's variables except those for Temporal's connection, plus those that join the stack. */
export function childEnvironment(
  env: Environment,
  joining: Readonly<Record<string, string>>,
): Record<string, string> {
  const kept = Object.entries(env).filter(
    (entry): entry is [string, string] =>
      entry[1] !== undefined && !/^TEMPORAL_(?!DEBUG$)/.test(entry[0]),
  );
  return { ...Object.fromEntries(kept), ...joining };
}

/** TLS and the API key apply only to an external server. The embedded one has neither. */
function temporalEnvironment(config: Config, env: Environment): Record<string, string> {
  if (config.temporalAddress === undefined) return { TEMPORAL_TLS: 'false' };
  return Object.fromEntries(
    Object.entries(env).filter(
      (entry): entry is [string, string] =>
        entry[0].startsWith('TEMPORAL_') && entry[1] !== undefined,
    ),
  );
}

function urlHost(host: string): string {
  if (host === '0.0.0.0' || host === '::') return '127.0.0.1';
  return host.includes(':') ? `[${host}]` : host;
}
