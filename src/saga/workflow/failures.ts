import { ActivityFailure, ApplicationFailure } from '@temporalio/workflow';
import type { RejectionDetails, StepDefinition } from '../common/index.ts';

/** Returns what the activity itself threw, or undefined after a timeout or a cancel. */
export function applicationFailureOf(error: unknown): ApplicationFailure | undefined {
  // A local activity's failure may come without the wrapper.
  const cause = error instanceof ActivityFailure ? error.cause : error;
  return cause instanceof ApplicationFailure ? cause : undefined;
}

/** Returns a failure's `nextRetryDelay`, or 0. It reads the raw failure, because the SDK does not decode that field. */
export function requestedDelayMs(error: ApplicationFailure | undefined): number {
  const delay = error?.failure?.applicationFailureInfo?.nextRetryDelay;
  return Number(delay?.seconds ?? 0) * 1_000 + (delay?.nanos ?? 0) / 1e6;
}

export interface Rejection extends Partial<RejectionDetails> {
  readonly reason: string;
  /** The activity's own first detail. */
  readonly reported: unknown;
}

/** Reads an error as one of the step's declared rejections. @returns undefined if it is none. */
export function rejectionOf(step: StepDefinition<unknown>, error: unknown): Rejection | undefined {
  const failure = applicationFailureOf(error);
  const reason = step.rejections?.[failure?.type ?? ''];
  const [details, reported] = failure?.details ?? [];
  return reason === undefined ? undefined : { ...(details as RejectionDetails), reason, reported };
}
