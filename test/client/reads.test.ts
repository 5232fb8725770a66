import assert from 'node:assert/strict';
import type { OrderSagaError } from '../../src/client/index.ts';
import { dropped, IDS, json, page, problem, silent, useStubApi } from './stub-api.ts';
import type { Reply } from './stub-api.ts';

const ITEMS = [{ sku: 'A', quantity: 1 }];
const order = (status: string): object => ({ ...IDS, status, items: ITEMS });

const stream =
  (id: number, status: string, fields: object = {}): Reply =>
  (response) => {
    response.writeHead(200, { 'content-type': 'text/event-stream' });
    response.end(`id: ${id}\ndata: ${JSON.stringify({ ...order(status), ...fields })}\n\n`);
  };

describe('the client’s reads', () => {
  const stub = useStubApi();

  it('find an order by its ID in another case', async () => {
    const { shop } = await stub(json(200, order('confirmed')));

    assert.equal((await shop.orders.get('ord-1', { maxRetries: 0 })).orderId, 'ORD-1');
  });

  it('list all pages, and do not take a proxy’s page for the end', async () => {
    const { shop, received } = await stub(
      json(200, { orders: [{ orderId: 'a' }], nextCursor: 'c' }),
      page(200),
      json(200, { orders: [{ orderId: 'b' }], nextCursor: null }),
    );

    const ids: string[] = [];
    for await (const { orderId } of shop.orders.list({ userId: 'a&b' })) ids.push(orderId);

    assert.deepEqual(ids, ['a', 'b']);
    assert.equal(received[2]?.url, '/orders?userId=a%26b&limit=100&cursor=c');
  });

  it('wait for an order across lost streams', async () => {
    const { shop, received } = await stub(
      json(200, order('processing')),
      stream(1, 'compensating'),
      page(403),
      stream(2, 'cancelled'),
    );

    assert.equal((await shop.orders.wait('ORD-1')).status, 'cancelled');
    assert.equal(received[3]?.headers['last-event-id'], '1');
  });

  it('throw if an order ends as the duplicate of a lost one', async () => {
    const fields = { reason: 'duplicate-order', failure: { firstOrderId: 'ORD-0' } };
    const ended = await stub(json(200, { ...order('cancelled'), ...fields }));
    const open = await stub(stream(1, 'cancelled', fields));

    for (const wait of [
      () => ended.shop.orders.wait('ORD-1'),
      () => open.shop.orders.watch('ORD-1', {}),
    ]) {
      await assert.rejects(
        wait,
        ({ type, orderId, outcomeUnknown, problem: found }: OrderSagaError) => {
          assert.deepEqual(
            [type, orderId, outcomeUnknown, found?.firstOrderId],
            ['duplicate-order', 'ORD-1', false, 'ORD-0'],
          );
          return true;
        },
      );
    }
  });

  it('end a wait at its deadline, or when the API rejects it', async () => {
    const open = await stub(json(200, order('processing')), silent);
    const gone = await stub(json(200, order('processing')), problem(404, 'not-found'));

    await assert.rejects(open.shop.orders.wait('ORD-1', { timeoutMs: 200 }), {
      type: 'outcome-unknown',
    });
    await assert.rejects(gone.shop.orders.wait('ORD-1'), { type: 'not-found' });
  });

  it('wait for a refund', async () => {
    const refund = (status: string): Reply => json(200, { refundId: 'REF-1', status });
    const { shop } = await stub(refund('pending'), refund('failed'));

    assert.equal((await shop.refunds.wait('ORD-1', 'REF-1')).status, 'failed');
  });

  it('repeat a cancel, but no other write without a key', async () => {
    const accepted = json(202, { ...IDS, status: 'processing' });
    const { shop, received } = await stub(dropped, accepted, dropped);

    assert.equal((await shop.orders.cancel('ORD-1')).status, 'processing');
    await assert.rejects(shop.request('/webhook-endpoints', { method: 'POST', body: {} }), {
      type: 'outcome-unknown',
    });
    assert.equal(received.length, 3);
  });

  for (const name of ['userId', 'reference', 'q']) {
    it(`list nothing if ${name} is present without a value`, async () => {
      const { shop, received } = await stub(json(200, { orders: [], nextCursor: null }));
      const error = { type: 'validation-failed', message: new RegExp(`^${name} has no value`) };

      for (const value of [undefined, null, '']) {
        await assert.rejects(shop.orders.page({ [name]: value }), error);
        await assert.rejects(shop.orders.list({ [name]: value }).next(), error);
      }

      assert.equal(received.length, 0);
    });
  }

  it('take null for absent, in filters and in options', async () => {
    const { shop, received } = await stub(dropped, json(200, { orders: [], nextCursor: null }));
    const options: object = { timeoutMs: null, maxRetries: null, signal: null };

    await shop.orders.page({ search: null, cursor: null, attention: false }, options);

    assert.equal(received[1]?.url, '/orders?attention=false');
  });
});
