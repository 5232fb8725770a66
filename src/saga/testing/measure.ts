/** Runs one trial between two readings of the effects, and judges the difference. */
import { randomUUID } from 'node:crypto';
import type { TestWorkflowEnvironment } from '@temporalio/testing';
import {
  afterCommitId,
  afterCommitOf,
  allowsLocalSteps,
  flagsOf,
  limitsWith,
  partsOf,
  planFor,
} from '../common/index.ts';
import type { Limits, SagaDefinition, SagaStart, StepExecution } from '../common/index.ts';
import { warnOfUnknown } from '../common/unknown-options.ts';
import type { FailurePoint } from './failure-points.ts';
import { judgeStep, judgeWorkflow } from './findings.ts';
import type { Finding } from './findings.ts';
import { runTrial, TIMEOUT_MS } from './run-trial.ts';
import type { TrialResult } from './run-trial.ts';
import { createTrial } from './trial.ts';
import type { Trial } from './trial.ts';
import type { Started } from './worker.ts';

/** The deadlines are short, because a server without time skipping waits for them if an activity keeps failing. */
const LIMITS = { stepDeadlineMs: 20_000, attentionAfterSeconds: 20 };

/** An outage lasts until all other compensations have run, however long they take. */
const OUTAGE_LIMITS = { attentionAfterSeconds: (2 * TIMEOUT_MS) / 1_000 };

/**
 * The time-skipping server never ends a workflow task that cancels a timer which has fired during that task.
 * So a head start's timer is never cancelled, or never fires.
 */
const SHORT_HEAD_STARTS = { headStartsMs: 0, keepsHeadStartTimers: true };
const ENDLESS_HEAD_STARTS = { headStartsMs: 86_400_000 };

interface Rig<Input> {
  readonly saga: SagaDefinition<Input>;
  readonly input: (id: string) => Input | Promise<Input>;
  readonly effects: Readonly<Record<string, (input: Input) => number | Promise<number>>>;
  readonly events:
    Readonly<Partial<Record<string, (input: Input, item: string) => unknown>>> | undefined;
  readonly limits: Partial<Limits> | undefined;
  readonly stepExecution: StepExecution | undefined;
  readonly environment: TestWorkflowEnvironment;
  readonly taskQueue: string;
  readonly started: Map<string, Started>;
}

export interface Measured {
  readonly trial: Trial;
  readonly plan: readonly string[];
  /** The change of each step's measure. */
  readonly changes: ReadonlyMap<string, number>;
  /** The same for the measures of an earlier, confirmed saga. NaN if one can no longer be read. */
  readonly bystanderChanges: ReadonlyMap<string, number>;
  /** Reads a step's measure for this trial's input. */
  readonly readEffect: (step: string) => Promise<number>;
  readonly hasLateEffect: boolean;
  readonly problems: readonly Finding[];
}

const stepNamesOf = ({ steps, afterCommit }: SagaDefinition): string[] =>
  Object.keys({ ...steps, ...afterCommit });

/** A step that is declared without an effect needs no measure. If it has one, the kit tests that declaration. */
const measuredSteps = (saga: SagaDefinition, effects: Record<string, unknown>): string[] =>
  stepNamesOf(saga).filter((name) => !saga.steps[name]?.hasNoEffect || effects[name] !== undefined);

export function requireMeasures(saga: SagaDefinition, effects: Record<string, unknown>): void {
  // Not an error, because the tests of several sagas may share one object.
  warnOfUnknown(`\`effects\` in the test kit of ${saga.workflow}`, effects, stepNamesOf(saga));
  const unmeasured = measuredSteps(saga, effects).find(
    (step) => typeof effects[step] !== 'function',
  );
  if (unmeasured !== undefined) throw new TypeError(`The test kit needs effects.${unmeasured}.`);
}

