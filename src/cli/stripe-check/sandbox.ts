/** The calls that the checks share. They go through the payment service's own Stripe provider. */
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { Rejected } from '../../services/payment/adapter/provider.ts';
import type { NewPayment, Provider } from '../../services/payment/adapter/provider.ts';

export type Sandbox = ReturnType<typeof createSandbox>;

export type TestPayment = NewPayment & { readonly id: string };

export function createSandbox(provider: Required<Provider>, patienceMs: number) {
  const made: TestPayment[] = [];

  async function create(
    fields: Partial<NewPayment> = {},
    key = randomUUID(),
  ): Promise<TestPayment> {
    const orderId = `CHECK-${key}`;
    const request: NewPayment = {
      orderId,
      chargeKey: `${orderId}:pay`,
      amount: 1000,
      currency: 'USD',
      capture: 'automatic',
      paymentMethod: 'pm_card_visa',
      ...fields,
    };
    const payment = { ...request, id: (await provider.create(request, key)).id };
    made.push(payment);
    return payment;
  }

  const confirm = (payment: TestPayment) => provider.confirm(payment.id, randomUUID(), payment);
  const cancel = ({ id }: TestPayment) => provider.cancel(id, randomUUID());
  const refund = ({ id, orderId, currency }: TestPayment, amount: number, key = randomUUID()) =>
    provider.refund(id, key, { refundKey: key, orderId, amount, currency });

  return {
    provider,
    create,
    confirm,
    cancel,
    refund,
    capture: ({ id }: TestPayment) => provider.capture(id, randomUUID()),
    statusOf: async ({ id }: TestPayment) => (await provider.retrieve(id)).status,

    async confirmed(fields: Partial<NewPayment> = {}): Promise<TestPayment> {
      const payment = await create(fields);
      await confirm(payment);
      return payment;
    },

    /** @returns how long it took, or undefined if the patience ran out. */
    async waitFor(condition: () => Promise<boolean>): Promise<number | undefined> {
      const start = Date.now();
      for (let pauseMs = 100; !(await condition()); pauseMs = Math.min(2 * pauseMs, 2_000)) {
        if (Date.now() - start >= patienceMs) return undefined;
        await sleep(pauseMs);
      }
      return Date.now() - start;
    },

    /** Cancels or refunds what was made since the last call. Test money that stays does no harm. */
    async cleanUp(): Promise<void> {
      for (const payment of made.splice(0)) await giveBack(payment).catch(() => undefined);
    },
  };

  async function giveBack(payment: TestPayment): Promise<unknown> {
    const { status } = await provider.retrieve(payment.id);
    if (status === 'canceled') return undefined;
    if (status !== 'paid') return cancel(payment);
    const refunds = (await provider.refunds(payment.id)).filter((one) => one.status !== 'failed');
    const remainder = refunds.reduce((rest, { amount }) => rest - amount, payment.amount);
    return remainder > 0 ? refund(payment, remainder) : undefined;
  }
}

/** @returns the code with which Stripe rejects a call, or undefined if it succeeds. */
export const rejectionOf = (call: Promise<unknown>): Promise<string | undefined> =>
  call.then(
    () => undefined,
    (error: unknown) => {
      if (error instanceof Rejected) return error.code;
      throw error;
    },
  );
