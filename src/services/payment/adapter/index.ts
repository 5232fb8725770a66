/** `order-saga/payment-adapter`: the payment service for a provider of your own. */
import type { Provider } from './provider.ts';
import { runAdapterService } from './service.ts';

export * from './provider.ts';

/**
 * Runs the payment service as this process, until SIGINT or SIGTERM. It reads the same variables as
 * `order-saga start payment`, and needs PAYMENT_DATABASE_URL and PAYMENT_TOKEN.
 */
export function runPaymentService(provider: Provider): Promise<void> {
  return runAdapterService(() => provider);
}
