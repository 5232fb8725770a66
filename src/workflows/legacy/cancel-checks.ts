import { CancellationScope, CancelledFailure, patched, workflowInfo } from '@temporalio/workflow';

/** Recorded where the first check saw the cancel. */
const CANCELLED_AT_START = 'cancelled-at-start';

/**
 * Recorded, with its number, where a check was passed that was not the first. Older histories have it where the cancel
 * came, for the last check before that.
 */
const CANCELLED_AFTER_CHECK = 'cancelled-after-check-';

/**
 * The moments at which an order looks whether it was cancelled, each of which throws a `CancelledFailure` if so.
 *
 * A replay has to see there what the run saw, which the SDK does not see to (1.24): where a workflow task runs out of
 * time during a local activity, the run goes on and hears of a cancel with the next task, while a replay takes both
 * tasks for one and hears of it first. Markers tell it how far the run had come. Older histories have none: they are
 * followed as they were before there were any.
 *
 * @param count how often the order looks at most.
 * @param wasCancelled before this run began.
 */
export function openCancelChecks(count: number, wasCancelled: boolean): () => void {
  let passed = 0;
  const scope = CancellationScope.current();
  void scope.cancelRequested.catch(() => {
    if (passed > 1) patched(`${CANCELLED_AFTER_CHECK}${passed}`);
  });

  /** Whether the run saw no cancel yet at the check after those that it has passed. */
  function cameLater(): boolean {
    if (passed === 0) return !patched(CANCELLED_AT_START);
    if (!workflowInfo().unsafe.isReplaying) return false;
    for (let check = passed + 1; check <= count; check += 1) {
      if (patched(`${CANCELLED_AFTER_CHECK}${check}`)) return true;
    }
    return false;
  }

  return () => {
    const isSeen = scope.consideredCancelled && !cameLater();
    if (isSeen || wasCancelled) throw new CancelledFailure('The order was cancelled');
    passed += 1;
    // Not where the cancel comes: a replay may have the result of the next call, and end, before it hears of that.
    if (passed > 1) patched(`${CANCELLED_AFTER_CHECK}${passed}`);
  };
}
