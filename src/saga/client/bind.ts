import { planFor, repairWorkflowId, STEP_EXECUTIONS } from '../common/index.js';
import type { SagaDefinition, SagaInstance } from '../common/index.js';
import type { Admit, Columns, KeyedRequest } from '../postgres/index.js';
import { lookUp } from './engine.js';
import { createStart } from './idempotent-start.js';
import type { Operation, StartResult } from './idempotent-start.js';
import { createOperatorActions } from './operator.js';
import { defaultResponse, startOptionsOf } from './options.js';
import type { SagaOptions, WithDefaults } from './options.js';
import { createOutcomes } from './outcomes.js';
import { createRecall } from './recall.js';
import { createRecovery } from './recovery.js';
import { createSignals } from './signals.js';
import { workflowOptions } from './workflow-options.js';

export interface RowOptions {
  /** Values for the saga's row that stay out of the workflow. */
  readonly columns?: Columns;
  /** Enforces a rule across sagas, such as a cap on a sum. A repeated request does not run it. */
  readonly admit?: Admit;
}

// eslint-disable-next-line @typescript-eslint/no-explicit-any -- invariant in Input, so a list of different sagas needs any
export type BoundSaga<Input = any> = ReturnType<typeof bindSaga<Input>>;

/**
 * Connects a saga's definition to Temporal, Postgres and its HTTP responses. The API and the worker both need one.
 *
 * @example
 * const trips = bindSaga(tripSaga, { client, pool, taskQueue: 'trips' });
 * const trip = await trips.read(tenant, id);
 */
export function bindSaga<Input>(
  definition: SagaDefinition<Input>,
  given: WithDefaults<SagaOptions<NoInfer<Input>>>,
) {
  const options: SagaOptions<Input> = {
    response: defaultResponse,
    ...startOptionsOf<Input>(definition, given),
  };
  const { client, store, legacy, stepExecution = 'regular' } = options;
  if (!STEP_EXECUTIONS.includes(stepExecution)) {
    throw new TypeError(`stepExecution must be "regular" or "local", not "${stepExecution}".`);
  }
  const histories = createRecall(definition, options);
  const signals = createSignals(definition, options);
  const outcomes = createOutcomes(definition, options, histories);
  const recover = createRecovery(definition, options, outcomes, histories, signals);
  const startOrRecover = createStart(options, recover);

  return {
    definition,
    options,
    ...outcomes,
    ...createOperatorActions(definition, options, recover, histories, signals),
    recover,
    recall: histories.recall,
    plannedSteps: histories.plannedSteps,
    releaseOtherRuns: signals.releaseOtherRuns,
    releaseIfWaiting: signals.releaseIfWaiting,

    /** Starts the saga of a key at most once, or says what became of it. `reply.startOnce` calls it. */
    async start(
      request: KeyedRequest,
      inputOf: (id: string) => Input,
      row: RowOptions = {},
    ): Promise<StartResult> {
      const { tenant, workflowId } = request;
      const isLegacy = await legacy?.isRequired();
      const requested = (id: string): SagaInstance<Input> => {
        const input = inputOf(id);
        return {
          tenant,
          id,
          workflowId,
          input,
          plan: isLegacy ? null : planFor(definition, input),
        };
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
      rows: { ...store.rowWrites(request, requested, columns), admit },
      // A stored saga keeps its input and its plan, whatever this build would choose now.
      workflowOf: async (id, isNew) => {
        const isFirstStart = isNew && derivedId === undefined;
        const row = isFirstStart ? undefined : await store.read(request.tenant, id);
        if (row?.decision) return undefined;
        // Temporal has forgotten the workflow, but its repair goes on.
        if (!isNew && (await lookUp(client, repairWorkflowId(id))).kind !== 'unknown')
          return undefined;
        const flags = { isFirstStart, isCancelled: Boolean(row?.cancelRequestedAt) };
        return workflowOptions(definition, options, row ?? requested(id), request, flags);
      },
      saveResult: (run) => outcomes.saveResult(request.workflowId, run),
      rowsOfRun: async ({ runId }) => {
        const saga = await outcomes.sagaOfRun(request.workflowId, runId);
        return store.rowWrites(request, () => saga, columns);
      },
    };
  }
}
