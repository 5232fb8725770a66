import assert from 'node:assert/strict';
import { stepKeys, isCompensated } from '../../src/saga/common/index.js';
import { responseOf } from '../../src/orders/responses.js';
import type { CancelReason } from '../../src/orders/responses.js';
import type { SagaOutcome, StepRecord, StepState, Decision } from '../../src/saga/common/index.js';
import { STEP_NAMES } from '../../src/workflows/order-saga.js';
import type { Order } from '../../src/domain/order.js';
import { createOpenOrderStore } from '../../src/saga/postgres/store.js';
import type { OpenOrderStore } from '../../src/saga/postgres/store.js';
import { orderInsert } from '../../src/store/order-rows.js';
import { createOrderStore } from '../../src/store/orders.js';
import type { OrderStore } from '../../src/store/orders.js';
import { OUTCOME_CHANNEL, textOf, wordOf } from '../../src/saga/postgres/outcome-feed.js';
import { anInput, anOrder, workflowIdOf } from '../support/orders.js';
import { createDatabase, openPool } from '../support/postgres.js';
import type { TestDatabase } from '../support/postgres.js';
import { until } from '../support/until.js';

const CONFIRMED: SagaOutcome = { answerVersion: 1, status: 'confirmed' };
const cancelled = (reason: CancelReason): SagaOutcome => ({
  answerVersion: 1,
  status: 'cancelled',
  reason,
});

