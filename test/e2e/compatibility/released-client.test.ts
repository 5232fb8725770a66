import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type * as Client from '../../../src/client/index.js';
import { createProject } from '../../support/packages.js';
import type { Project } from '../../support/packages.js';
import { sharedStack } from '../../support/stack.js';
import type { RunningStack } from '../../support/stack.js';
import { until } from '../../support/until.js';
import { startReceiver } from '../../webhooks/support.js';
import { addPackage } from '../upgrade/library-project.js';
import { BUILD_TIMEOUT_MS, CLIENT_RELEASES, releasedBuild } from '../upgrade/released-build.js';

for (const release of CLIENT_RELEASES) {
  describe(`the packed client of ${release.commit}, against the current stack,`, () => {
    let project: Project;
    let stack: RunningStack;
    let client: typeof Client;
    let shop: Client.OrderSaga;

    const place = (fields: object = {}, idempotencyKey = randomUUID()) =>
      shop.orders.place(
        { userId: 'released-client', amount: 1_000, ...fields },
        { idempotencyKey, waitSeconds: 60 },
      );

    before(async function () {
      this.timeout(BUILD_TIMEOUT_MS);
      project = await createProject();
      const folder = await addPackage(project.folder, await releasedBuild(release), 'client');
      client = (await import(
        pathToFileURL(join(folder, 'dist/module/index.js')).href
      )) as typeof Client;
      stack = await sharedStack();
      shop = new client.OrderSaga({
        url: `http://127.0.0.1:${stack.env['PORT']!}`,
        token: 'demo-token',
      });
    });
    after(() => project.remove());

    it('places an order once, finds it, and is told of a reused key', async () => {
      const reference = randomUUID();

      const { orderId, status } = await place({ reference }, reference);

      assert.equal(status, 'confirmed');
      assert.equal((await place({ reference }, reference)).orderId, orderId);
      await assert.rejects(place({ amount: 1 }, reference), { type: 'idempotency-key-reused' });
      const listed = [];
      for await (const order of shop.orders.list({ reference })) listed.push(order.orderId);
      assert.deepEqual(listed, [orderId]);
      assert.deepEqual(await stack.payment.kinds(orderId), ['charge']);
    });

    it('refunds a part, and then the rest', async () => {
      const { orderId } = await place();

      const amounts = [];
      for (const amount of [300, 'all'] as const) {
        const { refundId } = await shop.orders.refund(
          orderId,
          { amount },
          { idempotencyKey: randomUUID() },
        );
        amounts.push((await shop.refunds.wait(orderId, refundId)).amount);
      }

      assert.deepEqual(amounts, [300, 700]);
      assert.equal((await shop.orders.get(orderId)).amountRefunded, 1_000);
    });

    it('reports a decline and a sold-out item', async () => {
      const declined = await place({ paymentMethod: 'pm_declined' });
      const soldOut = await place({ items: [{ sku: 'SOLD-OUT', quantity: 1 }] });

      assert.deepEqual(
        [declined.reason, declined.declineCode],
        ['payment-declined', 'generic_decline'],
      );
      assert.deepEqual([soldOut.reason, soldOut.skus], ['out-of-stock', ['SOLD-OUT']]);
    });

    it('cancels a pending payment, and waits for the end', async () => {
      const { orderId, nextAction } = await place({ paymentMethod: 'pm_requires_action' });

      const [order] = await Promise.all([shop.orders.wait(orderId), shop.orders.cancel(orderId)]);

      assert.deepEqual([nextAction?.type, order.status], ['redirect', 'cancelled']);
    });

    it('verifies a webhook', async () => {
      const receiver = await startReceiver();
      const { json } = await stack.send('/webhook-endpoints', { body: { url: receiver.url } });
      try {
        const { orderId } = await place();
        const find = () => receiver.received.find(({ body }) => body.includes(orderId));
        await until(() => find() !== undefined);

        const event = await client.verifyWebhook(
          find()!.body,
          find()!.headers,
          String(json['secret']),
        );

        assert.equal(event.type, 'order.confirmed');
      } finally {
        await shop.rawRequest(`/webhook-endpoints/${String(json['id'])}`, { method: 'DELETE' });
        receiver.close();
      }
    });
  });
}
