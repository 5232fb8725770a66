/** Process: the payment service. */
import { required } from '../../platform/config.js';
import { runService } from '../run-service.js';
import { buildPaymentApp } from './app.js';

await runService('payment', buildPaymentApp, (config) => ({
  databaseUrl: required('PAYMENT_DATABASE_URL', config.paymentDatabaseUrl),
  port: config.paymentPort,
  portVariable: 'PAYMENT_PORT',
  token: config.paymentToken,
}));
