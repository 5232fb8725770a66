/** A saga's own functions for texts. One that throws must not fail the workflow task, which would block compensations. */
import { stepOf } from '../common/index.js';
import type { SagaDefinition, StepLabels, StepRecord } from '../common/index.js';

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
