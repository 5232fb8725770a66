import assert from 'node:assert/strict';
import type { Order } from '../../src/domain/order.js';
import { responseOf } from '../../src/orders/responses.js';
import { cancelled, CONFIRMED, isCompensated, pendingSteps } from '../../src/saga/common/index.js';
import type { Decision, SagaOutcome, StepRecord, StepState } from '../../src/saga/common/index.js';
import type { SagaStore } from '../../src/saga/postgres/index.js';
import { OUTCOME_CHANNEL } from '../../src/saga/postgres/outcome-feed.js';
import { createOrderReader } from '../../src/orders/store/orders.js';
import { orderSaga } from '../../src/workflows/order-saga.js';
import { anInput, anOrder, LIMITS, orderStore, PLAN, workflowIdOf } from '../support/orders.js';
import { createDatabase, openPool } from '../support/postgres.js';
import type { TestDatabase } from '../support/postgres.js';
import { until } from '../support/until.js';

describe('order store', () => {
  let database: TestDatabase;
  let orders: SagaStore<Order>;

  before(async () => {
    database = await createDatabase('orders');
    orders = orderStore(database.pool);
  });
  after(() => database.drop());

  describe('decides once:', () => {
    it('keeps an order that is confirmed first, and changes nothing for who undoes second', async () => {
      const order = await claimed();

      assert.deepEqual(await save(order, CONFIRMED), { decision: 'keep' });
      assert.deepEqual(await decideToUndo(order, 'order-cancelled'), { decision: 'keep' });

      assert.equal((await orders.read('demo', order.orderId))?.status, 'confirmed');
    });

    it('undoes an order that is undone first, and saves no confirmation for who comes second', async () => {
      const order = await claimed();
      const undo = { decision: 'undo', reason: 'order-cancelled' };

      assert.deepEqual(await decideToUndo(order, 'order-cancelled'), undo);
      assert.deepEqual(await save(order, CONFIRMED), undo);

      assert.equal((await orders.read('demo', order.orderId))?.status, 'compensating');
      assert.equal((await claimOf(order)).status, 'processing');
    });

    it('keeps the reason of who decided first', async () => {
      const order = await claimed();

      await decideToUndo(order, 'out-of-stock');

      assert.deepEqual(await decideToUndo(order, 'order-cancelled'), {
        decision: 'undo',
        reason: 'out-of-stock',
      });
    });

    it('lets one of many that confirm and undo at once win, and tells it to all', async () => {
      await Promise.all(
        Array.from({ length: 40 }, async () => {
          const order = await claimed();
          const decisions = await Promise.all([
            save(order, CONFIRMED),
            decideToUndo(order, 'order-cancelled'),
            save(order, CONFIRMED),
            decideToUndo(order, 'order-cancelled'),
          ]);
          const row = await orders.read('demo', order.orderId);
          assert.deepEqual(
            new Set(decisions.map(({ decision }) => decision)),
            new Set([row?.decision]),
          );
          assert.equal((await claimOf(order)).status === 'completed', row?.decision === 'keep');
        }),
      );
    });
  });

  describe('saves an outcome:', () => {
    it('completes claim and order in one statement, with the answer that goes over the wire', async () => {
      const order = await claimed();

      await save(order, CONFIRMED, 3_600);

      const answer = responseOf(CONFIRMED, order.orderId, workflowIdOf(order), order);
      const claim = await claimOf(order);
      assert.equal(claim.status, 'completed');
      assert.equal(claim.answer_status, 201);
      assert.deepEqual(claim.answer_headers, answer.headers);
      assert.equal(claim.answer_body, answer.body);
      assert.equal(claim.expires_at.getTime() - claim.completed_at.getTime(), 3_600_000);
    });

    it('changes no answer that was saved before', async () => {
      const order = await claimed();
      await decideToUndo(order, 'out-of-stock');
      await save(order, cancelled('out-of-stock'));
      const first = await claimOf(order);

      await save(order, cancelled('order-cancelled'));

      assert.deepEqual(await claimOf(order), first);
      assert.equal((await orders.read('demo', order.orderId))?.reason, 'out-of-stock');
    });

    it('tells once that an order has ended, also where its key is used again past its expiry', async () => {
      const told: string[] = [];
      const listened = orderStore(database.pool, {
        onEnded: ({ orderId }) => void told.push(orderId),
      });
      const order = await claimed();
      await save(order, CONFIRMED, 3_600, false, listened);
      await database.pool.query('delete from claims where resource_id = $1', [order.orderId]);

      await save(order, CONFIRMED, 3_600, true, listened);

      assert.deepEqual(told, [order.orderId]);
      assert.equal((await claimOf(order)).status, 'completed');
    });

    it('tells those who wait for the answer, once, after it is saved', async () => {
      const [order, next] = [await claimed(), await claimed()];
      const wordFor = (one: Order): string =>
        JSON.stringify({
          workflowId: workflowIdOf(one),
          said: {
            answer: responseOf(CONFIRMED, one.orderId, workflowIdOf(one), one),
            runId: 'run',
          },
        });
      const words = [wordFor(order), wordFor(next)];
      const heard: string[] = [];
      const listening = await database.pool.connect();
      try {
        listening.on('notification', ({ payload = '' }) => void heard.push(payload));
        await listening.query(`listen ${OUTCOME_CHANNEL}`);

        await save(order, CONFIRMED);
        await save(order, CONFIRMED);
        await save(next, CONFIRMED);
        await until(() => words.every((word) => heard.includes(word)));
      } finally {
        listening.release(true);
      }

      assert.deepEqual(heard.filter((word) => words.includes(word)).sort(), words.sort());
    });

    it('waits for no other that is saved at the same time, though each takes long to get to the disk', async () => {
      const slow = new URL(database.url);
      slow.searchParams.set('options', '-c commit_delay=100000 -c commit_siblings=0');
      const pool = openPool(slow.href);
      const store = orderStore(pool);
      const waiting: { readonly pid: number }[] = [];
      let isSaved = false;

      const saves = Array.from({ length: 10 }, () =>
        save(anOrder(), CONFIRMED, 3_600, false, store),
      );
      const saving = Promise.all(saves).finally(() => (isSaved = true));
      await until(async () => {
        const { rows } = await database.pool.query<{ pid: number }>(
          // The lock of whoever commits a notification is one of an object; tables that grow have others.
          `select pid from pg_stat_activity
           where datname = current_database() and wait_event = 'object' and query like '%insert into orders%'`,
        );
        waiting.push(...rows);
        return isSaved;
      });
      await saving;
      await pool.end();

      assert.deepEqual(waiting, []);
    });

    it('says that an operator resolved an undo, whatever the reason was at first', async () => {
      const order = await claimed();
      await decideToUndo(order, 'out-of-stock');

      await save(order, cancelled('resolved-by-operator'));

      const row = await orders.read('demo', order.orderId);
      assert.deepEqual([row?.status, row?.reason], ['cancelled', 'resolved-by-operator']);
      assert.match((await claimOf(order)).answer_body, /order-cancelled/);
    });

    it('writes lost rows anew, without the user and the raw key that the workflow never knew', async () => {
      const order = anOrder();

      await save(order, CONFIRMED);

      assert.equal(
        (await createOrderReader(database.pool, LIMITS).read('demo', order.orderId))?.userId,
        null,
      );
      assert.equal((await claimOf(order)).idempotency_key, null);
    });

    it('turns a claim that names another, unused order to the one of the workflow', async () => {
      const order = anOrder();
      const unused = await claimed(anOrder(), order);

      await save(order, CONFIRMED);

      assert.equal((await claimOf(order)).resource_id, order.orderId);
      assert.equal(await orders.read('demo', unused.orderId), undefined);
    });
  });

  it('keeps nothing that its client has called off, unless the order had ended before', async () => {
    const [open, ended] = [await claimed(), await claimed()];
    const undo = { decision: 'undo', reason: 'order-cancelled' };
    for (const { tenant, orderId } of [open, ended]) {
      assert.equal(await orders.requestCancel(tenant, orderId), 'processing');
    }

    assert.deepEqual(await save(open, CONFIRMED), undo);
    assert.deepEqual(await save(open, CONFIRMED), undo);
    assert.deepEqual(await save(ended, CONFIRMED, 3_600, true), { decision: 'keep' });

    assert.equal((await orders.read('demo', open.orderId))?.status, 'compensating');
    assert.equal((await claimOf(open)).status, 'processing');
    assert.equal((await orders.read('demo', ended.orderId))?.status, 'confirmed');
  });

  it('keeps no order whose key answers with another, unless that answer has expired', async () => {
    const saveUnderKeyOf = async (first: Order, ttlSeconds: number) => {
      await save(first, CONFIRMED, ttlSeconds);
      const order = anOrder();
      const saving = () => save(order, CONFIRMED, 3_600, false, orders, anInput(first).record);
      const { decision } = await saving();
      if (decision === 'undo') {
        const stuck = { compensationState: 'stuck' } as const;
        const steps = stepsOf(order, 'done').map((step) => ({ ...step, ...stuck }));
        await recordStuck(order, steps);
        await saving();
        assert.deepEqual((await orders.read('demo', order.orderId))?.steps, steps);
      }
      return [decision, (await orders.read('demo', order.orderId))?.status];
    };
    const [answered, expired] = [await claimed(), await claimed()];

    assert.deepEqual(await saveUnderKeyOf(answered, 3_600), ['undo', 'needs_attention']);
    assert.deepEqual(await saveUnderKeyOf(expired, -1), ['keep', 'confirmed']);

    assert.equal((await claimOf(answered)).resource_id, answered.orderId);
    assert.equal((await orders.read('demo', answered.orderId))?.status, 'confirmed');
  });

  it('keeps a confirmed order that was called off too late, also when a run after a reset saves it again', async () => {
    const order = await claimed();
    await orders.requestCancel(order.tenant, order.orderId);
    await save(order, CONFIRMED, 3_600, true);

    assert.deepEqual(await save(order, CONFIRMED), { decision: 'keep' });

    assert.equal((await orders.read('demo', order.orderId))?.status, 'confirmed');
  });

  it('forgets no word of a person when an older state of the undos lands late', async () => {
    const order = await claimed();
    await decideToUndo(order, 'out-of-stock');
    const [payment, inventory] = stepsOf(order, 'done') as [StepRecord, StepRecord];
    const stuck: StepRecord = { ...payment, compensationState: 'stuck' };
    const why = { who: 'ada', why: 'repaired', at: new Date().toISOString() };
    const asked: StepRecord = { ...stuck, interventions: [{ action: 'retry', ...why }] };
    await recordStuck(order, [asked, inventory]);

    const known = await recordStuck(order, [stuck, inventory]);

    assert.deepEqual(known, [asked, inventory]);
  });

  it('tells who undoes an order next what persons said, and which undos they have settled', async () => {
    const order = await claimed();
    await decideToUndo(order, 'out-of-stock');
    const at = new Date().toISOString();
    const said = (action: 'retry' | 'resolve') => [{ action, who: 'ada', why: 'because', at }];
    const [payment, inventory] = stepsOf(order, 'done') as [StepRecord, StepRecord];
    const steps: StepRecord[] = [
      { ...payment, compensationState: 'resolved', interventions: said('resolve') },
      { ...inventory, compensationState: 'stuck', interventions: said('retry') },
    ];
    await recordStuck(order, steps);

    const decision = await orders.decideToCompensate(
      anInput(order),
      stepsOf(order, 'unknown'),
      'order-cancelled',
      'repair',
    );

    const dealtWith = decision.decision === 'undo' ? decision.dealtWith : undefined;
    assert.deepEqual(bare(decision), { decision: 'undo', reason: 'out-of-stock' });
    assert.deepEqual(dealtWith?.map(gistOf), steps.map(gistOf));
    assert.deepEqual((await orders.read('demo', order.orderId))?.steps, dealtWith);
  });

  it('puts no undo back that has come further, when the decision is repeated', async () => {
    const order = await claimed();
    await decideToUndo(order, 'out-of-stock');
    const steps = stepsOf(order, 'refused');
    await recordStuck(order, steps);

    await decideToUndo(order, 'out-of-stock');

    assert.deepEqual((await orders.read('demo', order.orderId))?.steps, steps);
  });

  it('deletes an order that was never used with its claim, which would bar the key for ever', async () => {
    const [unused, used] = [await claimed(), await claimed()];
    await decideToUndo(used, 'order-cancelled');

    for (const { tenant, orderId } of [unused, used]) await orders.deleteUnused(tenant, orderId);

    assert.equal(await orders.read('demo', unused.orderId), undefined);
    const { rowCount } = await database.pool.query('select from claims where resource_id = $1', [
      unused.orderId,
    ]);
    assert.equal(rowCount, 0);
    assert.equal((await claimOf(used)).status, 'processing');
  });

  it('keeps what was settled when another undo of the order comes to need a person', async () => {
    const order = await claimed();
    await decideToUndo(order, 'out-of-stock');
    const [payment, inventory] = stepsOf(order, 'done') as [StepRecord, StepRecord];
    const why = { who: 'ada', why: 'paid back', at: new Date().toISOString() };
    const interventions = [{ action: 'resolve', ...why }] as const;
    const settled: StepRecord = { ...payment, compensationState: 'resolved', interventions };
    const stuck: StepRecord = { ...inventory, compensationState: 'stuck' };
    await recordStuck(order, [settled, stuck]);

    // As a repair knows them, which has not come to the payment yet.
    const pending: StepRecord = { ...payment, compensationState: 'pending', interventions };
    const known = await recordStuck(order, [pending, stuck]);

    assert.deepEqual(known.map(gistOf), [settled, stuck].map(gistOf));
    assert.deepEqual((await orders.read('demo', order.orderId))?.steps, known);
  });

  it('shows that a person is needed, but not once the order has ended', async () => {
    const order = await claimed();
    await decideToUndo(order, 'out-of-stock');
    const steps = stepsOf(order, 'unknown').map((step): StepRecord => ({
      ...step,
      compensationState: 'stuck',
    }));

    await recordStuck(order, steps);
    const open = await orders.read('demo', order.orderId);
    await save(order, cancelled('out-of-stock'));
    const known = await recordStuck(order, steps);
    const ended = await orders.read('demo', order.orderId);

    assert.equal(open?.status, 'needs_attention');
    assert.deepEqual(open.steps, steps);
    assert.equal(ended?.status, 'cancelled');
    assert.ok(known.every(isCompensated), 'a run after a reset would wait for a person for ever');
  });

  it('lets no claim wait for an order that is being changed, as its change may wait for the claim', async () => {
    const order = await claimed();
    const changing = await database.pool.connect();
    try {
      await changing.query('begin');
      await changing.query('update orders set updated_at = now() where order_id = $1', [
        order.orderId,
      ]);

      await orders.restore(anInput(order), anInput(order).record);
    } finally {
      await changing.query('rollback');
      changing.release();
    }
  });

  it('shows no tenant the order of another', async () => {
    const order = await claimed();

    assert.equal(await orders.read('other', order.orderId), undefined);
    assert.deepEqual((await orders.read('demo', order.orderId))?.input, order);
  });

  /** Writes claim and order as the API does; the claim belongs to the workflow of `workflowOf`. */
  async function claimed(order = anOrder(), workflowOf = order): Promise<Order> {
    const { record, workflowId } = anInput(workflowOf);
    const request = { ...record, key: order.orderId, workflowId };
    const rows = orders.rowWrites(request, () => ({ ...anInput(order), workflowId }), {
      user_id: 'u1',
    });
    await orders.records.take(request, order.orderId, rows, () => Promise.resolve(false));
    return order;
  }

  async function decideToUndo(order: Order, reason: string) {
    return bare(
      await orders.decideToCompensate(
        anInput(order),
        stepsOf(order, 'unknown'),
        reason,
        workflowIdOf(order),
      ),
    );
  }

  function recordStuck(order: Order, steps: readonly StepRecord[]) {
    return orders.recordStuck(anInput(order), steps, workflowIdOf(order));
  }

  async function save(
    order: Order,
    outcome: SagaOutcome,
    ttlSeconds = 86_400,
    hasEnded = false,
    store = orders,
    record = anInput(order).record,
  ) {
    const response = responseOf(outcome, order.orderId, workflowIdOf(order), order);
    const write = { steps: stepsOf(order, 'done'), record, ttlSeconds, outcome, response };
    return bare(
      await store.saveOutcome(anInput(order), { ...write, runId: hasEnded ? undefined : 'run' }),
    );
  }

  interface ClaimRow {
    readonly status: string;
    readonly resource_id: string;
    readonly idempotency_key: string | null;
    readonly answer_status: number;
    readonly answer_headers: Record<string, string>;
    readonly answer_body: string;
    readonly completed_at: Date;
    readonly expires_at: Date;
  }

  async function claimOf(order: Order): Promise<ClaimRow> {
    const { rows } = await database.pool.query<ClaimRow>(
      'select * from claims where key_digest = $1',
      [anInput(order).record.keyDigest],
    );
    assert.equal(rows.length, 1);
    return rows[0]!;
  }
});

function stepsOf(order: Order, state: StepState): StepRecord[] {
  return pendingSteps(orderSaga, order.orderId, PLAN).map((step) => ({ ...step, state }));
}

const gistOf = ({ state, compensationState, interventions }: StepRecord) => ({
  state,
  compensationState,
  interventions,
});

/** Without what persons said of the undos. */
function bare(decision: Decision) {
  if (decision.decision === 'keep') return decision;
  return { decision: 'undo', reason: decision.reason };
}
