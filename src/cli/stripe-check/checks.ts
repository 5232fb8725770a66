/** What the adapter assumes of Stripe. Each check throws if it sees otherwise, and may return a remark. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { rejectionOf } from './sandbox.ts';
import type { Sandbox, TestPayment } from './sandbox.ts';

export interface Check {
  readonly name: string;
  readonly claim: string;
  /** Whether the user must verify its remark. */
  readonly needsLook?: boolean;
  readonly run: (sandbox: Sandbox) => Promise<string | undefined>;
}

const THREE_D_SECURE = { paymentMethod: 'pm_card_authenticationRequired' };
export const RETURN_URL = { returnUrl: 'https://example.com/return' };
/** How long after its confirm each cancel is sent. */
const CANCEL_AFTER_MS = [0, 0, 20, 50, 100, 200, 400];

export async function requireStatus(
  sandbox: Sandbox,
  payment: TestPayment,
  expected: string,
): Promise<undefined> {
  const status = await sandbox.statusOf(payment);
  assert.equal(status, expected, `${payment.id} is ${status}, not ${expected}`);
  return undefined;
}

const CHARGE_CHECKS: readonly Check[] = [
  {
    name: 'charge',
    claim: 'confirming a payment charges it, and only once',
    async run(sandbox) {
      const payment = await sandbox.create();
      await requireStatus(sandbox, payment, 'created');
      await sandbox.confirm(payment);
      assert.ok(await rejectionOf(sandbox.confirm(payment)), 'a second confirm was accepted');
      return requireStatus(sandbox, payment, 'paid');
    },
  },
  {
    name: 'key',
    claim: 'a repeated create returns the same payment',
    async run(sandbox) {
      const key = randomUUID();
      const [first, second] = [await sandbox.create({}, key), await sandbox.create({}, key)];
      assert.equal(second.id, first.id, `Stripe created ${first.id} and ${second.id}`);
      return undefined;
    },
  },
  {
    name: 'decline',
    claim: 'a declined payment has a decline code, and can be cancelled',
    async run(sandbox) {
      const payment = await sandbox.create({ paymentMethod: 'pm_card_visa_chargeDeclined' });
      const code = await rejectionOf(sandbox.confirm(payment));
      assert.equal(code, 'generic_decline', `the decline code is ${code ?? 'missing'}`);
      await sandbox.cancel(payment);
      return requireStatus(sandbox, payment, 'canceled');
    },
  },
  {
    name: 'cancel',
    claim: 'a cancelled payment cannot be confirmed',
    async run(sandbox) {
      const payment = await sandbox.create();
      await sandbox.cancel(payment);
      assert.ok(await rejectionOf(sandbox.confirm(payment)), 'the confirm was accepted');
      return requireStatus(sandbox, payment, 'canceled');
    },
  },
  {
    name: 'cancel-race',
    claim: 'if a confirm and a cancel race, at most one succeeds',
    async run(sandbox) {
      let cancelled = 0;
      for (const delayMs of CANCEL_AFTER_MS) {
        const payment = await sandbox.create();
        const [confirm, cancel] = await Promise.allSettled([
          sandbox.confirm(payment),
          sleep(delayMs).then(() => sandbox.cancel(payment)),
        ]);
        if (confirm.status === 'fulfilled') await requireStatus(sandbox, payment, 'paid');
        if (cancel.status === 'fulfilled') await requireStatus(sandbox, payment, 'canceled');
        if (cancel.status === 'fulfilled') cancelled += 1;
      }
      return `the cancel won ${cancelled} of ${CANCEL_AFTER_MS.length} races`;
    },
  },
  {
    name: '3d-secure',
    claim: 'a payment that needs 3-D Secure has a next action, and can be cancelled',
    async run(sandbox) {
      for (const [type, fields] of Object.entries({ client_secret: {}, redirect: RETURN_URL })) {
        const payment = await sandbox.create({ ...THREE_D_SECURE, ...fields });
        const found = (await sandbox.confirm(payment)).nextAction?.type;
        assert.equal(found, type, `the action of ${payment.id} is ${found ?? 'missing'}`);
        await sandbox.cancel(payment);
        await requireStatus(sandbox, payment, 'canceled');
      }
      return undefined;
    },
  },
  {
    name: 'capture',
    claim: 'an authorization can be captured once, and not after its cancel',
    async run(sandbox) {
      const kept = await sandbox.confirmed({ capture: 'manual' });
      await requireStatus(sandbox, kept, 'authorized');
      await sandbox.capture(kept);
      assert.ok(await rejectionOf(sandbox.capture(kept)), 'a second capture was accepted');
      const cancelled = await sandbox.confirmed({ capture: 'manual' });
      await sandbox.cancel(cancelled);
      assert.ok(
        await rejectionOf(sandbox.capture(cancelled)),
        'a cancelled authorization was captured',
      );
      return requireStatus(sandbox, kept, 'paid');
    },
  },
  {
    name: 'list',
    claim: 'the list of payments shows a new one',
    async run(sandbox) {
      const since = new Date(Date.now() - 60_000);
      const { id } = await sandbox.create();
      const waitedMs = await sandbox.waitFor(async () =>
        (await sandbox.provider.list(since)).payments.some((payment) => payment.id === id),
      );
      assert.ok(waitedMs !== undefined, `the list does not have ${id}`);
      return `it appeared after ${waitedMs} ms`;
    },
  },
];

