import assert from 'node:assert/strict';
import { OrderSaga } from '../../src/client/index.ts';
import { fingerprint } from '../../src/saga/client/start/fingerprint.ts';
import { command, jsonOf } from '../cli/command.ts';
import { A_BODY, startApi } from './stack.ts';
import type { ApiResponse, ApiStack } from './stack.ts';

const ORDER = { ...A_BODY, items: [{ sku: 'MUG', quantity: 3 }] };
const ONE_UNIT = { restock: true, items: [{ sku: 'MUG', quantity: 1 }] };

describe('the amount of a refund', () => {
  let api: ApiStack;
  let url: string;

  before(async () => {
    api = await startApi({ config: { inventoryCapabilities: ['returns'] } });
    await api.startWorker();
    url = await api.app.listen({ host: '127.0.0.1', port: 0 });
  });
  after(() => api.stop());

  const placeOrder = async (): Promise<string> =>
    String((await api.post({ body: ORDER })).json['orderId']);

  function refund(orderId: string, body: object | undefined): Promise<ApiResponse> {
    const path = `/orders/${orderId}/refunds`;
    if (body !== undefined) return api.post({ url: path, key: 'refund', body });
    const headers = { authorization: 'Bearer token-a', 'idempotency-key': 'refund' };
    return api.inject({ method: 'POST', url: path, headers });
  }

  for (const [what, body, detail] of [
    ['null', { amount: null }, /^body\/amount must not be null/],
    ['null beside restock', { amount: null, restock: true }, /^body\/amount must not be null/],
    ['missing beside a null replaces', { replaces: null }, /^body\/replaces must not be null/],
    ['missing beside null items', { restock: true, items: null }, /^body\/items must not be null/],
    ['missing with the body', undefined, /^The body must not be empty/],
    ['missing beside items', ONE_UNIT, /^body\/amount is required with items/],
    ['null beside items', { ...ONE_UNIT, amount: null }, /^body\/amount is required with items/],
  ] as const) {
    it(`is rejected if it is ${what}, and the key stays free`, async () => {
      const orderId = await placeOrder();

      const { status, json } = await refund(orderId, body);

      assert.deepEqual([status, json['type']], [400, '/problems/validation-failed']);
      assert.match(String(json['detail']), detail);
      assert.deepEqual((await api.get(`/orders/${orderId}/refunds`)).json['refunds'], []);
      assert.equal((await refund(orderId, { amount: 1 })).status, 201);
    });
  }

  for (const body of [{}, { restock: true }]) {
    it(`is all that remains for ${JSON.stringify(body)}`, async () => {
      const { status, json } = await refund(await placeOrder(), body);

      assert.deepEqual([status, json['amount']], [201, ORDER.amount]);
    });
  }

  it('makes a null replaces or items count as absent', async () => {
    const body = { amount: 100, replaces: null, items: null, restock: null };

    const { status, json } = await refund(await placeOrder(), body);

    assert.deepEqual([status, json['amount']], [201, 100]);
  });

  for (const route of ['undo', `refunds/REF-${'0'.repeat(32)}`]) {
    it(`must not be null in a payment outside, at ${route}/resolve`, async () => {
      const orderId = await placeOrder();
      const step = route === 'undo' ? 'payment' : 'refund';
      const body = { step, why: 'by bank transfer', paidOutside: true, amount: null };

      const { status, json } = await api.post({
        url: `/orders/${orderId}/${route}/resolve`,
        token: 'token-ops',
        body,
      });

      assert.equal(status, 400);
      assert.match(String(json['detail']), /^body\/amount must not be null/);
    });
  }

  it('may be null or lack its body in the repeat of an accepted refund', async () => {
    const orderId = await placeOrder();
    // These forms have the fingerprint of `{}`.
    const first = await refund(orderId, {});

    for (const body of [{ amount: null }, { replaces: null }, undefined]) {
      const again = await refund(orderId, body);
      assert.deepEqual([again.status, again.body], [201, first.body]);
    }
  });

  it('may be missing beside items in the repeat of a refund that was accepted so', async () => {
    const orderId = await placeOrder();
    const first = await refund(orderId, { ...ONE_UNIT, amount: ORDER.amount });
    const route = '/orders/:orderId/refunds';
    await api.database.pool.query('update claims set request_hash = $1 where resource_id = $2', [
      fingerprint({ method: 'POST', route, query: { orderId }, body: ONE_UNIT }),
      first.json['refundId'],
    ]);

    const again = await refund(orderId, ONE_UNIT);

    assert.deepEqual([again.status, again.body], [201, first.body]);
  });

  describe('in the CLI', () => {
    const cli = (...args: string[]) =>
      command({ ORDER_SAGA_URL: url, ORDER_SAGA_TOKEN: 'token-a' }, ['refund', ...args]);

    for (const args of [
      ['--reason', '--amount=300'],
      ['--who', '-a300'],
      ['--key', `--replaces=REF-${'0'.repeat(32)}`],
    ]) {
      it(`is not everything if an empty variable leaves ${args.join(' ')}`, async () => {
        const orderId = await placeOrder();

        const { exitCode, err } = await cli(orderId, ...args);

        assert.equal(exitCode, 2);
        assert.match(
          err,
          new RegExp(`${args[0]!} <\\w+>' has no value before '--(amount|replaces)'`),
        );
        assert.deepEqual((await api.get(`/orders/${orderId}/refunds`)).json['refunds'], []);
      });
    }

    it('is all that remains without --amount, also under a key that begins like a flag', async () => {
      const result = await cli(await placeOrder(), '--key', '-aXy3', '--restock', '--json');

      assert.equal(result.exitCode, 0, result.err);
      assert.partialDeepStrictEqual(jsonOf(result), { refund: { amount: ORDER.amount } });
    });
  });

  it('cannot be "all" beside items in the client', async () => {
    const { orders } = new OrderSaga({ url, token: 'token-a' });

    await assert.rejects(
      orders.refund(await placeOrder(), { ...ONE_UNIT, amount: 'all' }, { idempotencyKey: 'all' }),
      { type: 'validation-failed', outcomeUnknown: false, message: /required with items/ },
    );
  });
});
