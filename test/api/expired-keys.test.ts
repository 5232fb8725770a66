import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { OrderSaga, OrderSagaError } from '../../src/client/index.ts';
import { orderWorkflowId } from '../../src/orders/workflow-id.ts';
import { loseWorkflow } from '../support/background.ts';
import { expireRecord, forgetKey, loseRecord } from '../support/records.ts';
import { storeSecondOrder } from './shared-key.ts';
import { A_BODY, startApi } from './stack.ts';
import type { ApiResponse, ApiStack } from './stack.ts';

const MAX_AMOUNT = 5_000;
const WAIT = { prefer: 'wait=60' };

const workflowIdOf = (key: string): string => orderWorkflowId('tenant-a', key);

function assertExpired({ status, json }: ApiResponse, orderId: unknown, orderStatus: string): void {
  assert.deepEqual(
    [status, json['type'], json['orderId'], json['orderStatus']],
    [409, '/problems/idempotency-key-expired', orderId, orderStatus],
  );
}

describe('a key whose response has expired', () => {
  let api: ApiStack;
  /** The workflow IDs that the API has asked Temporal to start. */
  const starts: string[] = [];
  const startsOf = (key: string): number => starts.filter((id) => id === workflowIdOf(key)).length;

  before(async () => {
    api = await startApi({
      config: { maxAmount: MAX_AMOUNT },
      beforeStart: (workflowId) => Promise.resolve(void starts.push(workflowId)),
    });
    await api.startWorker();
  });
  after(() => api.stop());

  async function forgotten(body: object = A_BODY): Promise<{ key: string; orderId: string }> {
    const key = randomUUID();
    const { json } = await api.post({ key, body });
    await forgetKey(api.stores, key);
    return { key, orderId: String(json['orderId']) };
  }

  for (const [status, body] of [
    ['confirmed', A_BODY],
    ['cancelled', { ...A_BODY, paymentMethod: 'pm_declined' }],
  ] as const) {
    it(`names its order that is ${status}, and stores and starts nothing`, async () => {
      const { key, orderId } = await forgotten(body);
      const before = await api.rows();

      const again = await api.post({ key, body });

      assertExpired(again, orderId, status);
      assert.match(String(again.json['detail']), /the body was not compared/);
      assert.equal(again.headers['retry-after'], undefined);
      assert.deepEqual([await api.rows(), startsOf(key)], [before, 1]);
    });
  }

  it('gets the same 409 before the purge has deleted its record', async () => {
    const key = randomUUID();
    const { json } = await api.post({ key });
    await expireRecord(api.stores, { key });
    await loseWorkflow(api.client, workflowIdOf(key));

    assertExpired(await api.post({ key }), json['orderId'], 'confirmed');
  });

  it('gets the same 409 with any body, also in parallel and beyond a limit', async () => {
    const { key, orderId } = await forgotten();
    const amounts = [A_BODY.amount, A_BODY.amount, 1, MAX_AMOUNT + 1];

    const responses = await Promise.all(
      amounts.map((amount) => api.post({ key, body: { ...A_BODY, amount } })),
    );

    for (const response of responses) assertExpired(response, orderId, 'confirmed');
  });

  it('is still free for another tenant', async () => {
    const { key } = await forgotten();

    assert.equal((await api.post({ key, token: 'token-b' })).status, 201);
  });

  it('names its own order after another deployment has used it', async () => {
    const { key, orderId } = await forgotten();
    const other = await startApi({ config: { waitSeconds: 0 } });
    assert.equal((await other.post({ key }).finally(other.stop)).status, 202);

    assertExpired(await api.post({ key }), orderId, 'confirmed');
  });

  it('replays without a start, so that Temporal may forget it at any moment', async () => {
    const key = randomUUID();
    const first = await api.post({ key });
    await loseRecord(api.stores, { key });

    const other = await api.post({ key, body: { ...A_BODY, amount: 1 } });
    const again = await api.post({ key });

    assert.equal(other.json['type'], '/problems/idempotency-key-reused');
    assert.deepEqual([again.status, again.body, startsOf(key)], [201, first.body, 1]);
  });

  it('names the later of two stored orders that share it, and both take a refund', async () => {
    const { key, orderId: earlier } = await forgotten();
    const later = await storeSecondOrder(api, key);
    const placed = await api.post({ key, headers: WAIT });
    assert.deepEqual([placed.status, placed.json['orderId']], [201, later]);
    await forgetKey(api.stores, key);

    assertExpired(await api.post({ key }), later, 'confirmed');
    for (const orderId of [earlier, later]) {
      assert.equal((await api.get(`/orders/${orderId}`)).json['status'], 'confirmed');
      assert.equal((await api.post({ url: `/orders/${orderId}/refunds`, body: {} })).status, 201);
    }
  });

  it('makes the client throw after one request, with the order', async () => {
    const { key, orderId } = await forgotten();
    let requests = 0;
    const shop = new OrderSaga({
      url: await api.app.listen({ host: '127.0.0.1', port: 0 }),
      token: 'token-a',
      fetch: (url, init) => {
        requests += 1;
        return fetch(url, init);
      },
    });

    const error: unknown = await shop.orders
      .place(A_BODY, { idempotencyKey: key })
      .catch((thrown: unknown) => thrown);

    assert.ok(error instanceof OrderSagaError);
    assert.deepEqual(
      [error.type, error.orderId, error.problem?.orderStatus, error.outcomeUnknown, requests],
      ['idempotency-key-expired', orderId, 'confirmed', false, 1],
    );
    assert.ok(error.message.includes(orderId));
  });

  it('does not exist for a refund, which replays from its row alone', async () => {
    const { orderId } = await forgotten();
    const request = { url: `/orders/${orderId}/refunds`, key: randomUUID(), body: { amount: 1 } };
    const first = await api.post(request);
    await forgetKey(api.stores, request.key);

    const again = await api.post(request);

    assert.deepEqual([again.status, again.body], [201, first.body]);
  });
});
