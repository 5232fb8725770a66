import assert from 'node:assert/strict';
import { OrderSaga } from '../../src/client/index.ts';
import { listenForOutcomes } from '../../src/saga/postgres/index.ts';
import { command } from '../cli/command.ts';
import { until } from '../support/until.ts';
import { REFUND_AMOUNTS, startApi } from './stack.ts';
import type { ApiStack } from './stack.ts';

describe('the wait for a refund', () => {
  let api: ApiStack;
  let url: string;

  const placeOrder = async (): Promise<string> => String((await api.post()).json['orderId']);
  const stick = (orderId: string, headers = {}) =>
    api.post({
      url: `/orders/${orderId}/refunds`,
      key: 'refund',
      body: { amount: REFUND_AMOUNTS.stuck },
      headers,
    });

  before(async () => {
    api = await startApi();
    await api.startWorker();
    url = await api.app.listen({ port: 0, host: '127.0.0.1' });
  });
  after(() => api.stop());

  it('ends with a 202 that says so once the refund needs an operator, also in a repeat', async () => {
    const orderId = await placeOrder();

    for (const { status, json } of [
      await stick(orderId),
      await stick(orderId, { prefer: 'wait=60' }),
    ])
      assert.deepEqual([status, json['status'], json['needsAttention']], [202, 'pending', true]);
  });

  it('is told of a stuck refund, and need not poll for it', async () => {
    const feed = listenForOutcomes(api.database.url, assert.ifError);
    const { json } = await stick(await placeOrder(), { prefer: 'respond-async' });
    const { rows } = await api.database.pool.query<{ id: string }>(
      'select workflow_id as id from order_refunds where refund_id = $1',
      [json['refundId']],
    );
    let isTold = false;

    feed.onSaved(rows[0]!.id, () => (isTold = true));

    await until(() => isTold).finally(feed.close);
  });

  it('lets the CLI print the cause', async () => {
    const args = ['refund', await placeOrder(), '--amount', String(REFUND_AMOUNTS.stuck)];

    const { exitCode, out, err } = await command(
      { ORDER_SAGA_URL: url, ORDER_SAGA_TOKEN: 'token-a' },
      args,
    );

    assert.equal(exitCode, 6, err);
    assert.match(
      out,
      /needs an operator\n[^]*^ {2}stuck {5}refund: .+\n {12}The payment service has/m,
    );
    assert.match(err, /ops retry-refund/);
  });

  it('takes the client one request, which the API holds until the refund ends', async () => {
    const orderId = await placeOrder();
    const refundId = String((await stick(orderId)).json['refundId']);
    const responses: Promise<Response>[] = [];
    const shop = new OrderSaga({
      url,
      token: 'token-a',
      fetch: (...args) => responses[responses.push(fetch(...args)) - 1]!,
    });
    const path = `/orders/${orderId}/refunds/${refundId}`;
    const headers = { authorization: 'Bearer token-a', prefer: 'wait=1' };

    const waiting = shop.refunds.wait(orderId, refundId);
    const open = await api.inject({ url: path, headers });
    const body = { why: 'by hand', paidOutside: true };
    await api.post({ url: `${path}/resolve`, token: 'token-ops', body });

    assert.deepEqual(
      [open.json['status'], open.headers['preference-applied']],
      ['pending', 'wait=1'],
    );
    assert.equal((await waiting).status, 'succeeded');
    assert.equal(responses.length, 1);
  });

  it('does not show another tenant’s refund', async () => {
    const { headers } = await stick(await placeOrder());

    const { status } = await api.inject({
      url: headers['location'] ?? '',
      headers: { authorization: 'Bearer token-b', prefer: 'wait=60' },
    });

    assert.equal(status, 404);
  });
});
