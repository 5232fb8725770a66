import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import type { RefundDocument } from '../../../src/orders/documents.ts';
import { heal } from '../../support/heal.ts';
import { held } from '../../support/money.ts';
import { resetToStart } from '../../support/reset.ts';
import { shortTimeoutStack } from '../../support/stack.ts';
import type { RunningStack } from '../../support/stack.ts';
import { until } from '../../support/until.ts';
import { bytesOf } from '../../support/wire.ts';

const units = (quantity: number) => [{ sku: 'DEFAULT', quantity }];

describe('guarantee: returned goods come back once', () => {
  let stack: RunningStack;
  let orderId: string;

  before(async function () {
    this.timeout(180_000);
    stack = await shortTimeoutStack();
  });
  beforeEach(async () => {
    const { json } = await stack.post({ userId: 'u1', amount: 3_000, items: units(3) });
    orderId = String(json['orderId']);
  });
  afterEach(() => heal(stack));

  const refund = (body: object, key: string = randomUUID(), prefer = 'wait=60') =>
    stack.send(`/orders/${orderId}/refunds`, {
      token: 'demo-token',
      body,
      headers: { 'idempotency-key': key, prefer },
    });
  const restock = (amount: number, quantity: number, key?: string, prefer?: string) =>
    refund({ amount, restock: true, items: units(quantity) }, key, prefer);
  const refunds = async () =>
    (await stack.get(`/orders/${orderId}/refunds`)).json['refunds'] as RefundDocument[];
  /** What the two ledgers hold, and what the order says is still out. */
  const state = async () => ({
    money: (await held(stack, orderId)).money,
    returned: (await stack.inventory.ledger(orderId))
      .filter(({ kind }) => kind === 'release')
      .map(({ items }) => items?.[0]?.quantity),
    returnable: (await stack.get(`/orders/${orderId}`)).json['returnable'],
  });

  it('returns all units while the shop keeps the postage', async () => {
    assert.equal((await refund({ amount: 2_500, restock: true })).status, 201);

    assert.deepEqual(await state(), { money: 500, returned: [3], returnable: [] });
    assert.deepEqual((await refunds())[0]?.items, units(3));
    assert.equal((await refund({ restock: true })).json['amount'], 500);
    assert.deepEqual(await state(), { money: 0, returned: [3], returnable: [] });
  });

  it('returns one of three units, and the rest after the full refund', async () => {
    const first = await restock(800, 1, 'one');
    assert.deepEqual(bytesOf(await restock(800, 1, 'one')), bytesOf(first));
    assert.deepEqual(await state(), { money: 2_200, returned: [1], returnable: units(2) });
    await refund({});

    const rest = await refund({ restock: true }, 'rest');

    assert.deepEqual([rest.status, rest.json['amount']], [201, 0]);
    assert.deepEqual(bytesOf(await refund({ restock: true }, 'rest')), bytesOf(rest));
    assert.deepEqual(await state(), { money: 0, returned: [1, 2], returnable: [] });
    assert.deepEqual(
      (await refunds()).map(({ items, steps }) => [items, steps.map(({ name }) => name).join()]),
      [
        [units(1), 'refund,restock'],
        [[], 'refund'],
        [units(2), 'restock'],
      ],
    );
  });

  it('accepts exactly three of twelve parallel returns, and moves no money for the others', async () => {
    const responses = await Promise.all(Array.from({ length: 12 }, () => restock(100, 1)));

    assert.deepEqual(responses.map(({ json }) => json['type'] ?? json['status']).sort(), [
      ...Array<string>(9).fill('/problems/restock-exceeds-order'),
      ...Array<string>(3).fill('succeeded'),
    ]);
    assert.deepEqual(await state(), { money: 2_700, returned: [1, 1, 1], returnable: [] });
  });

  it('leaves the units of a pending return out of a whole restock', async () => {
    await stack.payment.faults([{ operation: 'refund', fault: 'hold' }]);
    await restock(800, 1, 'pending', 'respond-async');

    assert.equal((await refund({ amount: 0, restock: true })).status, 201);

    assert.deepEqual(await state(), { money: 3_000, returned: [2], returnable: [] });
    await heal(stack);
    assert.equal((await restock(800, 1, 'pending')).status, 201);
    assert.deepEqual(await state(), { money: 2_200, returned: [2, 1], returnable: [] });
  });

  for (const interruption of ['terminate', 'reset'] as const) {
    it(`returns once after lost responses and a ${interruption}`, async () => {
      await stack.inventory.faults([{ operation: 'release', fault: 'drop-after', orderId }]);
      const { json } = await restock(0, 1, 'k', 'respond-async');
      await until(async () => (await state()).returned.length > 0);
      const { rows } = await stack.ordersPool.query<{ id: string }>(
        'select workflow_id as id from order_refunds where refund_id = $1',
        [json['refundId']],
      );
      if (interruption === 'reset') await resetToStart(stack.temporal, rows[0]!.id);
      else await stack.temporal.workflow.getHandle(rows[0]!.id).terminate();
      await stack.inventory.faults([]);

      assert.equal((await restock(0, 1, 'k')).status, 201);
      assert.deepEqual(await state(), { money: 3_000, returned: [1], returnable: units(2) });
    });
  }

  it('names the field of a request that contradicts itself', async () => {
    for (const [body, detail] of [
      [{ amount: 800, items: units(1) }, /^body\/items is valid only with "restock": true/],
      [{ amount: 0 }, /^body\/amount must be >= 1, unless "restock"/],
      [{ restock: true, items: [] }, /^body\/items /],
      [{ restock: true, items: [...units(1), ...units(2)] }, /^body\/items\/1\/sku repeats/],
    ] as const) {
      const { status, json } = await refund(body);
      assert.equal(status, 400);
      assert.match(String(json['detail']), detail);
    }
    assert.deepEqual(await state(), { money: 3_000, returned: [], returnable: units(3) });
  });
});
