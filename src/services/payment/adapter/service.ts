import type { FastifyBaseLogger } from 'fastify';
import { required } from '../../../platform/config/config.ts';
import { runService } from '../../run-service.ts';
import { storeMode } from '../live-data.ts';
import { buildAdapterApp } from './app.ts';
import type { Provider } from './provider.ts';

/** Runs the payment service over a provider until SIGINT or SIGTERM. */
export function runAdapterService(
  createProvider: (logger: FastifyBaseLogger) => Provider,
): Promise<void> {
  return runService(
    'payment',
    (deps) => {
      const provider = createProvider(deps.logger);
      const prepare = (): Promise<void> => storeMode(deps.pool, provider.isLive);
      return buildAdapterApp({ ...deps, prepare }, provider);
    },
    (config) => ({
      databaseUrl: required('PAYMENT_DATABASE_URL', config.paymentDatabaseUrl),
      port: config.paymentPort,
      portVariable: 'PAYMENT_PORT',
      token: required('PAYMENT_TOKEN', config.paymentToken, 'a payment service with a provider'),
    }),
  );
}
