import { DEFAULT_MAX_AMOUNT, LARGEST_AMOUNT } from '../domain/limits.js';
import { STEP_EXECUTIONS } from '../saga/common/index.js';
import type { Limits, StepExecution } from '../saga/common/index.js';
import { readProxy, readService } from './downstream/service.js';
import type { OutboundProxy, Service, ServiceNames } from './downstream/service.js';
import { readPaymentConfig } from './payment-config.js';
import type { PaymentConfig } from './payment-config.js';
import { readEncryptionKeys } from './temporal/encryption-keys.js';
import type { EncryptionKeys } from './temporal/encryption-keys.js';
import { ConfigError, HTTP, POSTGRES, readVariables } from './variables.js';
import type { Credential, Environment, Variables } from './variables.js';

export { ConfigError };
export type { Credential, Environment, Service };

/** Everything the environment can set. `.env.example` explains each variable. */
export interface Config {
  readonly host: string;
  readonly port: number;
  readonly paymentPort: number;
  readonly inventoryPort: number;
  /** Of a worker alone; 0 is any free port. */
  readonly workerPort: number;
  readonly dataDir: string;
  readonly temporalPort: number;
  readonly temporalUiPort: number;
  readonly postgresPort: number;
  readonly databaseUrl: string | undefined;
  readonly paymentDatabaseUrl: string | undefined;
  readonly inventoryDatabaseUrl: string | undefined;
  /** Connections of each pool at most. Undefined leaves each process its own default. */
  readonly databasePoolSize: number | undefined;
  readonly payment: Service;
  readonly inventory: Service;
  readonly payments: PaymentConfig;
  /** Set if calls to downstream services go through a proxy. */
  readonly outboundProxy: OutboundProxy | undefined;
  /** Safe to print. To call a service, pass `payment` or `inventory` to the downstream client. */
  readonly paymentUrl: string;
  readonly inventoryUrl: string;
  readonly paymentToken: string | undefined;
  readonly inventoryToken: string | undefined;
  /** Set when somebody runs the Temporal server for us. */
  readonly temporalAddress: string | undefined;
  readonly temporalNamespace: string;
  /** A `temporal` binary to start the embedded server from. */
  readonly temporalCliPath: string | undefined;
  /** Which build a worker says that it is; undefined leaves it unversioned. */
  readonly workerVersion: { readonly deploymentName: string; readonly buildId: string } | undefined;
  /** Base address of the Temporal Web UI for links. */
  readonly temporalUiUrl: string | undefined;
  readonly taskQueue: string;
  readonly encryptionKeys: EncryptionKeys;
  /** The largest amount of a new order, in minor units. */
  readonly maxAmount: number;
  /** Whether an order may leave out `currency`, `items` and `paymentMethod`. */
  readonly orderDefaults: boolean;
  /** Whether webhooks may go to private, loopback and link-local addresses. */
  readonly webhookAllowPrivate: boolean;
  readonly idempotencyTtlSeconds: number;
  readonly stepTimeoutMs: number;
  readonly stepDeadlineMs: number;
  readonly stepExecution: StepExecution;
  /** Activity starts and retries on the task queue, of all workers together. Undefined is no limit. */
  readonly maxActivitiesPerSecond: number | undefined;
  readonly waitSeconds: number;
  readonly reconcileIntervalSeconds: number;
  readonly attentionAfterSeconds: number;
  readonly purgeIntervalSeconds: number;
  readonly apiKeys: readonly Credential[];
  readonly operatorKeys: readonly Credential[];
  readonly rateLimitPerMinute: number;
  /** Addresses and subnets of proxies whose `X-Forwarded-For` and `X-Forwarded-Prefix` are believed. */
  readonly trustProxy: readonly string[];
  /** The API's outside address, with any path prefix and without a trailing slash. */
  readonly publicUrl: string | undefined;
  /** Whether the embedded stack runs API and worker as two processes instead of one. */
  readonly splitRoles: boolean;
  /** Whether the downstream services open their fault endpoints. */
  readonly faults: boolean;
  /** Demanded as a bearer token at `/metrics`; undefined where everybody may look. */
  readonly metricsToken: string | undefined;
  /** Whether traces are sent: where a variable of OpenTelemetry's names a collector. */
  readonly tracing: boolean;
  readonly logLevel: string;
  /** Where the command line and the demo payment service reach the API, and the command line's tokens. */
  readonly orderSagaUrl: string | undefined;
  readonly orderSagaToken: string | undefined;
  readonly orderSagaOperatorToken: string | undefined;
}

