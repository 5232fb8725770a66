import assert from 'node:assert/strict';
import { startFakeStripe } from '../../support/fake-stripe/server.js';
import type { FakeStripe } from '../../support/fake-stripe/server.js';
import type { OrderDocument } from '../../../src/orders/documents.js';
import { createOrderReader } from '../../../src/orders/store/orders.js';
import { ORDER } from '../../faults/orders.js';
import { ended } from '../../support/money.js';
import { LIMITS } from '../../support/orders.js';
import { place } from '../../support/placed.js';
import { unreplayable } from '../../support/replay.js';
import { startStack, stopStack } from '../../support/stack.js';
import type { RunningStack } from '../../support/stack.js';
import { until } from '../../support/until.js';
import { BUILD_TIMEOUT_MS, releasedBuild, RELEASES } from './released-build.js';

// The demo ledger cannot capture a part, so this state needs a stack with Stripe.
for (const release of RELEASES.filter(({ format }) => format >= 5)) {
  describe(`a partial capture that ${release.commit} has stored`, () => {
    let stripe: FakeStripe;
    let stack: RunningStack;
    let id: string;

    const read = async () => (await stack.get(`/orders/${id}`)).json as OrderDocument;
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
      await stack.inventory.faults([{ operation: 'reserve', fault: 'drop-after' }]);
      const body = { ...ORDER, amount: 3_000, currency: 'USD', paymentMethod: 'pm_card_visa' };
      id = (await place(stack, body)).orderId;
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

    it('no longer holds up the feed after its next read', async () => {
      await stack.ordersPool.query('update payment_reads set due_at = now()');

      await until(async () => (await lagSeconds()) < 900);
    });

    it('keeps its amount, and ends with a resolve', async () => {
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
  });
}
