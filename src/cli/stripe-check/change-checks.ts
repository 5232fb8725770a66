/** What the adapter assumes about disputes, events, the search and the key. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import Stripe from 'stripe';
import { rulesOutRefunds } from '../../domain/dispute.ts';
import type { Dispute } from '../../services/payment/adapter/provider.ts';
import type { Check } from './checks.ts';
import { rejectionOf } from './sandbox.ts';
import type { Sandbox, TestPayment } from './sandbox.ts';

const aMinuteAgo = (): Date => new Date(Date.now() - 60_000);

async function requireSoon(
  sandbox: Sandbox,
  what: string,
  condition: () => Promise<boolean>,
): Promise<string> {
  const waitedMs = await sandbox.waitFor(condition);
  assert.ok(
    waitedMs !== undefined,
    `${what} has not appeared. Check the key's permissions, or try a longer --patience.`,
  );
  return `${what} appeared after ${waitedMs} ms`;
}

function requireEvent(sandbox: Sandbox, { id }: TestPayment, isPayment: boolean): Promise<string> {
  const query = { since: aMinuteAgo(), withPayments: isPayment };
  return requireSoon(sandbox, 'the event', async () => {
    const { events = [] } = (await sandbox.provider.events(query)) ?? {};
    return events.some((event) => event.paymentId === id && event.isPayment === isPayment);
  });
}

async function disputed(
  sandbox: Sandbox,
  paymentMethod: string,
): Promise<readonly [TestPayment, Dispute]> {
  const payment = await sandbox.confirmed({ paymentMethod });
  const read = (): Promise<Dispute | undefined> => sandbox.provider.dispute(payment.id);
  await requireSoon(sandbox, `the dispute of ${payment.id}`, async () => Boolean(await read()));
  const dispute = await read();
  assert.ok(dispute !== undefined, `the dispute of ${payment.id} has disappeared`);
  return [payment, dispute];
}

const CHECKS: readonly Check[] = [
  {
    name: 'permissions',
    claim: 'the key can charge, refund, and read disputes and events',
    async run({ provider }) {
      const problems = (await provider.diagnose()).map(({ problem }) => problem);
      assert.deepEqual(problems, [], problems.join(' '));
      return undefined;
    },
  },
  {
    name: 'bank-debit',
    claim: 'a bank debit is rejected before it starts',
    async run(sandbox) {
      const code = await rejectionOf(sandbox.create({ paymentMethod: 'pm_usBankAccount_success' }));
      assert.ok(code !== undefined, 'Stripe accepted a US bank account');
      return `its decline code is ${code}`;
    },
  },
  {
    name: 'search',
    claim: 'the search finds a payment by its charge key',
    async run(sandbox) {
      const { id, chargeKey } = await sandbox.create();
      const search = () => sandbox.provider.search(chargeKey);
      if ((await search()) === undefined) return 'this account has no search';
      return requireSoon(sandbox, 'the payment', async () => (await search())?.[0]?.id === id);
    },
  },
  {
    name: 'events',
    claim: 'payments and refunds have events, and a refund names its payment',
    async run(sandbox) {
      const payment = await sandbox.confirmed();
      await requireEvent(sandbox, payment, true);
      const { id } = await sandbox.refund(payment, 300);
      assert.equal(await sandbox.provider.paymentOf(id), payment.id, `${id} names another payment`);
      return requireEvent(sandbox, payment, false);
    },
  },
  {
    name: 'refund-pending',
    claim: 'a pending refund counts against the charge',
    async run(sandbox) {
      const payment = await sandbox.confirmed({ paymentMethod: 'pm_card_pendingRefund' });
      const { id, status, pendingReason = 'missing' } = await sandbox.refund(payment, 700);
      assert.equal(status, 'pending', `${id} is ${status}`);
      assert.ok(await rejectionOf(sandbox.refund(payment, 700)), '1400 of 1000 were refunded');
      return `its reason is ${pendingReason}`;
    },
  },
  {
    name: 'dispute',
    claim: 'a dispute has an event, names its payment, and rules out refunds',
    async run(sandbox) {
      const [payment, dispute] = await disputed(sandbox, 'pm_card_createDispute');
      const { id, status } = dispute;
      assert.ok(rulesOutRefunds(dispute), `${id} is ${status}`);
      assert.equal(await sandbox.provider.paymentOf(id), payment.id, `${id} names another payment`);
      const code = await rejectionOf(sandbox.refund(payment, 300));
      assert.equal(code, 'charge_disputed', `the refund got ${code ?? 'no error'}`);
      return requireEvent(sandbox, payment, false);
    },
  },
  {
    name: 'inquiry',
    claim: 'a payment with an inquiry can be refunded',
    async run(sandbox) {
      const [payment, dispute] = await disputed(sandbox, 'pm_card_createDisputeInquiry');
      assert.ok(!rulesOutRefunds(dispute), `${dispute.id} is ${dispute.status}`);
      await sandbox.refund(payment, payment.amount);
      return undefined;
    },
  },
];

export function changeChecks(stripe: Stripe): readonly Check[] {
  const storedError: Check = {
    name: 'stored-error',
    claim: 'a rejection is stored under its key, and its replay is marked',
    async run(sandbox) {
      const payment = await sandbox.confirmed();
      await sandbox.refund(payment, payment.amount);
      const options = { idempotencyKey: randomUUID() };
      for (const expected of [false, true]) {
        const error = await stripe.refunds
          .create({ payment_intent: payment.id }, options)
          .catch((thrown: unknown) => thrown);
        assert.ok(error instanceof Stripe.errors.StripeError, 'a second full refund was accepted');
        const isReplay = error.headers?.['idempotent-replayed'] === 'true';
        assert.equal(isReplay, expected, `Idempotent-Replayed is ${String(isReplay)}`);
      }
      return undefined;
    },
  };
  return [...CHECKS, storedError];
}
