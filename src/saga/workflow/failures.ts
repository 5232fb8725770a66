import { ActivityFailure, ApplicationFailure } from '@temporalio/workflow';
import type { RejectionDetails, StepDefinition } from '../common/index.js';

/** What the activity itself threw. Undefined after a timeout or a cancel. */
export function applicationFailureOf(error: unknown): ApplicationFailure | undefined {
  // A local activity's failure may come without the wrapper.
  const cause = error instanceof ActivityFailure ? error.cause : error;
  return cause instanceof ApplicationFailure ? cause : undefined;
}

/** The SDK drops `nextRetryDelay` when it decodes a failure, so this reads the raw one. */
export function requestedDelayMs(error: ApplicationFailure | undefined): number {
  const delay = error?.failure?.applicationFailureInfo?.nextRetryDelay;
  return Number(delay?.seconds ?? 0) * 1_000 + (delay?.nanos ?? 0) / 1e6;
}

export interface Rejection extends Partial<RejectionDetails> {
  readonly reason: string;
  /** The activity's own first detail. */
  readonly reported: unknown;
}

/** @returns undefined unless the error is one of the step's declared rejections. */
export function rejectionOf(step: StepDefinition<unknown>, error: unknown): Rejection | undefined {
  const failure = applicationFailureOf(error);
  const reason = step.rejections?.[failure?.type ?? ''];
  const [details, reported] = failure?.details ?? [];
  return reason === undefined ? undefined : { ...(details as RejectionDetails), reason, reported };
}