describe('order store', () => {
  let database: TestDatabase;
  let orders: OrderStore;
  let openOrders: OpenOrderStore;

  before(async () => {
    database = await createDatabase('orders');
    orders = createOrderStore(database.pool);
    openOrders = createOpenOrderStore(database.pool);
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

      const answer = responseOf(CONFIRMED, order.orderId, workflowIdOf(order));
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
      const listened = createOrderStore(database.pool, {
        onEnded: ({ order }) => void told.push(order.orderId),
        onAttention: () => undefined,
        onUntold: () => undefined,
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
        textOf(
          wordOf(workflowIdOf(one), undefined, responseOf(CONFIRMED, one.orderId, workflowIdOf(one))),
        );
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
      const store = createOrderStore(pool);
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

      assert.equal((await orders.read('demo', order.orderId))?.userId, null);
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
      assert.equal(await openOrders.requestCancel(tenant, orderId), 'processing');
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
      const saving = () => save(order, CONFIRMED, 3_600, false, orders, anInput(first).claim);
      const { decision } = await saving();
      if (decision === 'undo') {
        const stuck = { compensationState: 'stuck' } as const;
        const steps = stepsOf(order, 'done').map((step) => ({ ...step, ...stuck }));
        const workflowId = workflowIdOf(order);
        await orders.recordAttention({ order, workflowId, steps, undoneBy: workflowId });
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
    await openOrders.requestCancel(order.tenant, order.orderId);
    await save(order, CONFIRMED, 3_600, true);

    assert.deepEqual(await save(order, CONFIRMED), { decision: 'keep' });

    assert.equal((await orders.read('demo', order.orderId))?.status, 'confirmed');
  });

  it('forgets no word of a person when an older state of the undos lands late', async () => {
    const order = await claimed();
    await decideToUndo(order, 'out-of-stock');
    const workflowId = workflowIdOf(order);
    const [payment, inventory] = stepsOf(order, 'done') as [StepRecord, StepRecord];
    const stuck: StepRecord = { ...payment, compensationState: 'stuck' };
    const why = { who: 'ada', why: 'repaired', at: new Date().toISOString() };
    const asked: StepRecord = { ...stuck, interventions: [{ action: 'retry', ...why }] };
    const state = { order, workflowId, undoneBy: workflowId };
    await orders.recordAttention({ ...state, steps: [asked, inventory] });

    const known = await orders.recordAttention({ ...state, steps: [stuck, inventory] });

    assert.deepEqual(known, [asked, inventory]);
  });

  it('tells who undoes an order next what persons said, and which undos they have settled', async () => {
    const order = await claimed();
    await decideToUndo(order, 'out-of-stock');
    const workflowId = workflowIdOf(order);
    const at = new Date().toISOString();
    const said = (action: 'retry' | 'resolve') => [{ action, who: 'ada', why: 'because', at }];
    const [payment, inventory] = stepsOf(order, 'done') as [StepRecord, StepRecord];
    const steps: StepRecord[] = [
      { ...payment, compensationState: 'resolved', interventions: said('resolve') },
      { ...inventory, compensationState: 'stuck', interventions: said('retry') },
    ];
    await orders.recordAttention({ order, workflowId, steps, undoneBy: workflowId });

    const repair = { order, workflowId, steps: stepsOf(order, 'unknown'), undoneBy: 'repair' };
    const decision = await orders.decideToUndo(repair, 'order-cancelled');

    const dealtWith = decision.decision === 'undo' ? decision.dealtWith : undefined;
    const blank = { ...inventory, state: 'unknown', interventions: said('retry') };
    assert.deepEqual(bare(decision), { decision: 'undo', reason: 'out-of-stock' });
    assert.deepEqual(dealtWith, [steps[0], blank]);
    assert.deepEqual((await orders.read('demo', order.orderId))?.steps, dealtWith);
  });

  it('puts no undo back that has come further, when the decision is repeated', async () => {
    const order = await claimed();
    await decideToUndo(order, 'out-of-stock');
    const workflowId = workflowIdOf(order);
    const steps = stepsOf(order, 'refused');
    await orders.recordAttention({ order, workflowId, steps, undoneBy: workflowId });

    await decideToUndo(order, 'out-of-stock');

    assert.deepEqual((await orders.read('demo', order.orderId))?.steps, steps);
  });

  it('deletes an order that was never used with its claim, which would bar the key for ever', async () => {
    const [unused, used] = [await claimed(), await claimed()];
    await decideToUndo(used, 'order-cancelled');

    for (const { tenant, orderId } of [unused, used])
      await openOrders.deleteUnused(tenant, orderId);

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
    const workflowId = workflowIdOf(order);
    const [payment, inventory] = stepsOf(order, 'done') as [StepRecord, StepRecord];
    const why = { who: 'ada', why: 'paid back', at: new Date().toISOString() };
    const interventions = [{ action: 'resolve', ...why }] as const;
    const settled: StepRecord = { ...payment, compensationState: 'resolved', interventions };
    const stuck: StepRecord = { ...inventory, compensationState: 'stuck' };
    const state = { order, workflowId, undoneBy: workflowId };
    await orders.recordAttention({ ...state, steps: [settled, stuck] });

    // As a repair knows them, which has not come to the payment yet.
    const pending: StepRecord = { ...payment, compensationState: 'pending', interventions };
    const known = await orders.recordAttention({ ...state, steps: [pending, stuck] });

    assert.deepEqual(known, [settled, stuck]);
    assert.deepEqual((await orders.read('demo', order.orderId))?.steps, known);
  });

  it('shows that a person is needed, but not once the order has ended', async () => {
    const order = await claimed();
    await decideToUndo(order, 'out-of-stock');
    const workflowId = workflowIdOf(order);
    const steps = stepsOf(order, 'unknown');
    const state = { order, workflowId, steps, undoneBy: workflowId };

    await orders.recordAttention(state);
    const open = await orders.read('demo', order.orderId);
    await save(order, cancelled('out-of-stock'));
    const known = await orders.recordAttention(state);
    const ended = await orders.read('demo', order.orderId);

    assert.equal(open?.status, 'needs_attention');
    assert.deepEqual(open.steps, state.steps);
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

      await openOrders.restore(order, workflowIdOf(order), anInput(order).claim);
    } finally {
      await changing.query('rollback');
      changing.release();
    }
  });

  it('shows no tenant the order of another', async () => {
    const order = await claimed();

    assert.equal(await orders.read('other', order.orderId), undefined);
    assert.deepEqual((await orders.read('demo', order.orderId))?.order, order);
  });

  /** Writes claim and order as the API does; the claim belongs to the workflow of `workflowOf`. */
  async function claimed(order = anOrder(), workflowOf = order): Promise<Order> {
    const { claim } = anInput(workflowOf);
    const workflowId = workflowIdOf(workflowOf);
    const companion = orderInsert(order, workflowId, 'u1');
    await database.pool.query(
      `with claim as (insert into claims (tenant, scope, key_digest, request_hash, resource_id, workflow_id)
         values ($1, $2, $3, $4, $5, $6) returning 1)
       ${companion.sql(7)}`,
      [
        order.tenant,
        claim.scope,
        claim.keyDigest,
        claim.requestHash,
        order.orderId,
        workflowId,
        ...companion.values,
      ],
    );
    return order;
  }

  async function decideToUndo(order: Order, reason: CancelReason) {
    const steps = stepsOf(order, 'unknown');
    const workflowId = workflowIdOf(order);
    const state = { order, workflowId, steps, undoneBy: workflowId };
    return bare(await orders.decideToUndo(state, reason));
  }

  async function save(
    order: Order,
    outcome: SagaOutcome,
    claimTtlSeconds = 86_400,
    hasEnded = false,
    store = orders,
    claim = anInput(order).claim,
  ) {
    const record = {
      order,
      workflowId: workflowIdOf(order),
      steps: stepsOf(order, 'done'),
      claim,
      claimTtlSeconds,
      outcome,
    };
    return bare(await store.saveOutcome(record, hasEnded));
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
      [anInput(order).claim.keyDigest],
    );
    assert.equal(rows.length, 1);
    return rows[0]!;
  }
});

function stepsOf(order: Order, state: StepState): StepRecord[] {
  const keys = stepKeys(order.orderId);
  return STEP_NAMES.map((name) => ({ name, ...keys[name], state, compensationState: 'none' }));
}

/** Without what persons said of the undos. */
function bare(decision: Decision): Decision {
  if (decision.decision === 'keep') return decision;
  return { decision: 'undo', reason: decision.reason };
}
