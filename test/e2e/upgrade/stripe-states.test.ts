import assert from 'node:assert/strict';
import { startFakeStripe } from '../../support/fake-stripe/server.ts';
import type { FakeStripe } from '../../support/fake-stripe/server.ts';
import type { OrderDocument } from '../../../src/orders/documents.ts';
import { createOrderReader } from '../../../src/orders/store/orders.ts';
import { ORDER } from '../../faults/orders.ts';
import { stackOf } from '../../support/launched-stack.ts';
import { ended } from '../../support/money.ts';
import { LIMITS } from '../../support/orders.ts';
import { place } from '../../support/placed.ts';
import { unreplayable } from '../../support/replay.ts';
import { startStack, stopStack } from '../../support/stack.ts';
import type { RunningStack } from '../../support/stack.ts';
import { until } from '../../support/until.ts';
import { probe } from '../../support/wire.ts';
import { BUILD_TIMEOUT_MS, releasedBuild, RELEASES } from './released-build.ts';
import { requestRefund } from './staged-refunds.ts';

const BODY = { ...ORDER, amount: 3_000, currency: 'USD', paymentMethod: 'pm_card_visa' };

// The demo ledger cannot capture a part or have a refund returned, so these states need a stack with Stripe.
for (const release of RELEASES.filter(({ format }) => format >= 5)) {
  describe(`of the payments at Stripe that ${release.commit} has stored,`, () => {
    let stripe: FakeStripe;
    let stack: RunningStack;
    let id: string;
    let returned: { orderId: string; providerRefundId: string };

    const read = async (orderId = id) =>
      (await stack.get(`/orders/${orderId}`)).json as OrderDocument;
    const lagSeconds = async () =>
      (await createOrderReader(stack.ordersPool, LIMITS).mirrorHealth()).lagSeconds;

    before(async function () {
      this.timeout(BUILD_TIMEOUT_MS);
      stripe = await startFakeStripe();
      const settings = {
        PAYMENT_PROVIDER: 'stripe',
        PAYMENT_CAPTURE: 'manual',
        STRIPE_SECRET_KEY: stripe.secretKey,
        STRIPE_API_URL: stripe.url,
        ATTENTION_AFTER_SECONDS: '3',
        STEP_TIMEOUT_MS: '3000',
        ORDER_DEFAULTS: 'on',
        SPLIT_ROLES: 'off',
      };
      stack = await startStack(settings, await releasedBuild(release));
      if (release.format >= 9) returned = await stageReturnedRefund();
      await stack.inventory.faults([{ operation: 'reserve', fault: 'drop-after' }]);
      id = (await place(stack, BODY)).orderId;
      await until(async () => (await stack.inventory.kinds(id)).includes('reserve'));
      stripe.account.capture(stripe.intentOf(id).id).amount_received = 2_000;
      await stack.send(`/orders/${id}/cancel`);
      await until(async () => {
        const { status, amountCaptured } = await read();
        return status === 'needs_attention' && amountCaptured !== undefined;
      });
      await stack.ordersPool.query(
        `insert into payment_reads (order_id, created_at) values ($1, now() - interval '1 hour')`,
        [id],
      );

      await stack.upgrade();
    });
    after(async () => {
      await stopStack();
      await stripe.close();
    });

    it('a partial capture no longer holds up the feed after its next read', async () => {
      await stack.ordersPool.query('update payment_reads set due_at = now()');

      await until(async () => (await lagSeconds()) < 900);
    });

    it('a partial capture keeps its amount, and ends with a resolve', async () => {
      const { amountCaptured, attention } = await read();
      assert.deepEqual([amountCaptured, attention], [2_000, ['compensation-stuck']]);

      const body = { step: 'payment', why: 'after the upgrade' };
      const { json } = await stack.send(`/orders/${id}/undo/resolve`, { token: 'ops-token', body });

      assert.match(String(json['warning']), /captured \$20.00/);
      assert.equal(await ended(stack, id), 'cancelled');
      assert.deepEqual(await stack.inventory.kinds(id), ['reserve', 'release']);
      assert.equal(stripe.moneyOf(id).refunded, 0);
      assert.deepEqual(await unreplayable(stack.temporal), []);
    });

    if (release.format >= 9) {
      it('a returned refund needs an operator until Stripe fails it', async () => {
        const { orderId, providerRefundId } = returned;
        const { attention, returnedRefunds } = await read(orderId);
        assert.deepEqual(
          [attention, returnedRefunds],
          [['refund-returned'], [{ providerRefundId, amount: 1_000, reason: 'requires_action' }]],
        );

        stripe.account.settleRefund(providerRefundId, 'failed');

        await untilRead(orderId, ({ amountRefunded }) => amountRefunded === 0);
        assert.ok(!(await read(orderId)).attention.includes('refund-returned'));
      });
    }

    async function stageReturnedRefund(): Promise<typeof returned> {
      const { orderId } = await place(stack, BODY);
      await ended(stack, orderId);
      await requestRefund(stack, orderId, { amount: 1_000 }, 'wait=60');
      const refund = stripe.account.refunds()[0]!;
      Object.assign(refund, { status: 'requires_action' });
      await untilRead(orderId, ({ attention }) => attention.includes('refund-returned'));
      return { orderId, providerRefundId: refund.id };
    }

    /** Stripe sends no webhook here, so a read of the payment shows the change to the payment service. */
    async function untilRead(orderId: string, shows: (order: OrderDocument) => boolean) {
      const { env } = await stackOf(stack.env['DATA_DIR']!);
      const payment = probe(env['PAYMENT_URL']!, env['PAYMENT_TOKEN']);
      await payment.json(`/charges/${encodeURIComponent(`${orderId}:pay`)}`);
      await until(async () => shows(await read(orderId)));
    }
  });
}
