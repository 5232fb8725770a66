import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import proto from '@temporalio/proto';
import { DeterminismViolationError } from '@temporalio/workflow';
import { pollersOf } from '../../src/platform/temporal/pollers.ts';
import { ended } from '../support/money.ts';
import { replay } from '../support/replay.ts';
import { until } from '../support/until.ts';
import { changedBuild } from './changed-build.ts';
import { load } from './load.ts';
import { assertBoughtOnce, ASYNC, attemptsOf, ORDER } from './orders.ts';
import type { Program } from './program.ts';
import { startRig } from './rig.ts';
import type { Rig } from './rig.ts';

const { PendingActivityState, TaskQueueType } = proto.temporal.api.enums.v1;
const { TASK_QUEUE_TYPE_WORKFLOW: WORKFLOW, TASK_QUEUE_TYPE_ACTIVITY: ACTIVITY } = TaskQueueType;
const DEPLOYMENT = 'order-saga';
const HISTORY = new URL(
  '../workflows/histories/dd6131c/confirmed-after-retries.json',
  import.meta.url,
);

const buildOf = (buildId: string) => ({
  TEMPORAL_DEPLOYMENT_NAME: DEPLOYMENT,
  TEMPORAL_WORKER_BUILD_ID: buildId,
});

describe('faults: a deploy in the middle of orders', () => {
  let rig: Rig;
  let patchedBuild: string;

  before(async function () {
    this.timeout(600_000); // builds, downloads and starts on a fresh machine
    rig = await startRig();
    patchedBuild = await changedBuild(rig, 'patched');
  });
  after(() => rig.stop());
  afterEach(() => rig.heal());

  it('loses and duplicates nothing during a rolling restart of the workers under load', async () => {
    const second = await rig.another('worker');
    await second.start();
    const clients = load(rig, 8);
    for (const worker of [rig.roles.worker, second]) {
      const before = clients.responses.length;
      await until(() => clients.responses.length > before + 8);
      assert.equal((await worker.stop()).code, 0);
      await worker.start();
    }
    const orders = await clients.stop();
    await second.stop();

    assert.equal(new Set(orders).size, orders.length);
    for (const orderId of orders) {
      assert.equal(await ended(rig, orderId), 'confirmed');
      await assertBoughtOnce(rig, orderId);
    }
  }).timeout(240_000);

  it('finishes an order from the old build on a new build with a changed workflow', async () => {
    await rig.roles.worker.stop();
    const [old, next] = [await builtAs('A'), await builtAs('B', patchedBuild)];
    await startAs(old, 'A');
    const { orderId, workflowId } = await heldAtCharge();

    await startAs(next, 'B');
    await old.stop();
    await releaseCharges();

    assert.equal(await ended(rig, orderId), 'confirmed');
    await assertBoughtOnce(rig, orderId);
    const { events } = await rig.temporal.workflow.getHandle(workflowId).fetchHistory();
    const timers = events?.filter((event) => event.timerStartedEventAttributes).length;
    // Only the steps after the charge, `inventory` and `custom`, start on the new build and have a pause.
    assert.equal(timers, 2);
    await next.stop();
  }).timeout(240_000);

  it('keeps a new build’s order on that build while an old build polls the same queue', async () => {
    await rig.roles.worker.stop();
    const [old, next] = [await builtAs('C'), await builtAs('D', patchedBuild)];
    await startAs(old, 'C');
    await startAs(next, 'D');
    const { orderId, workflowId } = await heldAtCharge();
    await next.kill();
    await releaseCharges();
    // The attempt has timed out and is back in the queue that the old build polls.
    await until(async () => (await attemptsOf(rig, workflowId)) >= 2);

    await next.start();

    assert.equal(await ended(rig, orderId), 'confirmed');
    await assertBoughtOnce(rig, orderId);
    const { events } = await rig.temporal.workflow.getHandle(workflowId).fetchHistory();
    assert.equal(events?.filter((event) => event.workflowTaskFailedEventAttributes).length, 0);
    await Promise.all([old.stop(), next.stop()]);
  }).timeout(240_000);

  it('runs an order on the current build when a newer combined API and worker accepts it', async () => {
    await rig.roles.worker.stop();
    const current = await builtAs('E');
    await startAs(current, 'E');
    const env = { ...rig.environment('worker'), ...buildOf('F') };
    const next = await rig.another('api', { script: 'dist/app.js', env });
    await next.start();
    await until(async () => {
      const pollers = await pollersOf(rig.temporal, 'default', 'orders');
      return pollers.some(({ getsNewOrders }) => !getsNewOrders);
    });

    const { status, json } = await rig.post(ORDER, { api: next.url });

    assert.equal(status, 201);
    const handle = rig.temporal.workflow.getHandle(String(json['sagaId']));
    // The response arrives before the workflow task completes.
    await handle.result();
    const { events = [] } = await handle.fetchHistory();
    const builds = events!.flatMap(
      (event) => event.workflowTaskCompletedEventAttributes?.deploymentVersion?.buildId ?? [],
    );
    assert.deepEqual([...new Set(builds)], ['E']);
    await Promise.all([current.stop(), next.stop()]);
  }).timeout(240_000);

  it('fails the replay of a stored history when a workflow is changed without a patch', async () => {
    const history: unknown = JSON.parse(await readFile(HISTORY, 'utf8'));
    const replayOn = (build: string): Promise<void> =>
      replay({ codePath: join(build, 'dist/workflow-bundle.js') }, history);

    await replayOn(patchedBuild);
    const unpatched = await changedBuild(rig, 'unpatched');
    await assert.rejects(() => replayOn(unpatched), DeterminismViolationError);
  }).timeout(240_000);

  /** Creates a worker whose build ID comes from its environment, as in a deployment. */
  function builtAs(buildId: string, root?: string): Promise<Program> {
    return rig.another('worker', {
      env: buildOf(buildId),
      ...(root === undefined ? {} : { root }),
    });
  }

  /** Starts the worker and makes its build the current one for new and open orders. */
  async function startAs(worker: Program, buildId: string): Promise<void> {
    const { workflowService, options } = rig.temporal;
    const build = { namespace: options.namespace, deploymentName: DEPLOYMENT, buildId };
    await worker.start();
    // Temporal registers a build at its worker's first poll.
    await until(() =>
      workflowService.setWorkerDeploymentCurrentVersion({ ...build, identity: 'test' }).then(
        () => true,
        () => false,
      ),
    );
    await until(() => isRoutedTo(buildId));
  }

  /**
   * Whether every partition of the task queue routes to the build. Partitions update with a delay,
   * and until then the previous build can get an order. This queries each partition, because
   * Temporal's summary can stay "in progress" forever (temporalio/temporal#11842).
   */
  async function isRoutedTo(buildId: string): Promise<boolean> {
    const { workflowService, options } = rig.temporal;
    const { namespace } = options;
    const { workflowTaskQueuePartitions, activityTaskQueuePartitions } =
      await workflowService.listTaskQueuePartitions({ namespace, taskQueue: { name: 'orders' } });
    const partitions = [
      ...workflowTaskQueuePartitions.map(({ key }) => [key!, WORKFLOW] as const),
      ...activityTaskQueuePartitions.map(({ key }) => [key!, ACTIVITY] as const),
    ];
    const described = await Promise.all(
      partitions.map(([name, taskQueueType]) =>
        workflowService.describeTaskQueue({ namespace, taskQueue: { name }, taskQueueType }),
      ),
    );
    assert.notEqual(described.length, 0);
    return described.every(
      ({ versioningInfo }) => versioningInfo?.currentDeploymentVersion?.buildId === buildId,
    );
  }

  async function heldAtCharge(): Promise<{ orderId: string; workflowId: string }> {
    await rig.payment.faults([{ operation: 'charge', fault: 'hold' }]);
    const { json } = await rig.post(ORDER, { headers: ASYNC });
    const orderId = String(json['orderId']);
    const workflowId = String(json['sagaId']);
    await until(async () => {
      const { raw } = await rig.temporal.workflow.getHandle(workflowId).describe();
      const { PENDING_ACTIVITY_STATE_STARTED: started } = PendingActivityState;
      return raw.pendingActivities?.[0]?.state === started;
    });
    await until(async () => (await rig.payment.calls(orderId)).length >= 2);
    return { orderId, workflowId };
  }

  async function releaseCharges(): Promise<void> {
    await rig.payment.faults([]);
    await rig.payment.release();
  }
});
