import assert from 'node:assert/strict';
import { freePort } from '../../../src/platform/http/free-port.ts';
import { command } from '../../cli/command.ts';
import type { CommandResult } from '../../cli/command.ts';
import { alertRules } from '../../support/alerts.ts';
import { untilScheduled } from '../../support/background.ts';
import { stackOf } from '../../support/launched-stack.ts';
import { parseQuery, seriesOf, selects } from '../../support/promql.ts';
import { sharedStack } from '../../support/stack.ts';
import type { RunningStack } from '../../support/stack.ts';
import { until } from '../../support/until.ts';
import { metricsAt } from '../../support/wire.ts';

const TASK_QUEUE = 'standby';

/** The worker's own role, so that the shared stack keeps its writes. */
const ROLE = 'standby';

async function selectorsOf(name: string) {
  const { expr } = (await alertRules()).find(({ alert }) => alert === name)!;
  return parseQuery(expr).selectors;
}

describe('a worker whose Postgres becomes read-only', () => {
  let stack: RunningStack;
  /** The worker's metrics after a reconciler run that succeeded, and after one that failed. */
  let earlier = '';
  let later = '';
  let doctor: CommandResult;

  before(async function () {
    this.timeout(180_000); // builds, downloads and starts on a fresh machine
    stack = await sharedStack();
    const { env } = await stackOf(stack.env['DATA_DIR'] ?? '');
    const url = new URL(env['DATABASE_URL'] ?? '');
    await stack.ordersPool.query(`create role ${ROLE} superuser login password '${ROLE}'`);
    url.username = url.password = ROLE;
    const WORKER_PORT = String(await freePort());
    const settings = { DATABASE_URL: url.href, TASK_QUEUE, WORKER_PORT };
    const eager = { ...settings, RECONCILE_INTERVAL_SECONDS: '1' };
    await stack.startWorker(eager, 'worker is running', async () => {
      const { scheduleId } = await untilScheduled(
        stack.temporal,
        `reconcileOrders-${TASK_QUEUE}`,
        ({ recentActions, runningActions }) =>
          recentActions.length > 0 && runningActions.length === 0,
      );
      earlier = await metricsAt(WORKER_PORT);
      await stack.ordersPool.query(`alter role ${ROLE} set default_transaction_read_only = on`);
      await stack.ordersPool.query(
        'select pg_terminate_backend(pid) from pg_stat_activity where usename = $1',
        [ROLE],
      );
      await stack.temporal.schedule.getHandle(scheduleId).trigger();
      await until(async () => {
        later = await metricsAt(WORKER_PORT);
        return hasRisen('ReconcilerFails');
      });
      // Visibility lags behind the end of a workflow.
      await until(async () => {
        doctor = await command({ ...env, ...settings }, ['doctor']);
        return doctor.out.includes('FAILED');
      });
    });
  });
  after(async () => {
    for (const type of ['reconcileOrders', 'purgeClaims']) {
      await stack.temporal.schedule.getHandle(`${type}-${TASK_QUEUE}`).delete();
    }
    await stack.ordersPool.query(`drop role ${ROLE}`);
  });

  it('does not look down, because its failed reconciler runs are counted', async () => {
    assert.ok(await hasRisen('NoWorker'));
  });

  for (const name of ['ReconcilerFails', 'NoWorker']) {
    it(`exports every series that ${name} uses`, async () => {
      const series = seriesOf(later);
      const missing = (await selectorsOf(name)).filter(
        (by) => !series.some((one) => selects(by, one)),
      );
      assert.deepEqual(missing, []);
    });
  }

  it('is diagnosed by doctor', () => {
    assert.equal(doctor.exitCode, 5, doctor.out);
    assert.match(doctor.out, /^fail +schema of orders +is read-only\n +→ .*standby/m);
    assert.match(
      doctor.out,
      /^warn +schedule reconcileOrders .*; the last finished run is FAILED\n/m,
    );
    assert.match(doctor.out, /^ok +worker /m);
  });

  /** Whether the sum of the series that an alert uses has risen. */
  async function hasRisen(name: string): Promise<boolean> {
    const selectors = await selectorsOf(name);
    const sumIn = (metrics: string): number =>
      metrics
        .split('\n')
        .filter((line) => seriesOf(line).some((one) => selectors.some((by) => selects(by, one))))
        .reduce((sum, line) => sum + Number(line.split(' ').at(-1)), 0);
    return sumIn(later) > sumIn(earlier);
  }
});
