import assert from 'node:assert/strict';
import { freePort } from '../../../src/platform/http/free-port.js';
import { command } from '../../cli/command.js';
import type { CommandResult } from '../../cli/command.js';
import { alertRules } from '../../support/alerts.js';
import { stackOf } from '../../support/launched-stack.js';
import { parseQuery, seriesOf, selects } from '../../support/promql.js';
import type { Series } from '../../support/promql.js';
import { sharedStack } from '../../support/stack.js';
import type { RunningStack } from '../../support/stack.js';
import { until } from '../../support/until.js';
import { metricsAt } from '../../support/wire.js';

const TASK_QUEUE = 'standby';

describe('a worker whose Postgres is read-only', () => {
  let stack: RunningStack;
  let series: readonly Series[] = [];
  let doctor: CommandResult;

  before(async function () {
    this.timeout(180_000); // builds, downloads and starts on a fresh machine
    stack = await sharedStack();
    const { env } = await stackOf(stack.env['DATA_DIR'] ?? '');
    const url = new URL(env['DATABASE_URL'] ?? '');
    url.searchParams.set('options', '-c default_transaction_read_only=on');
    const WORKER_PORT = String(await freePort());
    const settings = { DATABASE_URL: url.href, TASK_QUEUE, WORKER_PORT };
    const eager = { ...settings, RECONCILE_INTERVAL_SECONDS: '1' };
    await stack.startWorker(eager, 'worker is running', async () => {
      await until(async () => {
        series = seriesOf(await metricsAt(WORKER_PORT));
        return isCounted('ReconcilerFails');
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
  });

  it('does not look down, because its failed reconciler runs are counted', async () => {
    assert.ok(await isCounted('NoWorker'));
  });

  it('is diagnosed by doctor', () => {
    assert.equal(doctor.exitCode, 5, doctor.out);
    assert.match(doctor.out, /^fail +schema of orders +is read-only\n +→ .*standby/m);
    assert.match(
      doctor.out,
      /^warn +schedule reconcileOrders .*; the last finished run is FAILED\n/m,
    );
    assert.match(doctor.out, /^ok +worker /m);
  });

  /** Whether every series that a rule uses exists. */
  async function isCounted(name: string): Promise<boolean> {
    const { expr } = (await alertRules()).find(({ alert }) => alert === name)!;
    const { selectors } = parseQuery(expr);
    return selectors.every((selector) => series.some((one) => selects(selector, one)));
  }
});
