/** Texts for the Web UI. */
import { stepOf } from '../common/index.ts';
import type { SagaDefinition, SagaStatus, StepLabels, StepRecord } from '../common/index.ts';

/** Calls a saga's own function. One that throws must not fail the workflow task, which would block compensations. */
export function ifShown<T>(show: () => T): T | undefined {
  try {
    return show();
  } catch {
    return undefined;
  }
}

export function labelsOf(
  definition: SagaDefinition,
  name: string,
  input: unknown,
  steps: readonly StepRecord[],
): StepLabels {
  const step = stepOf(definition, name);
  return { ...step.labels, ...ifShown(() => step.labelsFor?.(input, steps)) };
}

export const statusText = (status: SagaStatus): string =>
  status === 'needs_attention' ? 'needs an operator' : status;

/** Enough for a verb, an ordinary SKU and ", if needed". */
const MAX_ACTION_LENGTH = 48;

/**
 * Labels a call in the timeline, as in "Refund $45.00 · …:comp:pay". A label may get only a third of the timeline's
 * width, so it leaves out the saga's ID, with which every key starts. The activity's ID is the whole key.
 */
export function callSummary(action: string, key: string, sagaId: string): string {
  const half = MAX_ACTION_LENGTH / 2;
  const text =
    action.length > MAX_ACTION_LENGTH ? `${action.slice(0, half)}…${action.slice(-half)}` : action;
  return shorten(`${text} · …${key.slice(sagaId.length)}`);
}

/** Temporal allows 400 bytes, including the JSON encoding. */
const MAX_SUMMARY_BYTES = 300;

/** Cuts a summary to the size that Temporal allows. It counts the JSON, in which a control character takes six bytes. */
export function shorten(summary: string): string {
  let text = summary.slice(0, MAX_SUMMARY_BYTES);
  const encoder = new TextEncoder();
  while (encoder.encode(JSON.stringify(text)).length > MAX_SUMMARY_BYTES) text = text.slice(0, -8);
  return text.toWellFormed();
}
