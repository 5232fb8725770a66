import { CancellationScope, isCancellation, patched, workflowInfo } from '@temporalio/workflow';
import { FAILURES, REFUSALS, STEP_TABLE } from './constants.js';
import type { CancelReason, Decision, OrderOutcome, PlaceOrderInput } from './types.js';
import { attemptStep, failureType, isActivityError, isRefusedAtOnce } from './attempts.js';
import { openCancelChecks } from './cancel-checks.js';
import { openLocalAttempts } from './local-attempts.js';
import { CONFIRMED, openOrderRun } from './order-run.js';
import type { OrderStep } from './order-steps.js';

/**
 * Since this patch every undo runs, unless a service has refused: a workflow task that was lost, with its worker
 * or to a time-out, may have called further steps than its repetition gets to where a cancel is seen first.
 */
const UNDO_EVERY_STEP = 'undo-every-step';

/** Buys, or leaves no trace. "Failed" in the Web UI therefore means: a person must look. */
export async function placeOrder(input: PlaceOrderInput): Promise<OrderOutcome> {
  const { steps, progress, saga, registerUndo, decideToUndo, saving, save, end } = openOrderRun(
    input,
    workflowInfo().workflowId,
  );
  const local = openLocalAttempts(input.limits);
  // Before each step, and before the outcome, unless the last local attempt goes on there.
  const throwIfCancelled = openCancelChecks(steps.length + 1, input.isCancelled === true);
  let decision: Decision;
  try {
    decision = await buy();
  } catch (error) {
    decision = await followDecision(error);
  }
  return end(decision);

  async function buy(): Promise<Decision> {
    for (const step of steps) {
      if (!local.goesOn()) throwIfCancelled();
      // Registered before its step: a charge that timed out may still have happened.
      registerUndo(step);
      const made = local.takeMade(step);
      if (made === undefined) await attempt(step);
      else progress.update(step.name, { state: 'done', attempts: made.attempts });
    }
    const saved = local.takeMade(saving(CONFIRMED));
    if (saved !== undefined) return saved;
    if (!local.goesOn()) throwIfCancelled();
    // From here on a cancel of the workflow changes nothing.
    return save(CONFIRMED);
  }

  async function attempt(step: OrderStep): Promise<void> {
    progress.update(step.name, { state: 'running' });
    try {
      const next = [...steps.slice(steps.indexOf(step) + 1), saving(CONFIRMED)];
      const { attempts } = await attemptStep(input.limits, local, step, next);
      progress.update(step.name, { state: 'done', attempts });
    } catch (error) {
      const refused = REFUSALS.has(failureType(error));
      progress.update(step.name, { state: refused ? 'refused' : 'unknown' });
      if (isRefusedAtOnce(error)) saga.forget(step.name);
      throw error;
    }
  }

  /** Decides `undo` before the first undo; where another run of this order kept it, follows that. */
  async function followDecision(error: unknown): Promise<Decision> {
    const reason = reasonOf(error);
    // No run can have got further than a step that its service refuses.
    const isRefused = REFUSALS.has(failureType(error));
    const isMarked = (): boolean => !isRefused && patched(UNDO_EVERY_STEP);
    if (isMarked()) steps.forEach(registerUndo);
    const { decision, isReset } = await decideToUndo(
      reason,
      input.isFirstStart && isRefusedAtOnce(error),
    );
    // Asked again: a replay may get a local result a task before the run did, where the marker is not in sight yet.
    const undoesAll = isMarked();
    if (decision.decision === 'keep') return save(CONFIRMED);
    // As orders go on that had come this far before the patch: an earlier run may have got further.
    const mayBeBehind = isReset || !input.isFirstStart;
    if (!isRefused && (undoesAll || mayBeBehind)) steps.forEach(registerUndo);
    return decision;
  }

  /** @throws error where it is no failure of the world: our bug fails the workflow task and undoes nothing. */
  function reasonOf(error: unknown): CancelReason {
    const refused = REFUSALS.get(failureType(error));
    if (refused !== undefined) return refused;
    if (isCancellation(error) || isCancelled()) return 'order-cancelled';
    if (!isActivityError(error)) throw error;
    // A barred key means that it was undone before: the reason is in the row.
    if (failureType(error) === FAILURES.stepVoided) return 'order-cancelled';
    const failed = steps.find(({ name }) => progress.find(name)?.state === 'unknown');
    if (failed === undefined) throw error;
    return STEP_TABLE[failed.name].unavailable;
  }
}

const isCancelled = (): boolean => CancellationScope.current().consideredCancelled;
