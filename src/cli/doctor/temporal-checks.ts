import {
  defaultGrpcRetryOptions,
  makeGrpcRetryInterceptor,
  ScheduleNotFoundError,
  WorkflowNotFoundError,
} from '@temporalio/client';
import type { Client, ScheduleExecutionResult } from '@temporalio/client';
import type { Config } from '../../platform/config/config.ts';
import { connectTemporal } from '../../platform/temporal/connect.ts';
import type { Temporal, TemporalConfig } from '../../platform/temporal/connect.ts';
import {
  isRecent,
  noneIsCurrent,
  POLLER_AGE_MS,
  pollersOf,
} from '../../platform/temporal/pollers.ts';
import { retentionCommand } from '../../platform/temporal/retention.ts';
import {
  missingSearchAttributes,
  registerCommand,
} from '../../platform/temporal/search-attributes.ts';
import { withinTimeLimit } from '../../saga/internal/temporal.ts';
import { check, fail, ok, warn } from './check.ts';
import type { Check, Result } from './check.ts';
import { versionResult } from './versions.ts';

const TIMEOUT_MS = 5_000;

const UNREACHABLE =
  'Check that Temporal is running, and check TEMPORAL_ADDRESS, TEMPORAL_NAMESPACE and the credentials.';

/** The gRPC code of a connection that has failed. */
const UNAVAILABLE: ReadonlySet<number> = new Set([14]);
const CONNECT_ATTEMPTS = 3;

/** By default, the SDK retries a refused connection until the timeout, so a server that is down would pass for a slow one. */
export function connectForChecks(config: TemporalConfig): Temporal {
  const usual = defaultGrpcRetryOptions();
  const brief = defaultGrpcRetryOptions({ maxAttempts: CONNECT_ATTEMPTS });
  const retries = makeGrpcRetryInterceptor({
    ...usual,
    retryableDecider: (attempt, status) =>
      (UNAVAILABLE.has(status.code) ? brief : usual).retryableDecider(attempt, status),
  });
  const connectionOptions = { ...config.connectionOptions, interceptors: [retries] };
  return connectTemporal({ ...config, connectionOptions });
}

/** Checks the server's version, the namespace's retention, the search attributes, the workers and the schedules. */
export function temporalChecks(
  client: Client,
  namespace: string,
  config: Config,
): readonly Promise<Check>[] {
  const withTimeout = <T>(call: () => Promise<T>): Promise<T> =>
    withinTimeLimit(client.connection, TIMEOUT_MS, call);
  const { taskQueue, idempotencyTtlSeconds } = config;

  return [
    check('version of Temporal', UNREACHABLE, async () => {
      const { serverVersion } = await withTimeout(() => client.workflowService.getSystemInfo({}));
      return versionResult('Temporal', serverVersion);
    }),
    check('retention', UNREACHABLE, async () => {
      const { config: kept } = await withTimeout(() =>
        client.workflowService.describeNamespace({ namespace }),
      );
      const seconds = Number(kept?.workflowExecutionRetentionTtl?.seconds ?? 0);
      const compared = `namespace ${namespace} retains workflows for ${seconds} s; IDEMPOTENCY_TTL_SECONDS is ${idempotencyTtlSeconds}`;
      if (seconds >= idempotencyTtlSeconds) return ok(compared);
      return warn(compared, retentionCommand(namespace, idempotencyTtlSeconds));
    }),
    check('search attributes', UNREACHABLE, async () => {
      const missing = await withTimeout(() =>
        missingSearchAttributes(client.connection, namespace),
      );
      if (missing.length === 0) return ok('registered');
      return fail(`not registered: ${missing.join(', ')}`, registerCommand(namespace));
    }),
    check('worker', UNREACHABLE, async () => {
      const pollers = await withTimeout(() => pollersOf(client, namespace, taskQueue));
      const recent = pollers.filter(isRecent);
      const given = recent.filter(({ getsNewOrders }) => getsNewOrders);
      if (given.length > 0)
        return ok(`${given.length} polled ${taskQueue} within ${POLLER_AGE_MS / 1_000} s`);
      if (recent.length > 0)
        return fail(
          noneIsCurrent(taskQueue),
          'Make their build the current one: temporal worker deployment set-current-version.',
        );
      // Temporal lists the pollers of the last five minutes by its own clock. Ours may be wrong, so this only warns.
      if (pollers.length > 0)
        return warn(
          `the last to poll ${taskQueue} did so more than ${POLLER_AGE_MS / 1_000} s ago by this machine's clock`,
          'Run "npx order-saga start worker". If the API is ready and a clock check warns, fix the clock instead.',
        );
      return fail(
        `none polled ${taskQueue} within ${POLLER_AGE_MS / 1_000} s`,
        'Run "npx order-saga start worker", or set TASK_QUEUE to the worker’s. Until then, orders are accepted and wait.',
      );
    }),
    ...['reconcileOrders', 'purgeClaims'].map((type) =>
      check(`schedule ${type}`, UNREACHABLE, () =>
        withTimeout(() => schedule(client, type, taskQueue)),
      ),
    ),
  ];
}

async function schedule(client: Client, type: string, taskQueue: string): Promise<Result> {
  const scheduleId = `${type}-${taskQueue}`;
  try {
    const { state, info, spec } = await client.schedule.getHandle(scheduleId).describe();
    const everyMs = spec.intervals?.[0]?.every ?? 0;
    if (state.paused) {
      return warn(
        `${scheduleId} is paused`,
        `temporal schedule toggle --unpause -s ${scheduleId} --reason …`,
      );
    }
    const last = info.recentActions.at(-1)?.takenAt.toISOString() ?? 'not yet';
    const runs = `runs every ${everyMs / 1_000} s, last ${last}`;
    const end = await lastEnd(client, info.recentActions);
    if (end === undefined || end === 'COMPLETED') return ok(runs);
    return warn(`${runs}; the last finished run is ${end}`, 'The Temporal Web UI says why.');
  } catch (error) {
    if (!(error instanceof ScheduleNotFoundError)) throw error;
    return fail(`${scheduleId} is missing`, 'Start a worker. It creates the schedule within 20 s.');
  }
}

/** How the newest finished run ended. Undefined if there is none, or if Temporal has deleted it. */
async function lastEnd(
  client: Client,
  actions: readonly ScheduleExecutionResult[],
): Promise<string | undefined> {
  for (const { action } of actions.toReversed()) {
    const handle = client.workflow.getHandle(action.workflow.workflowId);
    const run = await handle.describe().catch((error: unknown) => {
      if (!(error instanceof WorkflowNotFoundError)) throw error;
    });
    if (run?.status.name !== 'RUNNING') return run?.status.name;
  }
  return undefined;
}
