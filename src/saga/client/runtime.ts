import { planFor, repairWorkflowId } from '../common/index.ts';
import type { SagaDefinition, SagaInstance } from '../common/index.ts';
import type { KeyedRequest } from '../postgres/records.ts';
import { createOperatorActions } from './operator.ts';
import type { SagaOptions } from './options.ts';
import { createOutcomes } from './outcomes.ts';
import type { OnCommit } from './outcomes.ts';
import { createRecovery } from './recovery/recovery.ts';
import { createHistorySync } from './recovery/sync-from-history.ts';
import { createRunningSync } from './recovery/sync-running.ts';
import { createRecoveringStart } from './start/idempotent-start.ts';
import type { Operation, RowOptions, StartResult } from './start/idempotent-start.ts';
import { createOutdatedCheck } from './temporal/outdated-check.ts';
import { lookUp } from './temporal/runs.ts';
import { createSignals } from './temporal/signals.ts';
import { workflowOptions } from './temporal/workflow-options.ts';

/** Makes the functions that start, recover and end the sagas of one definition. */
export function createRuntime<Input>(
  definition: SagaDefinition<Input>,
  options: SagaOptions<Input>,
  onCommit?: OnCommit<Input>,
) {
  const { client, store } = options;
  const histories = createHistorySync(definition, options);
  const isOutdated = createOutdatedCheck(options);
  const signals = createSignals(definition, options);
  const running = createRunningSync(definition, options, histories, signals, isOutdated);
  const outcomes = createOutcomes(definition, options, histories, onCommit);
  const recover = createRecovery(definition, options, outcomes, histories, running, isOutdated);
  const startOrRecover = createRecoveringStart(definition.workflow, options, recover);

  return {
    definition,
    options,
    ...outcomes,
    ...createOperatorActions(definition, options, recover, histories, signals),
    recover,
    storeHistoryFacts: histories.storeHistoryFacts,
    readHistories: histories.readHistories,
    plannedSteps: histories.plannedSteps,
    releaseOtherRuns: signals.releaseOtherRuns,
    releaseIfWaiting: running.releaseIfWaiting,

    /** Starts the saga of a key at most once, or says what became of it. `submit` calls it. */
    async start(
      request: KeyedRequest,
      inputOf: (id: string) => Input,
      row: RowOptions = {},
    ): Promise<StartResult> {
      const { tenant, workflowId } = request;
      const requested = (id: string): SagaInstance<Input> => {
        const input = inputOf(id);
        return { tenant, id, workflowId, input, plan: planFor(definition, input) };
      };
      return startOrRecover(request, operationOf(request, requested, row));
    },
  };

  function operationOf(
    request: KeyedRequest,
    requested: (id: string) => SagaInstance<Input>,
    { columns, admit }: RowOptions,
  ): Operation {
    const derivedId = options.deriveId?.(request);
    return {
      mintId: () => derivedId ?? options.mintId(),
      isIdDerived: derivedId !== undefined,
      rows: { ...store.rowWrites(request, requested, columns), admit, keepsKey: options.keepsKeys },
      // A stored saga keeps its input and its plan, whatever this build would choose now.
      workflowOf: async (id, isNew) => {
        const isFirstStart = isNew && derivedId === undefined;
        const row = isFirstStart ? undefined : await store.read(request.tenant, id);
        if (row?.decision) return undefined;
        // Temporal has forgotten the workflow, but its repair goes on.
        if (!isNew && (await lookUp(client, repairWorkflowId(id))).kind !== 'unknown')
          return undefined;
        const isCancelled = Boolean(row?.cancelRequestedAt);
        const flags = { isFirstStart, isCancelled };
        return workflowOptions(definition, options, row ?? requested(id), request, flags);
      },
      saveResult: (run) => outcomes.saveResult(request.workflowId, run),
      followRun: async ({ runId }) =>
        store.rewriteInput(await outcomes.sagaOfRun(request.workflowId, runId)),
      rowsOfRun: async ({ runId }) => {
        const saga = await outcomes.sagaOfRun(request.workflowId, runId);
        return store.rowWrites(request, () => saga, columns);
      },
    };
  }
}
