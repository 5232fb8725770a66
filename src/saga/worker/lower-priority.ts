import { activityInfo, log } from '@temporalio/activity';
import type { Info } from '@temporalio/activity';
import type { Client } from '@temporalio/client';
import { ApplicationFailure } from '@temporalio/common';
import type { ActivityInterceptorsFactory } from '@temporalio/worker';
import { withinTimeLimit } from '../client/temporal/calls.ts';
import { grpcErrorOf } from '../client/temporal/errors.ts';
import { PRIORITIES, REPORT_MARGIN_MS } from '../common/index.ts';
import { execution } from './execution.ts';

const PREFERRED_ATTEMPTS = 3;

/** This share is by default 30 s for a step and 90 s for a compensation, which outlasts the restart of a service. */
const PREFERRED_SHARE_OF_DEADLINE = 0.1;

/**
 * gRPC's INVALID_ARGUMENT and PERMISSION_DENIED: this server never takes the call. The time-skipping server's
 * UNIMPLEMENTED is worth no warning, because no backlog is served there.
 */
const UNSUPPORTED: ReadonlySet<unknown> = new Set([3, 7]);

/**
 * Makes a saga's call take turns with new sagas once it keeps failing. Otherwise the retries for one service that is
 * down could use all capacity.
 */
export function lowerPriorityOfRetries(client: Client): ActivityInterceptorsFactory {
  let hasWarned = false;
  const report = (error: unknown): void => {
    const isNews = !hasWarned && UNSUPPORTED.has(grpcErrorOf(error)?.code);
    hasWarned ||= isNews;
    log[isNews ? 'warn' : 'debug']('could not lower the priority of a call', { error });
  };
  return ({ info }) => {
    if (info.priority?.priorityKey !== PRIORITIES.begun || !keepsFailing(info)) return {};
    return {
      inbound: {
        async execute(input, next) {
          try {
            return await next(input);
          } catch (error) {
            const isRetried = error instanceof ApplicationFailure && !error.nonRetryable;
            // Before the failure is reported: an update during the backoff would reschedule the retry.
            if (isRetried && 'sagaStep' in Object(input.args[0]))
              await lowerPriority(client).catch(report);
            throw error;
          }
        },
      },
    };
  };
}

function keepsFailing(info: Info): boolean {
  const spentMs = info.currentAttemptScheduledTimestampMs - info.scheduledTimestampMs;
  return (
    info.attempt >= PREFERRED_ATTEMPTS &&
    spentMs >= info.scheduleToCloseTimeoutMs * PREFERRED_SHARE_OF_DEADLINE
  );
}

/** If this fails, the next attempt tries again. */
async function lowerPriority(client: Client): Promise<void> {
  const request = {
    namespace: client.options.namespace,
    execution: execution(),
    id: activityInfo().activityId,
    activityOptions: { priority: { priorityKey: PRIORITIES.normal } },
    updateMask: { paths: ['priority'] },
  };
  await withinTimeLimit(client.connection, REPORT_MARGIN_MS / 2, () =>
    client.workflowService.updateActivityOptions(request),
  );
}
