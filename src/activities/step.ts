import { setTimeout as sleep } from 'node:timers/promises';
import { activityInfo, cancellationSignal, log } from '@temporalio/activity';
import { ApplicationFailure } from '@temporalio/common';
import { FAILURES } from '../domain/failures.js';
import { isUndone } from '../domain/order.js';
import type { StepName, StepRecord } from '../domain/order.js';
import { alreadyUndone, undoOutcomes } from '../domain/step-table.js';
import { measureAttempt, undos } from '../worker/step-metrics.js';
import type { OrderRow } from '../store/order-rows.js';
import type { OrderStore } from '../store/orders.js';
import { timeLeftMs } from './in-turn.js';
import { callOnce, refusal, unreadable, withAttemptLimits } from './downstream.js';
import type { Answer, Downstream, KeyedCall } from './downstream.js';

/** What a step reports besides that it is done. */
export interface Attempts {
  /** Which attempt of the activity got the answer, from 1. */
  readonly attempts: number;
}

/** What an undo reports besides that nothing is left to undo. */
export interface Undone extends Attempts {
  /** What an earlier run made of it, or a person: the service was not asked again. */
  readonly before?: Pick<StepRecord, 'compensationState' | 'interventions'>;
}

/** The details of a refusal. */
export interface RefusalDetails {
  /** False where calls before it may have had no answer: a service that forgets what it refused may yet take one. */
  readonly isFirstCall: boolean;
}

/** The order that a call is for. */
export interface OrderRef {
  readonly orderId: string;
  /** Absent in what an older worker has asked for. */
  readonly tenant?: string;
  /** The run of the workflow that none came before: any other finds in the order's row what was decided then. */
  readonly firstRunId?: string | undefined;
}

/** 1 s, a hundred times what it takes; and never more than a quarter of the attempt. */
const LOOK_MS = 1_000;

export type OrderRows = Pick<OrderStore, 'read'>;

export interface ForwardCall extends KeyedCall {
  readonly step: StepName;
  readonly order: OrderRef;
  /** Whether a 2xx is the documented answer to this very call. */
  readonly isDone: (answer: Answer) => boolean;
  /** The service's own problem that means no, and the failure it becomes; left out where it never says no. */
  readonly refusal?: { readonly problem: string; readonly failure: string };
}

export interface UndoCall extends KeyedCall {
  readonly step: StepName;
  readonly order: OrderRef;
}

/**
 * Makes one forward call and sorts the answer: done, refused or unknown.
 *
 * What was decided before this run is not asked for anew: a service may have forgotten the key, and where a person has
 * settled the undo none bars it.
 *
 * @throws ApplicationFailure the refusal, or `StepVoided` where the step is barred (both final);
 *   `StepUnknown` (retried); `StepRejected` where the service does not understand us (our bug, final).
 */
export function forward(
  downstream: Downstream,
  rows: OrderRows,
  call: ForwardCall,
): Promise<Attempts> {
  return attempt(call.step, 'forward', async (signal) => {
    const row = knowsAll(call.order) ? undefined : await writtenBefore(rows, call.order);
    if (row?.decision === 'keep') return { attempts: 0 };
    if (row?.decision === 'undo') {
      throw refusal(FAILURES.stepVoided, `${call.path} was not called: the order is undone`);
    }
    return sortForward(call, await callOnce(downstream, call, signal));
  });
}

function sortForward(call: ForwardCall, answer: Answer): Attempts {
  const { status, problem } = answer;
  if (status < 300) {
    if (call.isDone(answer)) return { attempts: activityInfo().attempt };
    throw unreadable(call, answer);
  }
  const isRefusal = (status === 402 || status === 422) && problem === call.refusal?.problem;
  if (isRefusal && call.refusal !== undefined) {
    const isFirstCall = knowsAll(call.order) || call.order.tenant === undefined;
    const details: RefusalDetails = { isFirstCall };
    throw refusal(call.refusal.failure, `${call.path} answered ${status} ${problem}`, details);
  }
  if (status === 409 && problem?.endsWith('-voided')) {
    throw refusal(FAILURES.stepVoided, `${call.path} answered 409 ${problem}`);
  }
  throw rejected(FAILURES.stepRejected, call, answer);
}

/**
 * Makes one undo call, unless it was made before this run or a person has settled it. Undone before is undone: it is
 * said in the log and moves nothing.
 *
 * @throws ApplicationFailure `StepUnknown` (retried), or `UndoRefused` where the service will never do it
 *   (a person must look).
 */
export function undo(
  downstream: Downstream,
  rows: OrderRows,
  call: UndoCall,
  what: string,
): Promise<Undone> {
  return attempt(call.step, 'undo', async (signal) => {
    const row = await writtenBefore(rows, call.order);
    const before = row?.steps?.find(({ name }) => name === call.step);
    if (before !== undefined && isUndone(before)) {
      const { compensationState, interventions } = before;
      log.info(`${what} skipped (${compensationState} before)`, { key: call.key });
      return {
        attempts: 0,
        before: { compensationState, ...(interventions && { interventions }) },
      };
    }
    // A person may have called it off meanwhile: what was not asked of the service yet must not be.
    cancellationSignal().throwIfAborted();
    return sortUndo(call, await callOnce(downstream, call, signal), what);
  });
}

function sortUndo(call: UndoCall, answer: Answer, what: string): Undone {
  if (answer.status >= 300) {
    undos.inc({ step: call.step, outcome: 'refused' });
    throw rejected(FAILURES.undoRefused, call, answer);
  }
  const outcome = answer.document?.['outcome'];
  if (typeof outcome !== 'string' || !undoOutcomes(call.step).includes(outcome)) {
    throw unreadable(call, answer);
  }
  if (outcome === alreadyUndone(call.step)) {
    log.info(`${what} skipped (already compensated)`, { key: call.key });
  }
  undos.inc({ step: call.step, outcome });
  return { attempts: activityInfo().attempt };
}

const attempt = <T>(
  step: StepName,
  direction: 'forward' | 'undo',
  act: (signal: AbortSignal) => Promise<T>,
): Promise<T> => measureAttempt(step, direction, () => withAttemptLimits(direction, act));

/**
 * The order's row, where somebody else may have written to it.
 *
 * The first run of a workflow knows all itself, unless Temporal was restored from a backup: that is worth a look, but
 * no reason to wait for Postgres.
 */
async function writtenBefore(rows: OrderRows, order: OrderRef): Promise<OrderRow | undefined> {
  const { tenant, orderId } = order;
  if (tenant === undefined) return undefined;
  const reading = rows.read(tenant, orderId);
  if (!isFirstRun(order)) return reading;
  const patienceMs = Math.min(LOOK_MS, timeLeftMs() / 4);
  const patience = sleep(patienceMs, undefined, { ref: false });
  return Promise.race([reading.catch(() => undefined), patience]);
}

/** Asked here, not in the workflow: a call that was under way at a reset is made again as it was planned before. */
const isFirstRun = ({ firstRunId }: OrderRef): boolean =>
  activityInfo().workflowExecution?.runId === firstRunId;

/** The first attempts of an order's steps: nobody can have decided about it, and they must be quick. */
const knowsAll = (order: OrderRef): boolean => activityInfo().isLocal && isFirstRun(order);

function rejected(type: string, call: KeyedCall, { status, problem }: Answer): ApplicationFailure {
  const message = `${call.path} answered ${status} ${problem ?? 'without a problem type'}`;
  log.error(message, { key: call.key, failure: type });
  return ApplicationFailure.nonRetryable(message, type);
}
