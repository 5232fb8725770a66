import { defineSearchAttributeKey } from '@temporalio/common';
import {
  defineQuery,
  setCurrentDetails,
  setHandler,
  upsertSearchAttributes,
} from '@temporalio/workflow';
import { pendingSteps, stepOf } from '../common/index.js';
import type {
  SagaDefinition,
  SagaProgress,
  SagaStart,
  SagaStatus,
  StepRecord,
} from '../common/index.js';

export interface Progress {
  readonly steps: () => readonly StepRecord[];
  readonly of: (name: string) => StepRecord;
  /** @param cause why the compensation is in its new state. */
  readonly update: (name: string, change: Partial<StepRecord>, cause?: string) => void;
  readonly enter: (status: SagaStatus) => void;
}

/**
 * Holds a run's state, and shows it in the query, the search attribute and the Web UI's current details.
 *
 * @throws TypeError if this build cannot run the saga. The task fails until a newer worker takes it.
 */
export function trackProgress(definition: SagaDefinition, start: SagaStart): Progress {
  const version: unknown = start.inputVersion;
  if (version !== 2) throw new TypeError(`This build has no input version ${String(version)}.`);
  const pending = pendingSteps(definition, start.id, start.plan);
  const records = new Map(pending.map((step) => [step.name, step]));
  const causes = new Map<string, string | undefined>();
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

  function update(name: string, change: Partial<StepRecord>, cause?: string): void {
    records.set(name, { ...of(name), ...change });
    if (change.compensationState !== undefined) causes.set(name, cause);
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
    const lines = steps().flatMap(({ name, key, state, compensationKey, compensationState }) => {
      const { run, compensate } = stepOf(definition, name).labels;
      const cause = causes.get(name) === undefined ? '' : ` (${causes.get(name)})`;
      const compensation = `- ${compensate}: **${compensationState}**${cause}, key \`${compensationKey}\``;
      const forward = `- ${run}: **${state}**, key \`${key}\``;
      return compensationState === 'none' ? [forward] : [forward, compensation];
    });
    const description = definition.describe?.(start.input, steps()) ?? '';
    setCurrentDetails(`**${status}** · ${description}\n\n${lines.join('\n')}`);
  }
}