const REFUND_CHECKS: readonly Check[] = [
  {
    name: 'refund',
    claim: 'a refund is made once per key, and the list shows it at once',
    async run(sandbox) {
      const [payment, key] = [await sandbox.confirmed(), randomUUID()];
      for (const attempt of ['first', 'repeated']) {
        await sandbox.refund(payment, 300, key);
        const keys = (await sandbox.provider.refunds(payment.id)).map((one) => one.refundKey);
        assert.deepEqual(
          keys,
          [key],
          `after the ${attempt} call the list has ${keys.length} refunds`,
        );
      }
      return undefined;
    },
  },
  {
    name: 'refund-limit',
    claim: 'refunds cannot exceed the charge',
    async run(sandbox) {
      const payment = await sandbox.confirmed();
      await sandbox.refund(payment, 700);
      assert.ok(await rejectionOf(sandbox.refund(payment, 700)), '1400 of 1000 were refunded');
      return undefined;
    },
  },
  {
    name: 'refund-fails',
    claim: 'the list shows a refund that fails later',
    async run(sandbox) {
      const payment = await sandbox.confirmed({ paymentMethod: 'pm_card_refundFail' });
      const { id, status } = await sandbox.refund(payment, payment.amount);
      const waitedMs = await sandbox.waitFor(async () =>
        (await sandbox.provider.refunds(payment.id)).some((one) => one.status === 'failed'),
      );
      assert.ok(waitedMs !== undefined, `${id} has not failed yet. Try a longer --patience.`);
      return `it was ${status} at first, and failed after ${waitedMs} ms`;
    },
  },
];

export const CHECKS: readonly Check[] = [...CHARGE_CHECKS, ...REFUND_CHECKS];

/** @param ask shows a text, and waits for the Enter key. */
export const browserCheck = (ask: (text: string) => Promise<unknown>): Check => ({
  name: '3d-secure-race',
  claim: 'an approval after the cancel pays nothing',
  async run(sandbox) {
    const payment = await sandbox.create({ ...THREE_D_SECURE, ...RETURN_URL });
    const { nextAction } = await sandbox.confirm(payment);
    assert.ok(nextAction?.type === 'redirect', `${payment.id} has no redirect`);
    await ask(`Open ${nextAction.url}\nDo not approve yet. Press Enter when the page has loaded.`);
    await sandbox.cancel(payment);
    await ask('The payment is cancelled. Now approve it on that page, and press Enter.');
    return requireStatus(sandbox, payment, 'canceled');
  },
});
