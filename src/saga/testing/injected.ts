/** The failures that the kit throws in place of a result. */
import { ApplicationFailure } from '@temporalio/common';
import { SAGA_FAILURES } from '../common/index.ts';

const INJECTED = { message: 'Injected by the test kit', category: 'BENIGN' } as const;

/** Makes a failure that is by default retried at once, also on a server that does not skip time. */
export const retryable = (nextRetryDelay = 1): ApplicationFailure =>
  ApplicationFailure.create({ ...INJECTED, type: SAGA_FAILURES.stepUnknown, nextRetryDelay });

/** To the workflow, a final `StepUnknown` is the same as retries that ran into the deadline. */
export const final = (type: string, ...details: unknown[]): ApplicationFailure =>
  ApplicationFailure.create({ ...INJECTED, type, details, nonRetryable: true });
