/**
 * A workflow stores its steps only when it waits, decides or ends. In between, workers note each call in the row, so
 * that a reader needs no query, which Temporal Cloud bills. Notes may be late or lost, so no decision waits for one.
 */
import { DEADLINE_ERROR, storable } from './protocol.ts';
import { ERROR_FIELDS, isFinal, withoutStaleErrors } from './state.ts';
import type { SagaStatus, StepRecord } from './state.ts';

/** The workers' notes, by step name. */
export type StepNotes = Readonly<Record<string, Partial<StepRecord>>>;

/**
 * The name of the note whose `lastError` says why the saga's workflow task keeps failing. Its `startedAt`
 * says since when, and its `state` is `stuck` once that has lasted too long for a deploy.
 */
export const WORKFLOW_NOTE = '#workflow';

/** A note can only move a call forward from these states. */
const NOTED_FROM: Readonly<Record<string, readonly string[]>> = {
  running: ['pending'],
  done: ['pending', 'running', 'stuck'],
};

const isNewer = (noted: string | undefined, stored: string): boolean =>
  NOTED_FROM[noted ?? '']?.includes(stored) === true;

/**
 * Returns a row's steps with the progress and errors that workers have noted since. A noted `done` is a service's
 * response, so a caller may decide from it. A note may be late or lost, so an earlier state does not prove that a call
 * has had no effect.
 */
export function withNotes(
  steps: readonly StepRecord[],
  { status, stepNotes }: { readonly status: SagaStatus; readonly stepNotes: StepNotes | null },
): readonly StepRecord[] {
  return steps.map((step) => {
    const { state, startedAt, endedAt, attempts, details, ...note } = stepNotes?.[step.name] ?? {};
    const { compensationState, compensationStartedAt, compensationEndedAt } = note;
    const isOpen = !isFinal(status);
    const hasRun = isOpen && isNewer(state, step.state);
    const hasCompensated = isOpen && isNewer(compensationState, step.compensationState);
    return withoutStaleErrors({
      ...step,
      ...(hasRun && defined({ state, startedAt: step.startedAt ?? startedAt, endedAt, attempts })),
      ...(hasCompensated &&
        defined({
          compensationState,
          compensationStartedAt: step.compensationStartedAt ?? compensationStartedAt,
          compensationEndedAt,
        })),
      ...((hasRun || hasCompensated) && details && { details: { ...step.details, ...details } }),
      ...defined({
        lastError: clearest(step.lastError, note.lastError),
        compensationLastError: clearest(step.compensationLastError, note.compensationLastError),
      }),
      ...(isOpen && rejectedRetryOf(step, note)),
    });
  });
}

/** A worker notes each rejection of a call that can get stuck. Only one that follows the last retry is news. */
function rejectedRetryOf(step: StepRecord, note: Partial<StepRecord>): Partial<StepRecord> {
  const field = step.compensationState === 'stuck' ? 'compensationState' : 'state';
  const last = step.interventions?.at(-1);
  const { retryRejectedAt, [ERROR_FIELDS[field]]: error } = note;
  const isNews =
    step[field] === 'stuck' &&
    last?.action === 'retry' &&
    Date.parse(retryRejectedAt ?? '') >= Date.parse(last.at);
  return isNews ? defined({ retryRejectedAt, [ERROR_FIELDS[field]]: error }) : {};
}

/** The workflow knows the error that ended a call, and the notes know those that were retried. A deadline error is the least useful. */
const clearest = (final: string | undefined, retried: string | undefined): string | undefined =>
  final === DEADLINE_ERROR ? (retried ?? final) : (final ?? retried);

const defined = (fields: object): Partial<StepRecord> =>
  Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined));

/** Picks a step's `details` from what an activity reported. @returns undefined if none of the fields is there. */
export function detailsOf(
  reported: unknown,
  fields: readonly string[] = [],
): StepRecord['details'] {
  const entries = Object.entries(Object(reported) as object).filter(([name]) =>
    fields.includes(name),
  );
  if (entries.length === 0) return undefined;
  const clean = (_name: string, value: unknown): unknown =>
    typeof value === 'string' ? storable(value) : value;
  return JSON.parse(JSON.stringify(Object.fromEntries(entries), clean)) as StepRecord['details'];
}
