import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import type { RefundDocument } from '../../../src/orders/documents.ts';
import { loseWorkflow } from '../../support/background.ts';
import { heal } from '../../support/heal.ts';
import { held } from '../../support/money.ts';
import { lockWaiters } from '../../support/postgres.ts';
import { loseRows } from '../../support/records.ts';
import { resetToStart } from '../../support/reset.ts';
import { shortTimeoutStack } from '../../support/stack.ts';
import type { RunningStack, WireResponse } from '../../support/stack.ts';
import { until } from '../../support/until.ts';
import { bytesOf } from '../../support/wire.ts';

const ORDER = { userId: 'u1', amount: 1_000 };
const WAIT = { prefer: 'wait=60' };

describe('guarantee: a refund happens once', () => {
  let stack: RunningStack;
  let orderId: string;
  let placed: WireResponse;
  let orderKey: string;

  before(async function () {
    this.timeout(180_000);
    stack = await shortTimeoutStack();
  });
  beforeEach(async () => {
    orderKey = randomUUID();
    placed = await stack.post(ORDER, { key: orderKey });
    orderId = String(placed.json['orderId']);
  });
  afterEach(() => heal(stack));

  const refund = (
    body?: object,
    key: string = randomUUID(),
    headers: object = WAIT,
    token = 'demo-token',
  ) =>
    stack.send(`/orders/${orderId}/refunds`, {
      token,
      ...(body && { body }),
      headers: { 'idempotency-key': key, ...headers },
    });
  const refunds = async () =>
    (await stack.get(`/orders/${orderId}/refunds`)).json['refunds'] as RefundDocument[];
  const money = async () => (await held(stack, orderId)).money;
  const workflowIdOf = async ({ json }: WireResponse): Promise<string> => {
    const { rows } = await stack.ordersPool.query<{ id: string }>(
      'select workflow_id as id from order_refunds where refund_id = $1',
      [json['refundId']],
    );
    return rows[0]!.id;
  };
  /** Deletes the order's refunds, as the restore of an older backup would. */
  const loseRefunds = async () =>
    loseRows(stack, { ids: (await refunds()).map(({ refundId }) => refundId) });

  /** A refund whose call the payment service holds. */
  async function heldRefund(key: string): Promise<WireResponse> {
    await stack.payment.faults([{ operation: 'refund', fault: 'hold' }]);
    const accepted = await refund({ amount: 300 }, key, { prefer: 'respond-async' });
    assert.deepEqual([accepted.status, accepted.json['status']], [202, 'pending']);
    await until(async () => (await stack.payment.calls(orderId)).length > 1);
    return accepted;
  }

  it('refunds a part, then the remainder with the stock, and the order stays confirmed', async () => {
    const part = await refund({ amount: 300, reason: 'late' }, 'k', {});
    const { refundId } = part.json;
    assert.deepEqual(
      [part.status, part.json],
      [201, { refundId, orderId, amount: 300, currency: 'JPY', status: 'succeeded' }],
    );
    const again = await refund({ amount: 300, reason: 'late' }, 'k', {}, 'ops-token');
    assert.deepEqual(
      [bytesOf(again), again.headers.get('idempotent-replayed')],
      [bytesOf(part), 'true'],
    );
    assert.equal(
      (await refund({ amount: 301 }, 'k')).json['type'],
      '/problems/idempotency-key-reused',
    );

    const rest = await refund({ restock: true, who: 'ada' }, 'rest', WAIT, 'ops-token');

    assert.deepEqual(
      [rest.json['amount'], await held(stack, orderId)],
      [700, { money: 0, reservations: 0 }],
    );
    assert.deepEqual(bytesOf(await refund({ restock: true, who: 'ada' }, 'rest')), bytesOf(rest));
    assert.equal((await refund({})).json['type'], '/problems/refund-exceeds-charge');
    assert.deepEqual(
      (await refunds()).map(({ amount, reason, operator, who }) => [amount, reason, operator, who]),
      [
        [300, 'late', null, null],
        [700, null, 'ops', 'ada'],
      ],
    );
    assert.equal((await stack.get(part.headers.get('location')!)).json['refundId'], refundId);
    const { json } = await stack.get(`/orders/${orderId}`);
    assert.deepEqual([json['status'], json['amountRefunded']], ['confirmed', 1_000]);
    assert.deepEqual(bytesOf(await stack.post(ORDER, { key: orderKey })), bytesOf(placed));
  });

  it('accepts exactly three of twenty parallel refunds of 300', async () => {
    const responses = await Promise.all(Array.from({ length: 20 }, () => refund({ amount: 300 })));

    const types = responses.map(({ json }) => json['type'] ?? json['status']).sort();
    assert.deepEqual(types, [
      ...Array<string>(17).fill('/problems/refund-exceeds-charge'),
      ...Array<string>(3).fill('succeeded'),
    ]);
    assert.deepEqual([await money(), (await refunds()).length], [100, 3]);
  });

  it('refunds the new remainder if another refund gets the lock first', async () => {
    const responses: Promise<WireResponse>[] = [];
    const holder = await stack.ordersPool.connect();
    try {
      await holder.query('begin');
      await holder.query('select from orders where order_id = $1 for no key update', [orderId]);
      for (const body of [{ amount: 300 }, {}]) {
        responses.push(refund(body));
        await until(async () => (await lockWaiters(stack.ordersPool)) === responses.length);
      }
    } finally {
      await holder.query('rollback');
      holder.release();
    }

    const amounts = (await Promise.all(responses)).map(({ json }) => json['amount']);
    assert.deepEqual([amounts, await money()], [[300, 700], 0]);
  });

  it('creates one refund from twenty parallel requests with one key', async () => {
    const responses = await Promise.all(
      Array.from({ length: 20 }, () => refund({ amount: 300 }, 'k')),
    );

    assert.equal(new Set(responses.map(({ status, text }) => `${status} ${text}`)).size, 1);
    assert.deepEqual([responses[0]?.status, await money()], [201, 700]);
  });

  for (const [what, interrupt] of Object.entries({
    terminate: (id: string) => stack.temporal.workflow.getHandle(id).terminate(),
    reset: (id: string) => resetToStart(stack.temporal, id),
    'crash of the worker': () => stack.kill('worker'),
    'restore of Postgres': () => loseRefunds(),
  })) {
    it(`counts while it is pending, and survives a ${what}`, async () => {
      const accepted = await heldRefund('k');
      assert.equal((await refund({ amount: 701 })).json['refundable'], 700);

      await interrupt(await workflowIdOf(accepted));
      await heal(stack);

      await until(async () => (await refunds())[0]?.status === 'succeeded');
      const final = await refund({ amount: 300 }, 'k');
      assert.deepEqual(
        [final.status, final.json['refundId'], await money()],
        [201, accepted.json['refundId'], 700],
      );
    });
  }

  it('keeps its amount if a restore has lost it, and its request is repeated or changed', async () => {
    await refund({ amount: 300 });
    const rest = await refund({}, 'rest');

    await loseRefunds();
    assert.deepEqual(bytesOf(await refund({}, 'rest')), bytesOf(rest));
    await loseRefunds();
    assert.equal(
      (await refund({ amount: 5 }, 'rest')).json['type'],
      '/problems/idempotency-key-reused',
    );

    await until(
      async () => (await stack.get(`/orders/${orderId}`)).json['amountRefunded'] === 1_000,
    );
    assert.deepEqual(
      [(await refunds()).map(({ amount }) => amount).sort(), await money()],
      [[300, 700], 0],
    );
  });

  it('is not doubled if both Postgres and Temporal have lost it', async () => {
    const first = await refund({ amount: 300 }, 'k');
    const workflowId = await workflowIdOf(first);
    await stack.temporal.workflow.getHandle(workflowId).result();
    await loseWorkflow(stack.temporal, workflowId);
    await stack.ordersPool.query('delete from persistent_calls where saga_id = $1', [
      first.json['refundId'],
    ]);
    await loseRefunds();

    assert.deepEqual(
      [bytesOf(await refund({ amount: 300 }, 'k')), await money()],
      [bytesOf(first), 700],
    );
  });

  it('goes to an operator while its outcome is unknown, and keeps its amount reserved', async () => {
    await stack.payment.faults([{ operation: 'refund', fault: 'error-before', status: 503 }]);
    const accepted = await refund({ amount: 1_000 }, 'k', { prefer: 'respond-async' });
    const path = accepted.headers.get('location')!;
    await until(async () => (await stack.get(path)).json['needsAttention'] === true);
    const listed = (await stack.get('/refunds/needing-attention', 'ops-token')).json[
      'refunds'
    ] as RefundDocument[];
    const stuck = listed.find((one) => one.orderId === orderId);
    assert.match(stuck?.steps[0]?.lastError ?? '', /refunds returned 503/);
    assert.equal((await refund({ amount: 1 })).json['refundable'], 0);

    const resolved = await stack.send(`${path}/resolve`, {
      token: 'ops-token',
      body: { why: 'paid by bank transfer', who: 'ada', paidOutside: true },
    });

    assert.equal(resolved.status, 202);
    assert.equal((await refund({ amount: 1_000 }, 'k')).status, 201);
    const { state, interventions } = (await refunds())[0]!.steps[0]!;
    assert.deepEqual(
      [state, interventions?.[0]?.operator, interventions?.[0]?.who, await money()],
      ['resolved', 'ops', 'ada', 1_000],
    );
  });
});
