import { Context } from '@temporalio/activity';
import { ApplicationFailure, CancelledFailure } from '@temporalio/common';
import { reasonOf } from '../../util/reason-of.ts';
import { isProgrammingError, stackOf } from '../../util/stack-trace.ts';
import { allowedDelayMs, REPORT_MARGIN_MS, SAGA_FAILURES } from '../common/index.ts';
import type { StepAttempt, StepContext } from '../common/index.ts';

/** After this many attempts, a stuck compensation's own backoff is longer than any delay that a service may request. */
const SHORT_BACKOFFS = 7;

/**
 * Runs one attempt with heartbeats. `act` calls `begin` right before its call, which starts the step timeout.
 *
 * A cancel aborts a forward call, whose result is then unknown. Neither a cancel nor the end of its run aborts a
 * compensation or a forward-only step: an operator may pay by other means, and must learn whether the service has paid.
 *
 * @throws an `ApplicationFailure` as it is, `CancelledFailure` after a cancel, and otherwise a retryable `StepUnknown`.
 */
export async function runAttempt<T>(
  { direction, timeoutMs, isForwardOnly }: StepContext,
  act: (begin: () => StepAttempt, toFailure: (error: unknown) => Error) => Promise<T>,
): Promise<T> {
  const context = Context.current();
  const { info, cancellationSignal } = context;
  const begunMs = performance.now();
  const elapsedMs = (): number => Math.round(performance.now() - begunMs);
  const isCancelRequested = (): boolean => context.cancellationDetails?.cancelRequested === true;
  const controller = new AbortController();
  const onCancel = (): void => {
    const isPersistent = direction === 'compensation' || isForwardOnly === true;
    const isRunOver = isCancelRequested() || context.cancellationDetails?.notFound === true;
    if (!isPersistent || !isRunOver) controller.abort();
  };
  // Temporal Cloud bills each heartbeat, so a healthy call sends none. A cancel arrives with the next one.
  const beatMs = (info.heartbeatTimeoutMs ?? 0) / 2;
  const beat = beatMs > 0 ? setInterval(() => context.heartbeat(), beatMs) : undefined;
  let timer: NodeJS.Timeout | undefined;
  let limitMs = timeoutMs;
  cancellationSignal.addEventListener('abort', onCancel, { once: true });
  try {
    return await act(() => {
      limitMs = Math.min(timeoutMs, info.startToCloseTimeoutMs - REPORT_MARGIN_MS - elapsedMs());
      if (limitMs <= 0) throw new Error('no time was left for the call');
      timer = setTimeout(() => controller.abort(), limitMs);
      return { signal: controller.signal, retryDelayMs, timeoutMs: limitMs };
    }, toFailure);
  } catch (error) {
    const failure = toFailure(error);
    makeWellFormed(failure);
    throw failure;
  } finally {
    clearTimeout(timer);
    clearInterval(beat);
    cancellationSignal.removeEventListener('abort', onCancel);
  }

  function toFailure(error: unknown): Error {
    if (error instanceof ApplicationFailure) return error;
    if (isCancelRequested()) return new CancelledFailure('Cancelled while the call was in flight');
    const failure = ApplicationFailure.retryable(whyFailed(error), SAGA_FAILURES.stepUnknown);
    // The log and the Web UI then show the line of the bug, and not this one.
    if (isProgrammingError(stackOf(error))) failure.stack = stackOf(error);
    return failure;
  }

  function whyFailed(error: unknown): string {
    const details = context.cancellationDetails;
    if (details?.paused === true) return 'the activity is paused: unpause it to continue';
    if (details?.reset === true) return 'the activity was reset';
    if (details?.workerShutdown === true) return 'the worker is shutting down';
    if (cancellationSignal.aborted) return 'the activity timed out';
    return controller.signal.aborted ? `no response within ${limitMs} ms` : reasonOf(error);
  }

  function retryDelayMs(requestedMs: number): number | undefined {
    // Temporal reads a delay of 0 as "do not retry".
    if (!(requestedMs > 0)) return undefined;
    const deadlineMs = info.isLocal ? Infinity : info.scheduleToCloseTimeoutMs;
    // 0 means no deadline.
    if (deadlineMs === 0 && info.attempt > SHORT_BACKOFFS) return undefined;
    if (deadlineMs === 0) return allowedDelayMs(requestedMs);
    // The time is measured by Temporal's clock and a stopwatch, because this machine's clock may be off.
    const spentMs =
      info.currentAttemptScheduledTimestampMs - info.scheduledTimestampMs + elapsedMs();
    return allowedDelayMs(requestedMs, deadlineMs - spentMs, deadlineMs);
  }
}

/** Half of a surrogate pair, as in a truncated text, would end the worker: the SDK's core cannot decode such a failure. */
function makeWellFormed(error: unknown): void {
  if (!(error instanceof Error)) return;
  if (error.stack?.isWellFormed() === false) error.stack = error.stack.toWellFormed();
  if (!error.message.isWellFormed()) error.message = error.message.toWellFormed();
  makeWellFormed(error.cause);
}
