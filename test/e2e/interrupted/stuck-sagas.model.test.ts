import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { isPending } from '../model/operator.ts';
import { letBankDecide, refundInDashboard, resolveWithoutWorkers } from '../model/outside-moves.ts';
import { startSetting } from '../model/setting.ts';
import { hasEnded, runTrial, stuckSteps } from '../model/trial.ts';
import type { Setting, Trial } from '../model/trial.ts';
import { stopStack } from '../../support/stack.ts';

/** Temporal shows no sign of dropping a task, which it does after about `ATTENTION_AFTER_SECONDS`. */
const TASK_EXPIRY_MS = 4_000;

const REJECTING = { refund: 'rejects', release: 'rejects' } as const;
const FAILING = { refund: 'fails with 503', release: 'works' } as const;
const UNSEEN_PENDING = {
  refund: 'loses its response',
  release: 'works',
  hasSlowRefunds: true,
} as const;

describe('guarantee: the services and an operator together return money and stock once', () => {
  let setting: Setting;

  before(async () => {
    setting = await startSetting();
  });
  after(stopStack);

  it('keeps the resolve of a refund that was retried and reset', () =>
    runTrial(setting, 'refund with restock', REJECTING, async (trial) => {
      await act(trial, 'retry', 'refund');
      await act(trial, 'retry', 'refund');
      await resetAndFail(trial);
      await act(trial, 'resolve', 'refund');
      await trial.subject.services.set(trial.subject.orderId, { refund: 'works' });
      assert.ok(await trial.runs.reset('original', 0, false));
    }));

  it('retries the stuck restock of a repair', () =>
    runTrial(setting, 'refund with restock', REJECTING, async (trial) => {
      await act(trial, 'retry', 'refund');
      await untilCalls(trial, 2);
      assert.ok(await trial.runs.terminate('original'));
      await trial.subject.services.set(trial.subject.orderId, { refund: 'works' });
      await untilStuck(trial, 'restock');
    }));

  it('lists a stuck refund again after a restore', () =>
    runTrial(setting, 'partial refund', REJECTING, async (trial) => {
      await untilStuck(trial, 'refund');
      assert.ok(await trial.restore());
      await untilStuck(trial, 'refund');
      const { text } = await setting.stack.get('/refunds/needing-attention', 'ops-token');
      assert.ok(text.includes(trial.subject.id));
    }));

  it('does not show a resolved refund as done after a restore', () =>
    runTrial(setting, 'partial refund', REJECTING, async (trial) => {
      await act(trial, 'resolve', 'refund');
      await loseRowsAtTheEnd(trial);
    }));

  it('does not show a refunded order as resolved after a restore', () =>
    runTrial(setting, 'cancelled order', { refund: 'works', release: 'rejects' }, async (trial) => {
      await act(trial, 'resolve', 'inventory');
      await loseRowsAtTheEnd(trial);
    }));

  it('lets a resolve wait for the call of a second run', () =>
    runTrial(setting, 'sold-out order', { refund: 'rejects', release: 'works' }, async (trial) => {
      await untilRepairIsStuck(trial);
      await trial.subject.services.set(trial.subject.orderId, { refund: 'holds the call' });
      await resetAndFail(trial);
      await act(trial, 'resolve', 'payment');
      await trial.watchUntil('the step is not stuck', (view) => stuckSteps(view).length === 0);
    }));

  it('does not restart a deleted refund beside its repair', () =>
    runTrial(setting, 'partial refund', REJECTING, async (trial) => {
      const { runs, checks, watchUntil } = trial;
      await untilRepairIsStuck(trial);
      assert.ok(await runs.delete('original'));
      await watchUntil('the original is gone or restarted', async () => {
        return !(await runs.exists('original')) || (await runs.open()).length > 1;
      });
      // A reconciler run may have checked the original before its deletion, so wait for later runs.
      const before = checks();
      await watchUntil('the reconciler has checked it again', () => checks() >= before + 3);
      assert.deepEqual(await runs.open(), ['repair'], 'The refund has two open workflows.');
    }));

  it('does not write off the restock when a resolve is repeated', () =>
    runTrial(setting, 'refund with restock', { ...REJECTING, way: 'dashboard' }, async (trial) => {
      await untilStuck(trial, 'refund');
      assert.ok(await trial.operator.request('resolve', 'refund', false));
      await untilStuck(trial, 'restock');
      await trial.operator.repeatResolve();
    }));

  it('makes no call after a restore has lost a resolve that no worker has handled', () =>
    runTrial(setting, 'partial refund', { ...FAILING, way: 'paidOutside' }, async (trial) => {
      await untilStuck(trial, 'refund');
      await untilCalls(trial, (await refundCalls(trial)) + 1);
      await resolveWithoutWorkers(trial, 'refund', true);
    }));

  it('does not confirm a resolved order after a restore and a reset to before its cancel', () =>
    runTrial(setting, 'cancelled order', REJECTING, async (trial) => {
      await act(trial, 'resolve', 'inventory');
      await untilStuck(trial, 'payment');
      // The reconciler would rebuild the row first.
      const { ordersPool } = setting.stack;
      const tx = await ordersPool.connect();
      try {
        await tx.query(`begin; select from leases where name like 'reconcile%' for update`);
        assert.ok(await trial.restore());
        assert.ok(await trial.runs.reset('original', 0, false));
        await trial.watchUntil(
          'it is decided',
          (view) => (view?.status ?? 'processing') !== 'processing',
        );
      } finally {
        tx.release(true);
      }
    }));

  for (const state of ['stuck', 'resolved']) {
    it(`ends the run of a ${state} refund that is reset to a pending call while no worker runs`, () =>
      runTrial(setting, 'partial refund', FAILING, async (trial) => {
        const { runs, workers, watchUntil } = trial;
        await untilCalls(trial, 1);
        // The signal adds a workflow task during the call, as a point to reset to.
        await runs.signal('original', 'retryUndo', { step: 'refund', who: 'ada', why: 'early' });
        await untilStuck(trial, 'refund');
        if (state === 'resolved') {
          await act(trial, 'resolve', 'refund');
          await watchUntil('it ends', hasEnded);
        }
        await workers.whileDown(async () => {
          assert.ok(await runs.reset('original', { task: 1 }, false));
          await sleep(TASK_EXPIRY_MS);
        });
      }));
  }

  it('does not send a refund that support has made in the dashboard', () =>
    runTrial(setting, 'partial refund', FAILING, async (trial) => {
      await untilStuck(trial, 'refund');
      assert.ok(await refundInDashboard(trial, { notify: false }));
      await trial.subject.services.set(trial.subject.orderId, { refund: 'works' });
      await trial.watchUntil(
        'it has a warning',
        async () => 'warning' in (await setting.stack.get(trial.subject.path)).json,
      );
    }));

  it('reports the debt of a resolved sold-out order whose pending refund fails, also after a restore', () =>
    runTrial(setting, 'sold-out order', UNSEEN_PENDING, async (trial) => {
      await act(trial, 'resolve', 'payment');
      await loseRowsAtTheEnd(trial);
      assert.equal(await letBankDecide(trial, false), 'fail the refund');
    }));

  it('reports the debt of a resolved partial refund whose refund fails late, also after a restore', () =>
    runTrial(setting, 'partial refund', UNSEEN_PENDING, async (trial) => {
      await holdUntilPending(trial);
      assert.equal(await letBankDecide(trial, true), 'complete the refund');
      await loseRowsAtTheEnd(trial);
      assert.equal(await letBankDecide(trial, false), 'fail the refund');
    }));

  it('has the operator pay a held refund whose pending refund fails', () =>
    runTrial(setting, 'partial refund', UNSEEN_PENDING, async (trial) => {
      await holdUntilPending(trial);
      assert.equal(await letBankDecide(trial, false), 'fail the refund');
      await trial.watchUntil('it is paid', () => trial.operator.returnedByHand('refund') > 0);
    }));
});

