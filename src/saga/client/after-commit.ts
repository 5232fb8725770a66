/**
 * A saga's `afterCommit` runs as a forward-only saga of its own, in the library's tables. The commit's transaction
 * inserts its row, so the reconciler starts and repairs it like any other.
 */
import { afterCommitId, afterCommitOf, planFor } from '../common/index.js';
import type { SagaDefinition } from '../common/index.js';
import { sagaStore } from '../postgres/store.js';
import type { AfterCommit } from './bound-saga.js';
import { sagaOptionsOf } from './options.js';
import type { SagaOptions } from './options.js';
import { createRuntime } from './runtime.js';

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