const LOG_LEVELS = ['fatal', 'error', 'warn', 'warning', 'info', 'debug', 'trace', 'silent'];
/** `@temporalio/envconfig` reads these, and takes every value but `true` and `1` for off. */
export const TEMPORAL_SWITCHES = ['TEMPORAL_TLS', 'TEMPORAL_TLS_DISABLE_HOST_VERIFICATION'];
const MAX_PORT = 65_535;
/** The longest delay a Node timer takes, some 24 days, less the minute that stopping a role adds at most. */
const MAX_TIMER_MS = 2_147_483_647 - 60_000;
const YEAR_SECONDS = 31_536_000;

/** Temporal Cloud allows 500 actions per second by default. Retries in an outage must leave room for the rest. */
const CLOUD_ACTIVITIES_PER_SECOND = 150;
const CLOUD_ADDRESS = /\.(?:tmprl\.cloud|api\.temporal\.io)(?::\d+)?$/i;

/**
 * Reads and checks the whole environment, once, at start. The only reader of it.
 *
 * @throws ConfigError that names every wrong variable, its value and what it may be.
 */
export function parseConfig(env: Environment): Config {
  return readVariables(env, configOf);
}

function configOf(variables: Variables): Config {
  const { text, integer, flag, oneOf, url, credentials, addresses, reject } = variables;
  const workerVersion = (): Config['workerVersion'] => {
    const deploymentName = text('TEMPORAL_DEPLOYMENT_NAME');
    const buildId = text('TEMPORAL_WORKER_BUILD_ID');
    if (deploymentName !== undefined && buildId !== undefined) return { deploymentName, buildId };
    if (deploymentName !== buildId) {
      reject('TEMPORAL_DEPLOYMENT_NAME and TEMPORAL_WORKER_BUILD_ID go together: set both.');
    }
    return undefined;
  };
  /** An address of the API, to which paths are appended. */
  const apiUrl = (name: string): string | undefined => {
    const value = url(name, HTTP);
    if (value === undefined) return undefined;
    const { origin, pathname, username, password, search, hash } = new URL(value);
    if (username + password + search + hash !== '') {
      reject(`${name} must have no credentials, query or fragment.`);
    }
    return `${origin}${pathname.replace(/\/+$/, '')}`;
  };
  const port = (name: string, fallback: number): number => integer(name, fallback, 1, MAX_PORT);
  const collector =
    url('OTEL_EXPORTER_OTLP_TRACES_ENDPOINT', HTTP) ?? url('OTEL_EXPORTER_OTLP_ENDPOINT', HTTP);
  const host = text('HOST') ?? '127.0.0.1';
  const paymentPort = port('PAYMENT_PORT', 3001);
  const inventoryPort = port('INVENTORY_PORT', 3002);
  const outboundProxy = flag('OUTBOUND_PROXY') ? readProxy(variables) : undefined;
  const service = (names: ServiceNames, localPort: number): Service => ({
    ...readService(variables, names, `http://127.0.0.1:${localPort}`),
    proxy: outboundProxy,
  });
  const payment = service({ url: 'PAYMENT_URL', token: 'PAYMENT_TOKEN' }, paymentPort);
  const inventory = service({ url: 'INVENTORY_URL', token: 'INVENTORY_TOKEN' }, inventoryPort);
  const apiKeys = credentials('API_KEYS');
  const operatorKeys = credentials('OPERATOR_KEYS');
  const payments = readPaymentConfig(variables, { API_KEYS: apiKeys, OPERATOR_KEYS: operatorKeys });
  const isCloud = CLOUD_ADDRESS.test(text('TEMPORAL_ADDRESS') ?? '');
  const isTracingDisabled = flag('OTEL_SDK_DISABLED');
  // Checked here too, so that a wrong value stops every process and the launcher.
  for (const name of TEMPORAL_SWITCHES) flag(name);

  return {
    host,
    port: port('PORT', 3000),
    paymentPort,
    inventoryPort,
    workerPort: integer('WORKER_PORT', 0, 0, MAX_PORT),
    dataDir: text('DATA_DIR') ?? '.data',
    temporalPort: port('TEMPORAL_PORT', 7233),
    temporalUiPort: port('TEMPORAL_UI_PORT', 8233),
    postgresPort: port('POSTGRES_PORT', 54_329),
    databaseUrl: url('DATABASE_URL', POSTGRES),
    paymentDatabaseUrl: url('PAYMENT_DATABASE_URL', POSTGRES),
    inventoryDatabaseUrl: url('INVENTORY_DATABASE_URL', POSTGRES),
    databasePoolSize: integer('DATABASE_POOL_SIZE', 0, 1, 1_000) || undefined,
    payment,
    inventory,
    payments,
    outboundProxy,
    paymentUrl: payment.url,
    inventoryUrl: inventory.url,
    paymentToken: payment.token,
    inventoryToken: inventory.token,
    temporalAddress: text('TEMPORAL_ADDRESS'),
    temporalNamespace: text('TEMPORAL_NAMESPACE') ?? 'default',
    temporalCliPath: text('TEMPORAL_CLI_PATH'),
    workerVersion: workerVersion(),
    // Every tenant gets links to it.
    temporalUiUrl: url('TEMPORAL_UI_URL', HTTP)?.replace(/\/\/[^/?#]*@/, '//'),
    taskQueue: text('TASK_QUEUE') ?? 'orders',
    encryptionKeys: readEncryptionKeys(variables),
    maxAmount: integer('MAX_AMOUNT', DEFAULT_MAX_AMOUNT, 1, LARGEST_AMOUNT),
    orderDefaults: flag('ORDER_DEFAULTS') ?? payments.provider === 'demo',
    webhookAllowPrivate: flag('WEBHOOK_ALLOW_PRIVATE') ?? false,
    idempotencyTtlSeconds: integer('IDEMPOTENCY_TTL_SECONDS', 86_400, 1, YEAR_SECONDS),
    stepTimeoutMs: integer('STEP_TIMEOUT_MS', 10_000, 1, MAX_TIMER_MS),
    stepDeadlineMs: integer('STEP_DEADLINE_MS', 300_000, 1, MAX_TIMER_MS),
    stepExecution: oneOf('STEP_EXECUTION', 'regular', STEP_EXECUTIONS),
    maxActivitiesPerSecond:
      integer(
        'MAX_ACTIVITIES_PER_SECOND',
        isCloud ? CLOUD_ACTIVITIES_PER_SECOND : 0,
        0,
        1_000_000,
      ) || undefined,
    waitSeconds: integer('WAIT_SECONDS', 10, 0, 60),
    reconcileIntervalSeconds: integer('RECONCILE_INTERVAL_SECONDS', 20, 1, YEAR_SECONDS),
    attentionAfterSeconds: integer('ATTENTION_AFTER_SECONDS', 900, 1, YEAR_SECONDS),
    purgeIntervalSeconds: integer('PURGE_INTERVAL_SECONDS', 3_600, 1, YEAR_SECONDS),
    apiKeys,
    operatorKeys,
    rateLimitPerMinute: integer('RATE_LIMIT_PER_MINUTE', 600, 1, 1_000_000_000),
    trustProxy: addresses('TRUST_PROXY'),
    publicUrl: apiUrl('PUBLIC_URL'),
    splitRoles: flag('SPLIT_ROLES') ?? false,
    faults: flag('FAULTS') === true && !payments.isLive,
    metricsToken: text('METRICS_TOKEN'),
    tracing: collector !== undefined && !isTracingDisabled,
    logLevel: oneOf('LOG_LEVEL', 'info', LOG_LEVELS).replace('warning', 'warn'),
    orderSagaUrl: apiUrl('ORDER_SAGA_URL'),
    orderSagaToken: text('ORDER_SAGA_TOKEN'),
    orderSagaOperatorToken: text('ORDER_SAGA_OPERATOR_TOKEN'),
  };
}

/** Reads the process's own environment. On a mistake it says so on standard error and ends the process. */
export function configOfProcess(): Config {
  try {
    return parseConfig(process.env);
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    process.stderr.write(`${error.message}\n`);
    process.exit(1);
  }
}

/** The limits that every order takes along in its workflow's input. */
export function limitsOf(config: Config): Limits {
  return {
    stepTimeoutMs: config.stepTimeoutMs,
    stepDeadlineMs: config.stepDeadlineMs,
    attentionAfterSeconds: config.attentionAfterSeconds,
    waitDeadlineSeconds: config.payments.actionTimeoutSeconds,
    recordTtlSeconds: config.idempotencyTtlSeconds,
  };
}

/** Reads `<name>_URL` and `<name>_TOKEN`. @throws ConfigError if the URL is missing or invalid. */
export function serviceOf(config: Config, name: string, env: Environment = process.env): Service {
  if (name === 'PAYMENT') return config.payment;
  if (name === 'INVENTORY') return config.inventory;
  const names = { url: `${name}_URL`, token: `${name}_TOKEN` };
  const service = readVariables(env, (variables) => readService(variables, names));
  return { ...service, proxy: config.outboundProxy };
}

/** For libraries that read variables of their own; ours are all in `Config`. */
export const processEnvironment = (): Environment => process.env;

/** A variable a role can't do without. @throws ConfigError that names it. */
export function required(name: string, value: string | undefined, by = 'this process'): string {
  if (value === undefined) throw new ConfigError([`${name} must be set for ${by}.`]);
  return value;
}
