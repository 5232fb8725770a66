import type { Client } from '@temporalio/client';
import type { FastifyBaseLogger } from 'fastify';
import type pg from 'pg';
import { createClientStore } from '../platform/tokens/client-store.ts';
import { ConfigError, processEnvironment, required } from '../platform/config/config.ts';
import type { Config } from '../platform/config/config.ts';
import { serve, SHUTDOWN_DELAY_MS } from '../platform/http/serve.ts';
import type { MetricsSource } from '../platform/metrics/route.ts';
import { connectionName } from '../platform/postgres/older-processes.ts';
import { createPool, isDatabaseUnavailable, isNotMigrated } from '../platform/postgres/pool.ts';
import { currentUrl } from '../platform/postgres/url-files.ts';
import { driverUrl } from '../platform/postgres/url.ts';
import { connectTemporal, temporalConfig } from '../platform/temporal/connect.ts';
import { keepRegistering } from '../platform/temporal/search-attributes.ts';
import { listenForOutcomes } from '../saga/postgres/index.ts';
import { buildApp } from './app.ts';

/** A request holds a connection for two short statements, and never while it waits for an order. */
const POOL_SIZE = 20;

/** A worker in this process. */
export interface CompanionWorker {
  readonly eagerClient: () => Client | undefined;
  readonly metrics: MetricsSource;
  readonly stop: () => Promise<void>;
  readonly graceMs: number;
}

/**
 * Serves the API until the process gets a signal.
 *
 * @param worker is stopped after the last request.
 * @throws ConfigError, or an Error with one line that says what to set.
 */
export async function serveApi(
  config: Config,
  logger: FastifyBaseLogger,
  worker?: CompanionWorker,
): Promise<void> {
  const connectionString = required('DATABASE_URL', config.databaseUrl);
  const applicationName = connectionName('api');
  const pool = createPool({
    connectionString,
    max: config.databasePoolSize ?? POOL_SIZE,
    applicationName,
    onIdleError: (err) => logger.warn({ err }, 'lost an idle connection to Postgres'),
  });
  if (config.apiKeys.length === 0) await requireStoredTenants(pool, logger);
  const { client, namespace, close } = connectTemporal(temporalConfig(processEnvironment()));
  const outcomes = listenForOutcomes(
    feedConnection(connectionString),
    (err) => logger.warn({ err }, 'lost the outcome feed; polling the rows until it is back'),
    applicationName,
  );
  const stopping = new AbortController();
  const app = buildApp({
    config,
    logger,
    pool,
    outcomes,
    client,
    eagerClient: worker?.eagerClient,
    metrics: worker?.metrics,
    namespace,
    draining: stopping.signal,
  });
  const registering = keepRegistering(client.connection, namespace, logger, stopping.signal);
  await serve(app, {
    host: config.host,
    port: config.port,
    portVariable: 'PORT',
    drain: () => stopping.abort(),
    close: async () => {
      stopping.abort();
      await registering;
      await Promise.all([pool.end(), outcomes.close(), close(), worker?.stop()]);
    },
    delayMs: SHUTDOWN_DELAY_MS + (worker?.graceMs ?? 0),
  });
}

/** The settings of the connection that listens, with the current login. @throws Error if the URL contradicts itself. */
function feedConnection(url: string): pg.ClientConfig {
  // Otherwise the feed would only log the error, at each attempt.
  driverUrl(url);
  return {
    get connectionString() {
      return driverUrl(currentUrl('DATABASE_URL', url));
    },
  };
}

/**
 * Fails at startup if there is no tenant, because the API would reject every order.
 *
 * If Postgres is down, the API still starts. Requests then get 503 until it is back.
 *
 * @throws ConfigError
 */
async function requireStoredTenants(pool: pg.Pool, logger: FastifyBaseLogger): Promise<void> {
  try {
    if (await createClientStore(pool).hasTenants()) return;
  } catch (err) {
    if (isDatabaseUnavailable(err)) {
      logger.warn(
        { err },
        'API_KEYS is not set, and the stored clients cannot be read because Postgres is down',
      );
      return;
    }
    if (!isNotMigrated(err)) throw err;
  }
  throw new ConfigError([
    'API_KEYS must be set: tenant:token pairs, comma-separated. ' +
      'Or store a client in Postgres first, with "npx order-saga clients add <name>".',
  ]);
}