const untilStuck = ({ watchUntil }: Trial, step: string): Promise<void> =>
  watchUntil(`${step} is stuck`, (view) => stuckSteps(view).includes(step));

async function act(trial: Trial, action: 'retry' | 'resolve', step: string): Promise<void> {
  await untilStuck(trial, step);
  await trial.watchUntil(`the ${action} is accepted`, () => trial.operator.request(action, step));
}

async function holdUntilPending(trial: Trial): Promise<void> {
  await act(trial, 'resolve', 'refund');
  await trial.watchUntil(
    'the hold waits for the provider',
    (view) => view?.debt?.state === 'held' && isPending(view.debt.next),
  );
}

async function refundCalls({ subject }: Trial): Promise<number> {
  const calls = await subject.stack.payment.calls(subject.orderId);
  return calls.filter(({ operation }) => operation === 'refund').length;
}

const untilCalls = (trial: Trial, count: number): Promise<void> =>
  trial.watchUntil(`${count} refund calls arrive`, async () => (await refundCalls(trial)) >= count);

/** Resets the original workflow to its start, and waits for the new run's refund call. */
async function resetAndFail(trial: Trial): Promise<void> {
  const before = await refundCalls(trial);
  assert.ok(await trial.runs.reset('original', 0, false));
  await untilCalls(trial, before + 1);
}

async function untilRepairIsStuck(trial: Trial): Promise<void> {
  await untilStuck(trial, trial.subject.debts[0].step);
  assert.ok(await trial.runs.terminate('original'));
  await untilCalls(trial, 2);
}

async function loseRowsAtTheEnd({ watchUntil, runs, restore }: Trial): Promise<void> {
  await watchUntil('it ends', async (view) => hasEnded(view) && (await runs.open()).length === 0);
  assert.ok(await restore(), 'No history has the resolve.');
}