export async function measure<Input>(
  rig: Rig<Input>,
  point: FailurePoint,
  isInside: boolean,
  bystander?: Measured,
): Promise<Measured> {
  const { saga, environment, stepExecution = 'regular' } = rig;
  const id = randomUUID();
  const isOutage = point.fault === 'outage';
  const input = await (point.input ? (point.input(id) as Input) : rig.input(id));
  const causeEvent = async (step: string, item: string): Promise<boolean> => {
    await rig.events?.[step]?.(input, item);
    return rig.events?.[step] !== undefined;
  };
  const trial = createTrial({ saga, point, isInside, environment, causeEvent });
  const before = await readEffects();
  const readBystanderChanges = await watch(bystander);
  let outcome = await run(saga, id, input);
  const after = afterCommitOf(saga);
  if (after !== undefined && outcome.status === 'confirmed') {
    outcome = await run(after, afterCommitId(id), { input, result: outcome.result });
  }
  const atEnd = await readEffects();
  await trial.settle();
  const last = [...(await readEffects())];
  return {
    trial,
    plan: planFor(saga, input),
    changes: new Map(last.map(([step, value]) => [step, value - (before.get(step) ?? 0)])),
    bystanderChanges: await readBystanderChanges(),
    readEffect,
    hasLateEffect: last.some(([step, value]) => value !== atEnd.get(step)),
    problems: judgeWorkflow(point, outcome, trial),
  };

  function run<Own>(
    definition: SagaDefinition<Own>,
    sagaId: string,
    own: Own,
  ): Promise<TrialResult> {
    const start: SagaStart<Own> = {
      inputVersion: 2,
      tenant: 'test',
      id: sagaId,
      workflowId: `${definition.workflow}-${sagaId}`,
      input: own,
      plan: planFor(definition, own),
      record: { tenant: 'test', scope: 'test', keyDigest: sagaId, requestHash: sagaId },
      limits: limitsWith({ ...LIMITS, ...rig.limits, ...(isOutage && OUTAGE_LIMITS) }),
      ...flagsOf(definition),
      ...(isOutage ? SHORT_HEAD_STARTS : ENDLESS_HEAD_STARTS),
      hasFixedDeadlines: true,
      isFirstStart: true,
      isCancelled: false,
      stepExecution: allowsLocalSteps(definition) ? stepExecution : 'regular',
    };
    rig.started.set(sagaId, { saga: definition, start, trial });
    return runTrial(environment.client, rig.taskQueue, definition, start, trial);
  }

  async function readEffects(): Promise<Map<string, number>> {
    const entries = measuredSteps(saga, rig.effects).map(
      async (step) => [step, await readEffect(step)] as const,
    );
    return new Map(await Promise.all(entries));
  }

  async function readEffect(step: string): Promise<number> {
    const value = await rig.effects[step]?.(input);
    if (value !== undefined && Number.isFinite(value)) return value;
    throw new TypeError(`effects.${step} must return a number, not ${JSON.stringify(value)}.`);
  }
}

/** Reads an earlier trial's measures. @returns a function that reads how they have changed since. */
async function watch(earlier?: Measured): Promise<() => Promise<Map<string, number>>> {
  const read = async (step: string): Promise<number> =>
    (await earlier?.readEffect(step).catch(() => NaN)) ?? NaN;
  const before = new Map<string, number>();
  for (const step of earlier?.changes.keys() ?? []) {
    const value = await read(step);
    // A test may delete the data of earlier trials.
    if (!Number.isNaN(value)) before.set(step, value);
  }
  return async () => {
    const changes = new Map<string, number>();
    for (const [step, value] of before) changes.set(step, (await read(step)) - value);
    return changes;
  };
}

/** A change in multiples of a step's normal effect, without floating-point noise. */
export const inUnits = (change: number, unit: number): number =>
  unit === 0 ? Math.abs(change) : Math.round((change / unit) * 1e6) / 1e6;

/** @param normal the trial in which nothing failed. Its changes are each step's unit. */
export function findingsOf(
  { trial, plan, changes, hasLateEffect, problems }: Measured,
  normal: Measured,
  inside?: 'remote' | 'transaction',
): readonly Finding[] {
  if (problems.length > 0) return problems;
  const { saga, point, calls } = trial;
  // With another input, or without an optional step, the saga may run other steps, or for other amounts.
  const isOtherPath = point.input !== undefined || point.dropsStep === true;
  return [...changes].flatMap(([step, change]) => {
    const unit = normal.changes.get(step) ?? 0;
    const times = inUnits(change, unit);
    const isCalled = calls.some((call) => call.step === step && call.at === 'step');
    let expected = point.ends === 'confirmed' && unit !== 0 ? 1 : 0;
    if (point.ends === 'confirmed' && isOtherPath) {
      const isDropped = point.dropsStep === true && step === point.step;
      const hasOtherItems = plan.filter((name) => partsOf(saga, name).step === step).length > 1;
      if (isDropped ? hasOtherItems && times >= 0 && times < 1 : isCalled) return [];
      expected = 0;
    }
    return judgeStep(point, step, { times, expected }, { saga, calls, hasLateEffect, inside });
  });
}
