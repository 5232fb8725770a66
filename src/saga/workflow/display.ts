/** Texts for the Web UI. */
import { stepOf } from '../common/index.js';
import type { SagaDefinition, StepLabels, StepRecord } from '../common/index.js';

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

/** Temporal allows 400 bytes, including the JSON encoding. */
const MAX_SUMMARY_BYTES = 300;

/** Counts each character as JSON encodes it, where a control character takes six bytes. */
export function shorten(summary: string): string {
  let text = summary.slice(0, MAX_SUMMARY_BYTES);
  const encoder = new TextEncoder();
  while (encoder.encode(JSON.stringify(text)).length > MAX_SUMMARY_BYTES) text = text.slice(0, -8);
  return text.toWellFormed();
}
