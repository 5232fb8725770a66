import assert from 'node:assert/strict';
import { OrderSaga } from '../../../src/client/index.js';
import { OrderSchema, RefundSchema } from '../../../src/orders/document-schemas.js';
import { startStack, stopStack } from '../../support/stack.js';
import { BUILD_TIMEOUT_MS, LIBRARY_RELEASES, releasedBuild } from './released-build.js';

const BODY = { userId: 'u1', amount: 1_000 };

const missing = (document: object, { required }: { readonly required: readonly string[] }) =>
  required.filter((name) => !(name in document));

for (const release of LIBRARY_RELEASES) {
  describe(`the client, with an API of ${release.commit},`, () => {
    let shop: OrderSaga;
    const place = (paymentMethod: string) =>
      shop.orders.place(
        { ...BODY, paymentMethod },
        { idempotencyKey: paymentMethod, waitSeconds: 60 },
      );

    before(async function () {
      this.timeout(BUILD_TIMEOUT_MS);
      const { env } = await startStack({}, await releasedBuild(release));
      shop = new OrderSaga({ url: `http://127.0.0.1:${env['PORT'] ?? ''}`, token: 'demo-token' });
    });
    after(stopStack);

    it('places and refunds, and returns documents with all of today’s fields', async () => {
      const { orderId, status } = await place('pm_ok');
      const { refundId } = await shop.orders.refund(
        orderId,
        { amount: 'all', restock: true },
        { idempotencyKey: 'r' },
      );
      const refund = await shop.refunds.wait(orderId, refundId);

      assert.deepEqual([status, refund.status, refund.amount], ['confirmed', 'succeeded', 1_000]);
      assert.deepEqual(refund.items, [{ sku: 'DEFAULT', quantity: 1 }]);
      assert.deepEqual(missing(refund, RefundSchema), []);
      assert.deepEqual(missing(await shop.orders.get(orderId), OrderSchema), []);
    });

    it('reports a decline, and cancels a pending payment', async () => {
      assert.equal((await place('pm_declined')).reason, 'payment-declined');
      const { orderId, nextAction } = await place('pm_requires_action');
      assert.equal(nextAction?.type, 'redirect');

      const [order] = await Promise.all([shop.orders.wait(orderId), shop.orders.cancel(orderId)]);

      assert.deepEqual([order.status, missing(order, OrderSchema)], ['cancelled', []]);
    });
  });
}
