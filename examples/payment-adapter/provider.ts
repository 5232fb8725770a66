/**
 * A provider that keeps its payments in memory. Replace the body of each method with a call to your processor. It has
 * only the required methods: docs/your-shop.md#your-payment-provider says which to add before you go live.
 */
import { randomUUID } from 'node:crypto';
import { Rejected } from 'order-saga/payment-adapter';
import type { Provider, ProviderPayment, ProviderRefund } from 'order-saga/payment-adapter';

interface Stored {
  payment: ProviderPayment;
  readonly createdAt: Date;
  /** By idempotency key. */
  readonly refunds: Map<string, ProviderRefund>;
}

type Status = ProviderPayment['status'];

export function createExampleProvider(): Provider {
  const payments = new Map<string, Stored>();

  /** Stands in for a request about one payment. */
  const call = <T>(id: string, act: (stored: Stored) => T): Promise<T> =>
    Promise.resolve(payments.get(id)).then((stored) => {
      // Any error but Rejected leaves the outcome unknown, and the caller retries.
      if (stored === undefined) throw new Error(`The provider does not know ${id}.`);
      return act(stored);
    });

  const move = (id: string, from: readonly Status[], change: Partial<ProviderPayment>) =>
    call(id, (stored) => {
      if (!from.includes(stored.payment.status)) throw new Rejected('unexpected_state');
      return (stored.payment = { ...stored.payment, ...change });
    });

  return {
    name: 'example',
    isLive: false,

    create({ chargeKey, orderId, amount, currency, capture, keyDigest }) {
      const id = `pay_${randomUUID()}`;
      const payment = {
        id,
        status: 'created',
        chargeKey,
        orderId,
        amount,
        currency,
        capture,
        keyDigest,
      } as const;
      payments.set(id, { payment, createdAt: new Date(), refunds: new Map() });
      return Promise.resolve(payment);
    },
    retrieve: (id) => call(id, ({ payment }) => payment),

    confirm(id, _key, { paymentMethod, capture }) {
      const outcomes = new Map<string, Partial<ProviderPayment>>([
        ['pm_ok', { status: capture === 'manual' ? 'authorized' : 'paid' }],
        [
          'pm_requires_action',
          {
            status: 'pending',
            nextAction: { type: 'redirect', url: `https://bank.example/${id}` },
          },
        ],
      ]);
      const declined = { status: 'declined', declineCode: 'generic_decline' } as const;
      return move(id, ['created'], outcomes.get(paymentMethod) ?? declined);
    },
    capture: (id) => move(id, ['authorized'], { status: 'paid' }),
    cancel: (id) =>
      move(id, ['created', 'pending', 'declined', 'authorized'], { status: 'canceled' }),

    list(since) {
      const recent = [...payments.values()].filter(({ createdAt }) => createdAt >= since);
      const newest = recent.at(-1)?.createdAt;
      return Promise.resolve({ payments: recent.map(({ payment }) => payment), newest });
    },

    refund: (id, key, { refundKey, amount }) =>
      call(id, ({ payment, refunds }) => {
        const earlier = refunds.get(key);
        if (earlier !== undefined) return earlier;
        const refunded = [...refunds.values()].reduce((sum, refund) => sum + refund.amount, 0);
        if (refunded + amount > payment.amount) throw new Rejected('amount_too_large');
        const refund = {
          id: `ref_${randomUUID()}`,
          refundKey,
          amount,
          status: 'succeeded',
        } as const;
        refunds.set(key, refund);
        return refund;
      }),
    refunds: (id) => call(id, ({ refunds }) => [...refunds.values()]),
  };
}
