/** Process: the payment service. */
import { configOfProcess, required } from '../../platform/config/config.ts';
import { runService } from '../run-service.ts';
import { buildPaymentApp } from './app.ts';

const config = configOfProcess('payment');

if (config.payments.provider === 'stripe') {
  // The adapter is imported here, so that the demo service does not load Stripe's SDK.
  const { runAdapterService } = await import('./adapter/service.ts');
  const { createStripeProvider } = await import('./stripe/provider.ts');
  await runAdapterService((logger) => createStripeProvider(config, logger));
} else {
  await runService('payment', buildPaymentApp, () => ({
    databaseUrl: required('PAYMENT_DATABASE_URL', config.paymentDatabaseUrl),
    port: config.paymentPort,
    portVariable: 'PAYMENT_PORT',
    token: config.paymentToken,
  }));
}
