import type { FastifyBaseLogger } from 'fastify';
import { required } from '../../../platform/config.js';
import { runService } from '../../run-service.js';
import { buildAdapterApp } from './app.js';
import type { Provider } from './provider.js';

/** Runs the payment service over a provider until SIGINT or SIGTERM. */
export function runAdapterService(
  createProvider: (logger: FastifyBaseLogger) => Provider,
): Promise<void> {
  return runService(
    'payment',
    (deps) => buildAdapterApp(deps, createProvider(deps.logger)),
    (config) => ({
      databaseUrl: required('PAYMENT_DATABASE_URL', config.paymentDatabaseUrl),
      port: config.paymentPort,
      portVariable: 'PAYMENT_PORT',
      token: required('PAYMENT_TOKEN', config.paymentToken, 'a payment service with a provider'),
    }),
  );
}
