import type { SagaDefinition, SagaInstance } from '../common/index.js';
import type { Columns, KeyedRequest } from '../postgres/index.js';
import { isEngineUnavailable } from './engine.js';
import { createIdempotentStart } from './idempotent-start.js';
import type { Operation, StartResult } from './idempotent-start.js';
import { createOperatorActions } from './operator.js';
import type { SagaOptions } from './options.js';
import { createOutcomes } from './outcomes.js';
import { createRecovery } from './recovery.js';
import { workflowOptions } from './workflow-options.js';

// eslint-disable-next-line @typescript-eslint/no-explicit-any -- invariant in Input, so a list of different sagas needs any
export type BoundSaga<Input = any> = ReturnType<typeof bindSaga<Input>>;

/** Connects a saga's definition to Temporal, its store and its responses. The API and the worker both need one. */
export function bindSaga<Input>(definition: SagaDefinition<Input>, options: SagaOptions<Input>) {
  const { client, store, legacy } = options;
  const outcomes = createOutcomes(definition, options);
  const recover = createRecovery(definition, options, outcomes);
  const startOnce = createIdempotentStart(store.records, client, options);
  const operator = createOperatorActions(definition, options);

  return {
    definition,
    options,
    ...outcomes,
    ...operator,
    recover,

    /**
     * Starts the saga of a key at most once, or says what became of it. A request that finds the saga interrupted
     * resumes or repairs it, so a key is never stuck.
     *
     * @param columns values for the saga's row that stay out of the workflow.
     */
    async start(
      request: KeyedRequest,
      inputOf: (id: string) => Input,
      columns?: Columns,
    ): Promise<StartResult> {
      const { tenant, workflowId } = request;
      const plan = (await legacy?.isRequired()) ? null : Object.keys(definition.steps);
      const requested = (id: string) => ({ tenant, id, workflowId, plan, input: inputOf(id) });
      const operation = operationOf(request, requested, columns);
      const result = await startOnce(request, operation);
      if (result.kind !== 'abandoned') return result;
      const row = await store.read(tenant, result.resourceId);
      try {
        const state = row && (await recover(row));
        return state === 'saved' || state === 'ended'
          ? await startOnce(request, operation)
          : result;
      } catch (cause) {
        if (!isEngineUnavailable(cause)) throw cause;
        return { kind: 'engine-unavailable', resourceId: result.resourceId, cause };
      }
    },
  };

  function operationOf(
    request: KeyedRequest,
    requested: (id: string) => SagaInstance<Input>,
    columns: Columns | undefined,
  ): Operation {
    return {
      mintId: () => options.mintId(),
      rows: store.rowWrites(request, requested, columns),
      // A stored saga keeps its input and its plan, whatever this build would choose now.
      workflowOf: async (id, isFirstStart) => {
        const row = isFirstStart ? undefined : await store.read(request.tenant, id);
        if (row?.decision) return undefined;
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
