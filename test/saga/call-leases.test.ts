import assert from 'node:assert/strict';
import { MockActivityEnvironment } from '@temporalio/testing';
import type { SagaRuntime } from '../../src/saga/client/bound-saga.ts';
import { pendingSteps } from '../../src/saga/common/index.ts';
import type { StepContext } from '../../src/saga/common/index.ts';
import { leaseCall } from '../../src/saga/worker/leased-call.ts';
import { orderSaga } from '../../src/workflows/order-saga.ts';
import { anInput, orderStore, PLAN } from '../support/orders.ts';
import { createDatabase } from '../support/postgres.ts';
import type { TestDatabase } from '../support/postgres.ts';

describe('the lease of a stuck compensation', () => {
  let database: TestDatabase;

  before(async () => {
    database = await createDatabase('orders');
  });
  after(() => database.drop());

  /** An order with a stuck refund, and an attempt that holds a lease. */
  async function inFlight(seconds = 600) {
    const store = orderStore(database.pool);
    const order = anInput();
    const planned = pendingSteps(orderSaga, order.id, PLAN);
    const lease = (token: string) =>
      store.stuckCalls.takeLease(order, 'payment', {
        token,
        seconds,
        isInDoubt: false,
        wasCalled: false,
      });
    await store.restore(order, order.record);
    assert.equal(await lease('first'), true);
    await store.recordFacts(order, { steps: [{ ...planned[0]!, compensationState: 'stuck' }] });
    return {
      lease,
      resolve: (isVerified = true) =>
        store.stuckCalls.addAction(
          order,
          { action: 'resolve', step: 'payment', who: 'ada', why: 'by bank transfer' },
          isVerified,
        ),
      end: (end: { isInDoubt: boolean; result?: { compensationState: 'done' } }) =>
        store.stuckCalls.releaseLease(order, 'payment', { token: 'first', ...end }, planned),
      state: async () => {
        const step = (await store.read(order.tenant, order.id))?.steps?.[0];
        return [step?.compensationState, step?.outcomeUnknown];
      },
    };
  }

  const PAID = { isInDoubt: false, result: { compensationState: 'done' } } as const;

  it('is denied once a resolve is stored, even before that is final', async () => {
    const call = await inFlight();

    assert.equal(await call.resolve(), true);

    assert.deepEqual(
      [await call.lease('second'), await call.state()],
      [false, ['stuck', undefined]],
    );
  });

  it('is denied after a resolve from a history, which the run gets even if the row is lost', async () => {
    const store = orderStore(database.pool);
    const order = anInput();
    const resolve = {
      action: 'resolve',
      who: 'ada',
      why: 'by phone',
      at: '2026-01-01T00:00:00.000Z',
    } as const;
    const recalled = pendingSteps(orderSaga, order.id, PLAN);

    const { steps } = await store.recordFacts(order, {
      recalled,
      actions: [{ ...resolve, step: 'payment', nth: 1 }],
    });

    assert.deepEqual(
      [steps[0]?.compensationState, steps[0]?.interventions],
      ['resolved', [resolve]],
    );
    const lease = { token: 'first', seconds: 600, isInDoubt: false, wasCalled: false };
    assert.equal(await store.stuckCalls.takeLease(order, 'payment', lease), false);
  });

  it('outlasts the timeout of its call', async () => {
    const { tenant, id } = anInput();
    const saga = { options: { store: orderStore(database.pool) }, plannedSteps: () => [] };
    const call = { tenant, id, step: 'payment', direction: 'compensation', timeoutMs: 600_000 };

    await new MockActivityEnvironment().run(() =>
      leaseCall(saga as unknown as SagaRuntime, call as StepContext, undefined),
    );

    const { rows } = await database.pool.query(
      `select (value -> 1)::numeric - (value -> 0)::numeric > 601 as outlasts
       from persistent_calls, jsonb_each(leases) where saga_id = $1`,
      [id],
    );
    assert.deepEqual(rows, [{ outlasts: true }]);
  });

  it('is denied once an attempt has succeeded', async () => {
    const call = await inFlight();

    await call.end(PAID);

    assert.equal(await call.lease('second'), false);
  });

  for (const [how, end, state] of [
    ['succeeded', PAID, ['done', undefined]],
    ['was rejected', { isInDoubt: false }, ['resolved', undefined]],
    ['had no response', { isInDoubt: true }, ['resolved', true]],
  ] as const) {
    it(`decides a resolve that waits for it, if its call ${how}`, async () => {
      const call = await inFlight();
      await call.resolve();

      await call.end(end);

      assert.deepEqual(await call.state(), state);
    });
  }

  it('leaves the outcome of a resolve unknown if it has expired without a result', async () => {
    const call = await inFlight(0);

    await call.resolve();

    assert.deepEqual(await call.state(), ['resolved', true]);
  });

  it('leaves the outcome unknown after a rejection if the histories could not be read', async () => {
    const call = await inFlight();
    await call.end({ isInDoubt: false });

    await call.resolve(false);

    assert.deepEqual(await call.state(), ['resolved', true]);
  });
});
