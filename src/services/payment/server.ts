/** Process: the payment service. */
import { configOfProcess, required } from '../../platform/config/config.ts';
import type { HttpApp } from '../../platform/http/app.ts';
import { runService } from '../run-service.ts';
import type { ServiceDeps } from '../service-app.ts';
import { buildPaymentApp } from './app.ts';
import { LIVE_DATA_ADVICE, mayHaveLiveData } from './live-data.ts';

const config = configOfProcess('payment');

if (config.payments.provider === 'stripe') {
  // The adapter is imported here, so that the demo service does not load Stripe's SDK.
  const { runAdapterService } = await import('./adapter/service.ts');
  const { createStripeProvider } = await import('./stripe/provider.ts');
  await runAdapterService((logger) => createStripeProvider(config, logger));
} else {
  await runService(
    'payment',
    config.payments.provider === 'demo' ? buildPaymentApp : buildUnnamedDemo,
    () => ({
      databaseUrl: required('PAYMENT_DATABASE_URL', config.paymentDatabaseUrl),
      port: config.paymentPort,
      portVariable: 'PAYMENT_PORT',
      token: config.paymentToken,
    }),
  );
}

/** Nobody has asked for the demo, so the shop's settings may be missing. */
function buildUnnamedDemo(deps: ServiceDeps): HttpApp {
  const prepare = async (): Promise<void> => {
    if (!(await mayHaveLiveData(deps.pool))) return;
    process.stderr.write(`The payment database may have real payments. ${LIVE_DATA_ADVICE}\n`);
    process.exit(1);
  };
  return buildPaymentApp({ ...deps, prepare });
}
