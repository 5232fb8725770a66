/**
 * Health check of the worker. It succeeds if a worker on this host has polled Temporal within five minutes. It relies on
 * Temporal's clock, so a wrong local clock cannot get a healthy worker killed.
 *
 * The worker's `/readyz` stays 200 after it loses its connection. Each container has its own host name, so one worker
 * cannot pass for another.
 */
import { hostname } from 'node:os';
import { configOfProcess, processEnvironment } from '../../dist/platform/config/config.js';
import { connectTemporal, temporalConfig } from '../../dist/platform/temporal/connect.js';
import { withinTimeLimit } from '../../dist/saga/internal/temporal.js';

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
  // Temporal lists the pollers of the last five minutes. The SDK's default identity is pid@host.
  if (!pollers.some(({ identity }) => identity.endsWith(`@${hostname()}`))) {
    throw new Error(`no worker of ${hostname()} has polled ${taskQueue} recently`);
  }
} catch (error) {
  process.stderr.write(`${String(error)}\n`);
  process.exitCode = 1;
} finally {
  await close();
}
