/** The adapter's provider for Stripe, with PaymentIntents. */
import { createHash } from 'node:crypto';
import type Stripe from 'stripe';
import type { Config } from '../../../platform/config.js';
import { isLiveKey } from '../../../platform/payment-config.js';
import { KeySpent, Rejected } from '../adapter/provider.js';
import type { NewPayment, Provider, ProviderPayment, ProviderRefund } from '../adapter/provider.js';
import { toStripeAmount } from './amounts.js';
import { createStripeClient } from './client.js';
import { translate } from './errors.js';
import type { Log } from './errors.js';
import { isOurs, toPayment, toRefund } from './objects.js';

const PAGE_SIZE = 100;
const MAX_KEY_LENGTH = 255;

export function createStripeProvider(config: Config, log: Log): Provider {
  const { paymentIntents: intents, refunds } = createStripeClient(config);
  const fail = (error: unknown): never => {
    throw translate(error, log);
  };
  const retrieve = (id: string): Promise<ProviderPayment> =>
    intents.retrieve(id).then(toPayment, fail);

  function fresh(intent: Stripe.Response<Stripe.PaymentIntent>): ProviderPayment {
    if (isReplay(intent)) throw new KeySpent('Stripe replayed an earlier response.');
    return toPayment(intent);
  }

  return {
    name: 'stripe',
    isLive: isLiveKey(config.payments.stripe.secretKey),

    async create(payment, key) {
      const intent = await intents.create(paramsOf(payment), keyed(key)).catch((error: unknown) => {
        throw translate(error, log, true);
      });
      return isReplay(intent) ? retrieve(intent.id) : toPayment(intent);
    },
    retrieve,
    confirm(id, key, { returnUrl }) {
      const params = returnUrl === undefined ? {} : { return_url: returnUrl };
      return intents.confirm(id, params, keyed(key)).then(fresh, fail);
    },
    capture: (id, key) => intents.capture(id, {}, keyed(key)).then(fresh, fail),
    cancel: (id, key) => intents.cancel(id, {}, keyed(key)).then(fresh, fail),

    async list(since, cursor) {
      const paging = pageAfter(cursor);
      const created = { gte: Math.floor(since.getTime() / 1000) };
      const page = await intents
        .list({ ...paging, created })
        .catch(fail)
        // localstripe rejects the filter. The unfiltered list is slower, but gives the same result.
        .catch((error: unknown) => {
          if (!(error instanceof Rejected)) throw error;
          return intents.list(paging).catch(fail);
        });
      const recent = itemsOf(page).filter((intent) => intent.created >= created.gte);
      const newest = Math.max(...recent.map((intent) => intent.created));
      return {
        payments: recent.filter(isOurs).map(toPayment),
        newest: recent.length > 0 ? new Date(newest * 1000) : undefined,
        next: nextOf(page),
      };
    },

    async refund(id, key, { refundKey, orderId, amount, currency }) {
      const params = {
        payment_intent: id,
        amount: toStripeAmount(amount, currency),
        metadata: { order_id: orderId, refund_key: refundKey },
      };
      return refunds.create(params, keyed(key)).then(toRefund, fail);
    },
    async refunds(id) {
      const all: ProviderRefund[] = [];
      let cursor: string | undefined;
      do {
        const page = await refunds.list({ payment_intent: id, ...pageAfter(cursor) }).catch(fail);
        all.push(...itemsOf(page).map(toRefund));
        cursor = nextOf(page);
      } while (cursor !== undefined);
      return all.reverse();
    },
  };
}

function paramsOf(payment: NewPayment): Stripe.PaymentIntentCreateParams {
  const { amount, currency, paymentCustomer: customer } = payment;
  return {
    amount: toStripeAmount(amount, currency),
    currency: currency.toLowerCase(),
    payment_method: payment.paymentMethod,
    metadata: { order_id: payment.orderId, charge_key: payment.chargeKey },
    ...(customer !== undefined && { customer }),
    ...(payment.capture === 'manual' && { capture_method: 'manual' }),
    // Without this, Stripe demands a return URL as soon as the account has a method that redirects.
    ...(payment.returnUrl === undefined && {
      automatic_payment_methods: { enabled: true, allow_redirects: 'never' },
    }),
  };
}

const keyed = (key: string): Stripe.RequestOptions => ({
  idempotencyKey:
    key.length <= MAX_KEY_LENGTH ? key : createHash('sha256').update(key).digest('hex'),
});

const isReplay = ({ lastResponse }: Stripe.Response<object>): boolean =>
  lastResponse.headers['idempotent-replayed'] === 'true';

const pageAfter = (cursor: string | undefined): Stripe.PaginationParams => ({
  limit: PAGE_SIZE,
  ...(cursor !== undefined && { starting_after: cursor }),
});

const nextOf = (page: Stripe.ApiList<{ id: string }>): string | undefined =>
  page.has_more ? page.data.at(-1)?.id : undefined;

/** The SDK treats a gateway's JSON error page as a success. That must not count as an empty list. */
function itemsOf<T>({ data }: Stripe.ApiList<T>): readonly T[] {
  if (!Array.isArray(data)) throw new Error('Stripe returned something other than a list.');
  return data;
}
