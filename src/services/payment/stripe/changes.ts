/** The reads that follow a payment after its charge. Each needs a permission that a restricted key may lack. */
import type Stripe from 'stripe';
import type { Provider } from '../adapter/provider.ts';
import { readDispute } from './disputes.ts';
import { ifOffered, itemsOf, nextOf, pageAfter, toSeconds } from './lists.ts';
import { paymentIdOf } from './objects.ts';

const EVENT_TYPES = [
  'refund.created',
  'refund.updated',
  'refund.failed',
  'charge.dispute.created',
  'charge.dispute.updated',
  'charge.dispute.closed',
  'charge.dispute.funds_withdrawn',
  'charge.dispute.funds_reinstated',
];
/** The ways in which a pending payment settles. */
const PAYMENT_TYPES = [
  'payment_intent.succeeded',
  'payment_intent.amount_capturable_updated',
  'payment_intent.payment_failed',
  'payment_intent.canceled',
];

export type ChangeReads = Required<Pick<Provider, 'dispute' | 'events' | 'paymentOf'>>;

export function changeReads(stripe: Stripe, fail: (error: unknown) => never): ChangeReads {
  function retrieve(id: string): Promise<object> | undefined {
    if (/^(?:re|pyr)_/.test(id)) return stripe.refunds.retrieve(id);
    if (/^(?:ch|py)_/.test(id)) return stripe.charges.retrieve(id);
    return /^(?:du|dp|pdp)_/.test(id) ? stripe.disputes.retrieve(id) : undefined;
  }

  return {
    dispute: (id) => readDispute(stripe, id, fail),

    async events({ since, withPayments }, cursor) {
      const types = withPayments ? [...EVENT_TYPES, ...PAYMENT_TYPES] : EVENT_TYPES;
      const params = { ...pageAfter(cursor), types, created: { gte: toSeconds(since) } };
      const page = await ifOffered(stripe.events.list(params), fail);
      if (page === undefined) return undefined;
      const events = itemsOf(page).flatMap(({ id, type, data, created }) => {
        const paymentId = paymentIdOf(data.object);
        const isPayment = PAYMENT_TYPES.includes(type);
        const createdAt = new Date(created * 1_000);
        return paymentId === undefined ? [] : [{ id, paymentId, isPayment, createdAt }];
      });
      return { events, next: nextOf(page) };
    },

    async paymentOf(objectId) {
      const read = retrieve(objectId);
      const object = read && (await ifOffered(read, fail));
      return object && paymentIdOf(object);
    },
  };
}
