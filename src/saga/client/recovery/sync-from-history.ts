/** Brings a saga's row up to date with the histories of all its runs, which a restore of Postgres leaves behind. */
import { WorkflowNotFoundError } from '@temporalio/client';
import type { Client } from '@temporalio/client';
import { findStep, mergeSteps, pendingSteps, repairWorkflowId } from '../../common/index.ts';
import type { SagaDefinition, SagaInstance, StepRecord } from '../../common/index.ts';
import type { Report } from '../../postgres/derived-state.ts';
import type { Changed } from '../../postgres/step-writer.ts';
import type { SagaRow } from '../../postgres/table.ts';
import type { SagaOptions } from '../options.ts';
import { callEngine } from '../temporal/calls.ts';
import { grpcErrorOf } from '../temporal/errors.ts';
import { readRunFacts } from './run-facts.ts';
import type { RunFacts } from './run-facts.ts';

/** A few kB each. It covers the sagas that an outage leaves stuck, which the reconciler checks every minute. */
const MAX_CACHED_RUNS = 5_000;

/** The gRPC code with which the time-skipping test server rejects a list. */
const UNIMPLEMENTED = 12;

type Saga = Omit<SagaInstance, 'input'>;

interface Run {
  readonly workflowId: string;
  readonly runId: string;
  /** The length of its history while it is open. Undefined if that is not known. */
  readonly events: number | 'closed' | undefined;
}

export interface HistoryOptions {
  /** The run that asks. Its attempt is still open, which is no reason for doubt. */
  readonly runId?: string;
  /** Leaves out the saga's own workflow, for a run that is its only one. */
  readonly repairOnly?: boolean;
}

export interface Outdated {
  /** `waiting` of the last run of an earlier input version. */
  readonly waitingInOutdated: RunFacts['waiting'];
}

/** What the histories of all of a saga's runs say together. */
export type HistoryFacts = Required<Pick<Report, 'recalled' | 'actions' | 'inDoubt'>> &
  Pick<RunFacts, 'reason' | 'called' | 'isOutdated'> &
  Outdated;

export type HistorySync = ReturnType<typeof createHistorySync>;

export function createHistorySync<Input>(
  definition: SagaDefinition<Input>,
  { client, store }: SagaOptions<Input>,
) {
  /** The facts of recent runs, by run ID, least recently used first. A history only grows, so its length identifies it. */
  const cache = new Map<string, Pick<Run, 'events'> & { facts: Promise<RunFacts | undefined> }>();
  /** A newer build may have planned steps that this one does not know. */
  const plannedSteps = ({ id, plan }: Pick<Saga, 'id' | 'plan'>): readonly StepRecord[] =>
    pendingSteps(
      definition,
      id,
      plan.filter((name) => findStep(definition, name)),
    );
  return { plannedSteps, readHistories, storeHistoryFacts, syncResolves };

  /** @throws EngineUnavailable, or the codec's error. What cannot be read may be a resolve. */
  async function readHistories(
    saga: Saga,
    { runId, repairOnly }: HistoryOptions = {},
  ): Promise<HistoryFacts> {
    const [own, repairs] = await Promise.all([
      repairOnly ? [] : runsOf(client, saga.workflowId, false),
      runsOf(client, repairWorkflowId(saga.id), true),
    ]);
    const all: RunFacts[] = [];
    for (const run of [...own, ...repairs]) {
      const facts = await factsOf(saga, run);
      if (facts) all.push(run.runId === runId ? { ...facts, inDoubt: [] } : facts);
    }
    return {
      recalled: all.reduce<RunFacts['steps']>((known, { steps }) => mergeSteps(known, steps), []),
      actions: all.flatMap(({ actions }) => actions),
      called: all.flatMap(({ called }) => called),
      // Temporal has forgotten the saga's own workflow, and with it the first calls.
      inDoubt:
        own.length === 0 && !repairOnly
          ? plannedSteps(saga).map(({ name }) => name)
          : all.flatMap(({ inDoubt }) => inDoubt),
      reason: all.find(({ reason }) => reason !== undefined)?.reason,
      isOutdated: all.some(({ isOutdated }) => isOutdated),
      waitingInOutdated: all.findLast(({ isOutdated }) => isOutdated)?.waiting ?? {},
    };
  }

  /** Stores what the histories say, and makes the resolves final that can be. */
  async function storeHistoryFacts(
    saga: Saga,
    options: HistoryOptions = {},
  ): Promise<(Changed & Outdated) | undefined> {
    const facts = await readHistories(saga, options);
    if (options.repairOnly && facts.recalled.length === 0) return undefined;
    return {
      ...(await store.recordFacts(saga, facts)),
      waitingInOutdated: facts.waitingInOutdated,
    };
  }

  /** Makes the resolves of a saga without an open run final. A closed run may have received one that it could not store. */
  async function syncResolves(saga: Saga & Pick<SagaRow, 'status'>): Promise<void> {
    const facts = await readHistories(saga);
    if (saga.status !== 'needs_attention' && facts.actions.length === 0) return;
    await store.recordFacts(saga, facts);
  }

  /** A caller that gives up on a long history leaves the read running, and the next one joins it. */
  function factsOf(saga: Saga, { workflowId, runId, events }: Run): Promise<RunFacts | undefined> {
    const key = `${runId}/${saga.id}`;
    const cached = cache.get(key);
    const facts =
      events !== undefined && cached?.events === events
        ? cached.facts
        : readRunFacts(
            client,
            definition,
            { sagaId: saga.id, workflowId, runId },
            plannedSteps(saga),
          );
    cache.delete(key);
    cache.set(key, { events, facts });
    if (cache.size > MAX_CACHED_RUNS) cache.delete(cache.keys().next().value ?? '');
    facts.catch(() => cache.delete(key));
    return facts;
  }
}

/**
 * Returns a workflow's runs, oldest first, as far as that is known.
 * @param isRestartable whether there may be earlier runs without a reset.
 */
async function runsOf(client: Client, workflowId: string, isRestartable: boolean): Promise<Run[]> {
  const latest = await callEngine(client, () =>
    client.workflow.getHandle(workflowId).describe(),
  ).catch((error: unknown) => {
    if (!(error instanceof WorkflowNotFoundError)) throw error;
  });
  if (latest === undefined) return [];
  // Visibility lags, so the first run and the latest one do not depend on it.
  const firstRunId = latest.raw.workflowExecutionInfo?.firstRunId ?? '';
  const runs = new Map<string, Run['events']>([[firstRunId, 'closed']]);
  if (isRestartable || firstRunId !== latest.runId) {
    const query = `WorkflowId = ${JSON.stringify(workflowId)}`;
    await callEngine(client, async () => {
      try {
        for await (const { runId, closeTime } of client.workflow.list({ query })) {
          // A run that is listed as open may have started since the describe.
          if (!runs.has(runId)) runs.set(runId, closeTime && 'closed');
        }
      } catch (error) {
        if (grpcErrorOf(error)?.code !== UNIMPLEMENTED) throw error;
      }
    });
  }
  runs.delete('');
  runs.delete(latest.runId);
  runs.set(latest.runId, latest.closeTime ? 'closed' : latest.historyLength);
  return [...runs].map(([runId, events]) => ({ workflowId, runId, events }));
}
