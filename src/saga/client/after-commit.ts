/**
 * A saga's `afterCommit` runs as a forward-only saga of its own, in the library's tables. The commit's transaction
 * inserts its row, so the reconciler starts and repairs it like any other.
 */
import { afterCommitId, afterCommitOf, planFor } from '../common/index.ts';
import type { Committed, SagaDefinition, SagaRef } from '../common/index.ts';
import { sagaStore } from '../postgres/saga-store.ts';
import { sagaOptionsOf } from './complete-options.ts';
import type { SagaOptions } from './options.ts';
import type { OnCommit } from './outcomes.ts';
import { createRuntime } from './runtime.ts';

export interface AfterCommit<Input> {
  readonly runtime: ReturnType<typeof createRuntime<Committed<Input>>>;
  readonly insert: OnCommit<Input>;
  /** Starts the work of a committed saga now, instead of in the reconciler's next round. */
  readonly start: (saga: SagaRef) => Promise<void>;
}

/** @returns undefined if the saga declares no `afterCommit`. */
export function bindAfterCommit<Input>(
  saga: SagaDefinition<Input>,
  { client, store: own, taskQueue, limits, retentionSeconds, prioritize }: SagaOptions<Input>,
): AfterCommit<Input> | undefined {
  const definition = afterCommitOf(saga);
  if (definition === undefined) return undefined;
  const store = sagaStore(own.pool, definition, undefined, own.afterCommitListener);
  const options = sagaOptionsOf(definition, {
    client,
    store,
    taskQueue,
    limits,
    prioritize,
    ...(retentionSeconds && { retentionSeconds }),
  });
  const runtime = createRuntime(definition, options);
  return {
    runtime,
    insert: async (tx, { tenant, id: sagaId, input: sagaInput }, result) => {
      const id = afterCommitId(sagaId);
      const input = { input: sagaInput, result };
      const plan = planFor(definition, input);
      const record = { tenant, scope: definition.workflow, keyDigest: id, requestHash: id };
      if (plan.length > 0)
        await store.restore({ tenant, id, workflowId: id, input, plan }, record, tx);
    },
    start: async ({ tenant, id }) => {
      const row = await store.read(tenant, afterCommitId(id));
      if (row !== undefined) await runtime.recover(row);
    },
  };
}
