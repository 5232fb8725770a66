/**
 * Health check of the worker: succeeds when Temporal has been polled by a worker of this host within five minutes, by
 * Temporal's own clock. Ours may be wrong, and must not have a healthy worker killed.
 *
 * Asks what counts, whether orders are taken. Its own `/readyz` says only that it runs, also when it has lost its
 * connection. A container's host name is its own, so it does not pass for another one.
 */
import { hostname } from 'node:os';
import { configOfProcess, processEnvironment } from '../../dist/platform/config.js';
import { connectTemporal, temporalConfig } from '../../dist/platform/temporal/connect.js';
import { withinTimeLimit } from '../../dist/saga/client/time-limit.js';

const CALL_TIMEOUT_MS = 5_000;

/** `TASK_QUEUE_TYPE_WORKFLOW` of Temporal's API. */
const WORKFLOW_TASKS = 1;

const { taskQueue } = configOfProcess();
const { client, namespace, close } = connectTemporal(temporalConfig(processEnvironment()));
try {
  const { pollers } = await withinTimeLimit(client.connection, CALL_TIMEOUT_MS, () =>
    client.workflowService.describeTaskQueue({
      namespace,
      taskQueue: { name: taskQueue },
      taskQueueType: WORKFLOW_TASKS,
    }),
  );
  // Those of the last five minutes. The SDK's default identity is pid@host.
  if (!pollers.some(({ identity }) => identity.endsWith(`@${hostname()}`))) {
    throw new Error(`no worker of ${hostname()} has polled ${taskQueue} of late`);
  }
} catch (error) {
  process.stderr.write(`${String(error)}\n`);
  process.exitCode = 1;
} finally {
  await close();
}
