import { CancellationScope, workflowInfo } from '@temporalio/workflow';
import type {
  CancelReason,
  Decision,
  FollowedDecision,
  OrderOutcome,
  PlaceOrderInput,
  StepName,
} from './types.js';
import { writeOrder } from './attempts.js';
import { openLocalAttempts } from './local-attempts.js';
import type { OrderCall } from './local-attempts.js';
import { orderSteps, undoOf } from './order-steps.js';
import type { OrderStep } from './order-steps.js';
import { openProgress } from './progress.js';
import { openSaga } from './saga.js';
import { openUndos } from './undo-step.js';

export const CONFIRMED: OrderOutcome = { answerVersion: 1, status: 'confirmed' };

/** The start, its first task, and that a worker has it. A task that was handed out in vain adds to them. */
const FIRST_TASK_EVENTS = 3;

/**
 * 60 s: no backup of Temporal is restored sooner after it was made. Half would have the last orders of a crowd ask
 * Postgres, too, for no reason but that they wait for their turn.
 */
const RESTORED_AFTER_MS = 60_000;

type Undoing = Extract<Decision, { readonly decision: 'undo' }>;

/**
 * What a workflow needs to end an order: its steps and their undos, the one decision, the saved outcome.
 * `placeOrder` goes forward with it, `repairOrder` only back.
 *
 * @param workflowId of the order, whichever workflow is running: the claim and the answer name it.
 */
export function openOrderRun(
  { isFirstStart, order, limits, claim }: PlaceOrderInput,
  workflowId: string,
) {
  const { firstExecutionRunId } = workflowInfo();
  /** Those on the way back: what has failed on the way forward, or was not asked for any more, is not among them. */
  const local = openLocalAttempts(limits);
  const isNew = isFirstStart && isFirstTask();
  const steps = orderSteps(order, isNew ? firstExecutionRunId : undefined);
  const progress = openProgress(
    order,
    steps.map(({ name }) => name),
  );
  /** Not for an order that was decided by an older worker, whose history has no such writes. */
  let recordsSettled = false;
  const undoStep = openUndos({
    order,
    limits,
    local,
    progress,
    workflowId,
    recordsSettled: () => recordsSettled,
  });
  const saga = openSaga<StepName>();
  return { steps, progress, saga, registerUndo, decideToUndo, saving, save, end };

  function registerUndo(step: OrderStep): void {
    saga.undoWith(step.name, (moveOn) => undoStep(step, moveOn));
  }

  /**
   * Decides `undo`, unless `keep` was decided before; tells also whether this run follows a reset.
   *
   * @param isAtOnce whether the same activity is to go on with the undos, and to save the outcome.
   */
  function decideToUndo(reason: CancelReason, isAtOnce = false): Promise<FollowedDecision> {
    const registered = saga.registered();
    for (const step of registered) progress.update(step, { compensationState: 'pending' });
    const state = { order, workflowId, steps: progress.steps() };
    const deciding: OrderCall<FollowedDecision> = {
      summary: 'decide to undo',
      make: (via) => via.decideToUndo({ ...state, reason, firstRunId: firstExecutionRunId }),
    };
    const undos = steps.filter(({ name }) => registered.includes(name)).map(undoOf);
    const next = isAtOnce ? [...undos.toReversed(), saving(cancelled(reason))] : [];
    return CancellationScope.nonCancellable(() =>
      writeOrder(deciding, () => local.attempt(deciding, next)),
    );
  }

  /** Shielded from cancellation: the end of an order is written, whoever calls it off meanwhile. */
  function save(outcome: OrderOutcome): Promise<Decision> {
    return CancellationScope.nonCancellable(() => writeOrder(saving(outcome)));
  }

  /** The call that saves an outcome. */
  function saving(outcome: OrderOutcome): OrderCall<Decision> {
    const { claimTtlSeconds } = limits;
    // As they will stand then: the same activity may make the steps, or their undos, before it saves this.
    const steps = outcome.status === 'confirmed' ? progress.allDone() : progress.allUndone();
    const record = { order, workflowId, steps, claim, claimTtlSeconds, outcome };
    return {
      summary: `save the outcome: ${outcome.status}`,
      make: (via) => via.recordOutcome(record),
    };
  }

  /** Does what was decided: nothing more for `keep`, and so at once; every registered undo for `undo`. */
  function end(decision: Decision): OrderOutcome | Promise<OrderOutcome> {
    if (decision.decision === 'undo') return undo(decision);
    progress.enter('confirmed');
    return CONFIRMED;
  }

  async function undo({ reason, dealtWith }: Undoing): Promise<OrderOutcome> {
    recordsSettled = dealtWith !== undefined;
    // Another run of this order may have had a step that came later than this one.
    const ours = dealtWith?.filter(({ name }) => progress.find(name) !== undefined) ?? [];
    for (const { name, interventions = [] } of ours) progress.update(name, { interventions });
    // Nobody could see it of an order that is undone already.
    if (!local.isMade(saving(cancelled(reason)))) progress.enter('compensating');
    await saga.undoAll();
    const outcome = cancelled(reason);
    if (local.takeMade(saving(outcome)) === undefined) await save(outcome);
    progress.enter('cancelled');
    return outcome;
  }

  function cancelled(reason: CancelReason): OrderOutcome {
    const isResolved = progress
      .steps()
      .some(({ compensationState }) => compensationState === 'resolved');
    return {
      answerVersion: 1,
      status: 'cancelled',
      reason: isResolved ? 'resolved-by-operator' : reason,
    };
  }
}

/**
 * Whether no worker can have had the order before: neither one that was lost with it, nor one that has ended it since
 * the backup that Temporal was restored from.
 */
function isFirstTask(): boolean {
  const { historyLength, startTime } = workflowInfo();
  const ageMs = Date.now() - startTime.getTime();
  return historyLength <= FIRST_TASK_EVENTS && ageMs < RESTORED_AFTER_MS;
}
