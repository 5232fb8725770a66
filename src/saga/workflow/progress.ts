import { defineSearchAttributeKey } from '@temporalio/common';
import {
  defineQuery,
  ServerFailure,
  setCurrentDetails,
  setHandler,
  TemporalFailure,
  TimeoutFailure,
  upsertSearchAttributes,
} from '@temporalio/workflow';
import { codeSpan } from '../../util/code-span.ts';
import { reasonOf } from '../../util/reason-of.ts';
import {
  DEADLINE_ERROR,
  detailsOf,
  errorText,
  isOutdatedInput,
  isWaiting,
  OUTDATED_RUN,
  pendingSteps,
  stepOf,
  withoutStaleErrors,
} from '../common/index.ts';
import type {
  SagaDefinition,
  SagaProgress,
  SagaStart,
  SagaStatus,
  StepRecord,
} from '../common/index.ts';
import { ifShown, labelsOf, statusText } from './display.ts';

/** What has led to a change. */
interface Cause {
  readonly error?: unknown;
  /** What an activity returned, or the detail of its rejection. */
  readonly reported?: unknown;
}

export interface Progress {
  readonly steps: () => readonly StepRecord[];
  readonly of: (name: string) => StepRecord;
  /** Changes a step's record, and notes the time of a start or an end. */
  readonly update: (name: string, change: Partial<StepRecord>, cause?: Cause) => void;
  readonly enter: (status: SagaStatus) => void;
}

/**
 * Holds a run's state, and shows it in the query, the search attribute and the Web UI's current details.
 *
 * @throws TypeError if this build cannot run the saga. The task fails until a newer worker takes it, or until
 * recovery replaces the run.
 */
export function trackProgress(definition: SagaDefinition, start: SagaStart): Progress {
  const { inputVersion: version } = Object(start) as { readonly inputVersion?: number };
  if (version === undefined) {
    throw new TypeError(
      `${definition.workflow} is a saga, so it cannot be started as a plain workflow. Start it with bindSaga(…).submit, and terminate this run.`,
    );
  }
  // The run must stay open. If it closed, its repair would cancel a healthy saga.
  if (isOutdatedInput(start)) throw new TypeError(OUTDATED_RUN);
  if (version !== 2) throw new TypeError(`This build has no input version ${String(version)}.`);
  const pending = pendingSteps(definition, start.id, start.plan);
  const records = new Map(pending.map((step) => [step.name, step]));
  const steps = (): readonly StepRecord[] => [...records.values()];
  let status: SagaStatus = 'processing';
  setHandler(defineQuery<SagaProgress>(definition.progressQuery), () => ({
    status,
    steps: steps(),
  }));
  show();
  return { steps, of, update, enter };

  function of(name: string): StepRecord {
    const record = records.get(name);
    if (record === undefined) throw new TypeError(`The step "${name}" is not in the plan.`);
    return record;
  }

  function update(name: string, change: Partial<StepRecord>, cause: Cause = {}): void {
    const before = of(name);
    const details = detailsOf(cause.reported, stepOf(definition, name).details);
    const errorField = change.state === undefined ? 'compensationLastError' : 'lastError';
    records.set(
      name,
      withoutStaleErrors({
        ...before,
        ...timesOf(before, change),
        ...change,
        ...(cause.error !== undefined && { [errorField]: messageOf(cause.error) }),
        ...(details && { details: { ...before.details, ...details } }),
      }),
    );
    show();
  }

  function enter(next: SagaStatus): void {
    const attribute = definition.searchAttributes?.status;
    if (next !== status && attribute !== undefined) {
      upsertSearchAttributes([
        { key: defineSearchAttributeKey(attribute, 'KEYWORD'), value: next },
      ]);
    }
    status = next;
    show();
  }

  function show(): void {
    const all = steps();
    const lines = all.flatMap((step) => {
      const { name, key, state, compensationKey, compensationState } = step;
      const { run, compensate = '' } = labelsOf(definition, name, start.input, all);
      const cause =
        compensationState === 'stuck' ? ` (${codeSpan(step.compensationLastError ?? '')})` : '';
      const compensation = `- ${compensate}: **${compensationState}**${cause}, key \`${compensationKey}\``;
      const forward = `- ${run}: **${isWaiting(step) ? 'waiting' : state}**, key \`${key}\``;
      return compensationState === 'none' ? [forward] : [forward, compensation];
    });
    const description = ifShown(() => definition.describe?.(start.input, all)) ?? '';
    setCurrentDetails(`**${statusText(status)}** · ${description}\n\n${lines.join('\n')}`);
  }
}

function timesOf(before: StepRecord, change: Partial<StepRecord>): Partial<StepRecord> {
  const now = new Date().toISOString();
  const isOpen = (state: string): boolean => state === 'running' || state === 'stuck';
  const { state = before.state, compensationState = before.compensationState } = change;
  return {
    ...(change.state === 'running' && { startedAt: now }),
    ...(isOpen(before.state) && !isOpen(state) && { endedAt: now }),
    ...(change.compensationState === 'running' && { compensationStartedAt: now }),
    ...(isOpen(before.compensationState) &&
      !isOpen(compensationState) && { compensationEndedAt: now }),
  };
}

export function messageOf(error: unknown): string {
  let root = error;
  while (root instanceof TemporalFailure && root.cause !== undefined) root = root.cause;
  const isTimeout = root instanceof TimeoutFailure || root instanceof ServerFailure;
  return isTimeout ? DEADLINE_ERROR : errorText(reasonOf(root));
}
