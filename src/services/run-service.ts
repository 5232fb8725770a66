import type { FastifyBaseLogger } from 'fastify';
import type { Config } from '../platform/config/config.ts';
import { callService } from '../platform/downstream/client.ts';
import type { Service } from '../platform/downstream/service.ts';
import { HANDSHAKE_TIMEOUT_MS } from '../platform/process/handshake.ts';
import type { HttpApp } from '../platform/http/app.ts';
import { isLoopback } from '../platform/http/local-host.ts';
import { serve } from '../platform/http/serve.ts';
import { createPool } from '../platform/postgres/pool.ts';
import { runProcess } from '../platform/process/run-process.ts';
import type { ServiceDeps } from './service-app.ts';

/** A call holds a connection for a few milliseconds, so this allows thousands of calls per second. */
const POOL_SIZE = 20;

/** The settings that each service reads from its own variables. */
export interface ServiceSettings {
  readonly databaseUrl: string;
  readonly port: number;
  readonly portVariable: string;
  readonly token: string | undefined;
}

/** Runs a service until SIGINT or SIGTERM. It then finishes the calls in flight, and drops those that a fault holds. */
export function runService(
  name: 'payment' | 'inventory',
  buildApp: (deps: ServiceDeps) => HttpApp,
  settingsOf: (config: Config) => ServiceSettings,
): Promise<void> {
  return runProcess(name, async (config, logger) => {
    const { databaseUrl, port, portVariable, token } = settingsOf(config);
    const { host, metricsToken, faults } = config;
    if (token === undefined && !isLoopback(host))
      logger.warn(
        `the ${name} service accepts calls from other hosts without a token: set ${name.toUpperCase()}_TOKEN`,
      );
    const pool = createPool({
      connectionString: databaseUrl,
      urlVariable: name === 'payment' ? 'PAYMENT_DATABASE_URL' : 'INVENTORY_DATABASE_URL',
      max: config.databasePoolSize ?? POOL_SIZE,
      applicationName: `order-saga ${name}`,
      onIdleError: (err) => logger.warn({ err }, 'an idle database connection was lost'),
    });
    const apiUrl = config.orderSagaUrl ?? `http://127.0.0.1:${config.port}`;
    const notify = createNotifier({ url: apiUrl, token }, logger);
    const { publicUrl } = config.payments;
    const app = buildApp({ logger, pool, token, metricsToken, faults, publicUrl, notify });
    await serve(app, { host, port, portVariable, close: () => pool.end() });
  });
}

/** The customer's browser waits for this call. It still has time after an address that does not respond. */
const NOTIFY_TIMEOUT_MS = HANDSHAKE_TIMEOUT_MS + 1_000;

/** Wakes an order whose pending payment has settled. One attempt is enough, because the workflow also polls. */
function createNotifier(
  api: Service,
  logger: FastifyBaseLogger,
): (orderId: string) => Promise<void> {
  return async (orderId) => {
    const call = { method: 'POST', path: '/payment-notifications', body: { orderId } } as const;
    try {
      const { status } = await callService(api, call, AbortSignal.timeout(NOTIFY_TIMEOUT_MS));
      if (status >= 300)
        logger.warn({ orderId, status }, 'the API rejected a payment notification');
    } catch (err) {
      logger.warn({ orderId, err }, 'a payment notification did not reach the API');
    }
  };
}
