import {
  ActivityFailure,
  CancellationScope,
  condition,
  defineSignal,
  isCancellation,
  log,
  patched,
  setHandler,
} from '@temporalio/workflow';
import { FAILURES, isUndone, RESOLVE_UNDO, RETRY_UNDO } from './constants.js';
import type {
  Intervention,
  Limits,
  OperatorCommand,
  Order,
  StepName,
  StepRecord,
} from './types.js';
import {
  attemptUndo,
  causeOf,
  failureType,
  isActivityError,
  writeDurably,
  writeOrder,
} from './attempts.js';
import type { LocalAttempts, OrderCall } from './local-attempts.js';
import { undoOf } from './order-steps.js';
import type { OrderStep } from './order-steps.js';
import type { Progress } from './progress.js';

/**
 * Since this patch an order shows that it needs a person only once its history has why. Before, a worker that was lost
 * in between left the next one to hear the person's word too early, and to ignore it.
 */
const ASK_DURABLY = 'ask-durably';

/**
 * Since this patch a failed attempt is written down before the next word is taken. A worker that is asked what the
 * order does may hear of the failure before its next task, while a replay finds both in one: the calls must agree.
 */
const FAILURE_BEFORE_WORD = 'failure-before-word';

/** Tries a stuck undo again at once. */
export const retryUndo = defineSignal<[OperatorCommand]>(RETRY_UNDO);
/** Ends a stuck undo: a person settles it by other means. */
export const resolveUndo = defineSignal<[OperatorCommand]>(RESOLVE_UNDO);

export interface UndoContext {
  readonly order: Order;
  readonly limits: Limits;
  readonly local: LocalAttempts;
  readonly progress: Progress;
  /** Of the order, whichever workflow undoes it. */
  readonly workflowId: string;
  /** Whether the row is told at once what a person has settled. */
  readonly recordsSettled: () => boolean;
}

/** Takes operators' signals, and returns what undoes one step until it is done or settled by a person. */
export function openUndos(context: UndoContext) {
  const { order, limits, local, progress, workflowId, recordsSettled } = context;
  const interventions: (Intervention & { readonly step: StepName })[] = [];
  const take = (action: Intervention['action'], command: OperatorCommand | null = null): void => {
    // Anybody may signal a workflow, and with nothing: an error here would fail its tasks for ever.
    if (command === null) return;
    const { step, who, operator, why } = command;
    // Only a stuck undo needs a person; one that is on its way must not be declared settled.
    if (progress.find(step)?.compensationState !== 'stuck') {
      const { orderId } = order;
      log.warn('ignored an operator: this undo is not stuck', { orderId, step, action, who });
      return;
    }
    const at = new Date().toISOString();
    interventions.push({ step, action, who, ...(operator && { operator }), why, at });
  };
  setHandler(retryUndo, (command) => take('retry', command));
  setHandler(resolveUndo, (command) => take('resolve', command));

  /**
   * Undoes one step. After `attentionAfterSeconds` of failing, or at once where the service refuses for
   * good, it asks for a person and calls `moveOn`; a failure that may pass goes on being retried meanwhile.
   */
  return async function undoStep(step: OrderStep, moveOn: () => void): Promise<void> {
    progress.update(step.name, { compensationState: 'running' });
    try {
      await attempt(step, limits.attentionAfterSeconds * 1_000);
    } catch (error) {
      if (!isActivityError(error)) throw error;
      if (await askForPerson(step, causeOf(error))) return;
      moveOn();
      await retryOrWait(step, failureType(error) === FAILURES.undoRefused);
    }
  };

  async function attempt(step: OrderStep, deadlineMs?: number): Promise<void> {
    const isAsked = Boolean(progress.find(step.name)?.interventions?.length);
    const { before } = await attemptUndo(limits, local, undoOf(step), deadlineMs, isAsked);
    progress.update(step.name, before ?? { compensationState: 'done' });
  }

  /** @returns whether it was undone or settled before: this run follows a reset. */
  async function askForPerson(step: OrderStep, failure: unknown): Promise<boolean> {
    const cause = failure instanceof Error ? failure.message : undefined;
    progress.update(step.name, { compensationState: 'stuck' }, cause);
    progress.enter('needs_attention');
    log.error('an undo needs a person', {
      orderId: order.orderId,
      step: step.name,
      amountAtRiskMinor: order.amountMinor,
      currency: order.currency,
      cause,
    });
    // An older worker tells nothing.
    const known = ((await showAttention(cause)) ?? []).find(({ name }) => name === step.name);
    if (known === undefined || !isUndone(known)) return false;
    progress.update(step.name, known);
    return true;
  }

  async function retryOrWait(step: OrderStep, refused: boolean): Promise<void> {
    const isFailureFirst = patched(FAILURE_BEFORE_WORD);
    let waiting = refused;
    for (;;) {
      const done = await (waiting ? untilAsked(step) : tryUntilAsked(step));
      const hasFailed = isFailureFirst && !waiting && !done;
      if (hasFailed) await recordAttention();
      const intervention = takeIntervention(step);
      if (done || intervention?.action === 'resolve') {
        // What others said meanwhile is kept, though it changes nothing any more.
        while (takeIntervention(step) !== undefined);
        if (done) return;
        progress.update(step.name, { compensationState: 'resolved' });
        // Whoever undoes the order after us must not do it again.
        if (recordsSettled()) await recordAttention();
        return;
      }
      waiting = intervention === undefined;
      if (!hasFailed || !waiting) await recordAttention();
    }
  }

  async function untilAsked(step: OrderStep): Promise<boolean> {
    await condition(() => isAsked(step));
    return false;
  }

  /** Retries until done, refused for good, or an operator asks; a retry then need not wait out the backoff. */
  async function tryUntilAsked(step: OrderStep): Promise<boolean> {
    const scope = new CancellationScope();
    const attempted = { ended: false };
    const attempting = scope
      .run(() => attempt(step))
      .then(
        () => true,
        (error: unknown) => {
          if (error instanceof ActivityFailure || isCancellation(error)) return false;
          throw error;
        },
      )
      .finally(() => {
        attempted.ended = true;
      });
    await condition(() => attempted.ended || isAsked(step));
    // A person's word must not race an attempt: it is cancelled, and waited for.
    if (!attempted.ended) scope.cancel();
    return attempting;
  }

  function isAsked({ name }: OrderStep): boolean {
    return interventions.some(({ step }) => step === name);
  }

  function takeIntervention({ name }: OrderStep): Intervention | undefined {
    const index = interventions.findIndex(({ step }) => step === name);
    if (index < 0) return undefined;
    const [{ step, ...intervention }] = interventions.splice(index, 1) as [
      Intervention & { readonly step: StepName },
    ];
    const earlier = progress.find(step)?.interventions ?? [];
    progress.update(step, { interventions: [...earlier, intervention] });
    return intervention;
  }

  function showAttention(cause = ''): Promise<readonly StepRecord[] | undefined> {
    const call = recording(`show that a person is needed${cause && `: ${cause}`}`);
    return patched(ASK_DURABLY) ? writeDurably(call) : writeOrder(call);
  }

  function recordAttention(): Promise<readonly StepRecord[] | undefined> {
    return writeOrder(recording('show what a person has said'));
  }

  function recording(summary: string): OrderCall<readonly StepRecord[] | undefined> {
    const state = { order, workflowId, steps: progress.steps() };
    return { summary, make: (via) => via.recordAttention(state) };
  }
}
