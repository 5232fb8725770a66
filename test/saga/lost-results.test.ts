import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { mock } from 'node:test';
import { activityInfo } from '@temporalio/activity';
import type { Client } from '@temporalio/client';
import { ApplicationFailure } from '@temporalio/common';
import { bindSaga, reconcileOnce } from '../../src/saga/client/index.ts';
import type { BoundSaga } from '../../src/saga/client/index.ts';
import { isIdleOrBackingOff, lookUp } from '../../src/saga/client/temporal/runs.ts';
import { untilClosed } from '../support/background.ts';
import { openLibraryServers } from '../support/library-servers.ts';
import { payoutSaga } from '../support/tour-workflows.ts';
import { actionsOn, QUIET, reject } from '../support/trip-rig.ts';
import { tripSaga } from '../support/trip-workflows.ts';
import { until } from '../support/until.ts';

const backOff = () => ApplicationFailure.create({ message: 'timed out', nextRetryDelay: '1 hour' });

/** How Temporal may see an attempt end, while the attempt still runs. */
const ENDS = {
  'is an hour from its next attempt': backOff,
  'waits for an operator': () => ApplicationFailure.nonRetryable('a later attempt was rejected'),
};

describe('a stuck call whose success reaches Postgres, but not Temporal', () => {
  let client: Client;
  let sagas: Record<'trips' | 'payouts', BoundSaga>;
  let stop: () => Promise<void>;
  let calls: number;
  let held: { taskToken: Uint8Array; succeed: () => void } | undefined;

  /** Rejects the first call, and holds the second. */
  function stuckCall(): Promise<void> {
    calls += 1;
    if (calls !== 2) return reject();
    return new Promise((succeed) => (held = { taskToken: activityInfo().taskToken, succeed }));
  }

  before(async () => {
    const { startWorker, ...servers } = await openLibraryServers();
    client = servers.client;
    sagas = { trips: bindSaga(tripSaga, servers), payouts: bindSaga(payoutSaga, servers) };
    stop = await startWorker([sagas.trips, sagas.payouts], {
      book: ({ what }: { what: string }) =>
        what === 'hotel'
          ? Promise.reject(ApplicationFailure.nonRetryable('full', 'NoRoom'))
          : Promise.resolve({}),
      unbook: stuckCall,
      check: stuckCall,
    });
  });
  beforeEach(() => {
    calls = 0;
    held = undefined;
  });
  after(() => stop());

  /** Starts a saga, retries its stuck call, and fails that attempt in Temporal alone. */
  async function startAndAbandon(saga: BoundSaga, step: string, failure: Error) {
    const request = { tenant: 'me', route: '/test', key: randomUUID(), body: {}, waitSeconds: 0 };
    const { body } = await saga.submit(request, (id) => ({ id, guests: ['ada'] }));
    const { id } = JSON.parse(body) as { id: string };
    const view = async () => (await saga.read('me', id))!;
    const { workflowId } = (await saga.options.store.read('me', id))!;
    await until(async () => (await view()).status === 'needs_attention');
    await saga.signalOperator({ tenant: 'me', id }, 'retry', { step, who: 'ada', why: 'fixed' });
    await until(() => held !== undefined);
    await client.activity.fail(held!.taskToken, failure);
    await until(async () => {
      const run = await lookUp(client, workflowId);
      return run.kind === 'running' && isIdleOrBackingOff(run);
    });
    return {
      workflowId,
      view,
      step: async () => (await view()).steps.find(({ name }) => name === step)!,
      reconcile: async () => {
        await saga.recover((await saga.options.store.read('me', id))!, true);
      },
    };
  }

  for (const [name, step, field, status] of [
    ['trips', 'flight', 'compensationState', 'cancelled'],
    ['payouts', 'approval', 'state', 'confirmed'],
  ] as const) {
    for (const [how, failure] of Object.entries(ENDS)) {
      it(`ends ${name} without another call if the workflow ${how}`, async () => {
        const saga = await startAndAbandon(sagas[name], step, failure());
        held!.succeed();
        await until(async () => (await saga.step())[field] === 'done');

        await reconcileOnce([sagas[name]], QUIET);

        await untilClosed(client, saga.workflowId);
        assert.deepEqual([(await saga.view()).status, calls], [status, 2]);
        assert.deepEqual(actionsOn(await saga.step()), ['retry']);
      });
    }
  }

  it('keeps its backoff before it has a result, and once that result is old', async () => {
    const saga = await startAndAbandon(sagas.trips, 'flight', backOff());
    const handle = client.workflow.getHandle(saga.workflowId);
    const { historyLength } = await handle.describe();

    await saga.reconcile();
    held!.succeed();
    await until(async () => (await saga.step()).compensationState === 'done');
    const laterMs = Date.now() + 11 * 60_000;
    const clock = mock.method(Date, 'now', () => laterMs);
    await saga.reconcile().finally(() => clock.mock.restore());

    assert.equal((await handle.describe()).historyLength, historyLength);
  });
});
