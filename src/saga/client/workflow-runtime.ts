import { WorkflowFailedError } from '@temporalio/client';
import { cancelledOutcome, CONFIRMED } from '../common/index.ts';
import type { RecordRef, SagaInstance } from '../common/index.ts';
import type { KeyedRequest } from '../postgres/records.ts';
import type { OpenSaga } from '../postgres/store.ts';
import { startOptionsOf } from './complete-options.ts';
import { toStored } from './http-response.ts';
import type { HttpResponse } from './http-response.ts';
import type { Ids, StartOptions, WithDefaults } from './options.ts';
import type { Recovered } from './recovery/recovery.ts';
import { createRecoveringStart } from './start/idempotent-start.ts';
import type { StartResult } from './start/idempotent-start.ts';
import { callEngine } from './temporal/calls.ts';
import { inputOf as inputOfRun } from './temporal/history.ts';
import { lookUp, startWorkflow } from './temporal/runs.ts';
import type { Found, WorkflowStart } from './temporal/runs.ts';

export interface WorkflowOptions<Input, Result> extends StartOptions<Input> {
  /** Default: 201 `{id, result}`. */
  response(result: Result, ids: Ids): HttpResponse;
  /**
   * Makes the response for a workflow that failed, timed out, or was cancelled or terminated. Default: 500 `{id,
   * status}`.
   */
  failure(error: WorkflowFailedError, ids: Ids): HttpResponse;
}

const FAILED = 'workflow-failed';

/** Makes the functions that start, recover and end the plain workflows of one type. */
export function createWorkflowRuntime<Input, Result>(
  workflowType: string,
  given: WithDefaults<WorkflowOptions<Input, Result>>,
) {
  const definition = { workflow: workflowType, cancelReason: FAILED, idField: 'id' };
  const options = startOptionsOf<Input>(definition, given);
  const { client, store, taskQueue, limits } = options;
  const startOrRecover = createRecoveringStart(workflowType, options, recover);

  return {
    definition,
    options,
    recover,

    /** Starts the workflow of a key at most once, or says what became of it. `submit` calls it. */
    start(request: KeyedRequest, inputOf: (id: string) => Input): Promise<StartResult> {
      const { tenant, workflowId } = request;
      const instance = (id: string, input = inputOf(id)) => ({
        tenant,
        id,
        workflowId,
        plan: [],
        input,
      });
      return startOrRecover(request, {
        mintId: () => options.mintId(),
        rows: store.rowWrites(request, instance),
        workflowOf: async (id, isNew) => {
          const row = isNew ? undefined : await store.read(tenant, id);
          return row?.decision ? undefined : workflowOf(row ?? instance(id), request);
        },
        saveResult: (run) => save(instance(run.memo.resourceId), run),
        rowsOfRun: async ({ runId }) => {
          const input = (await inputOfRun(client, workflowId, runId)) as Input;
          return store.rowWrites(request, (id) => instance(id, input));
        },
      });
    },

    /** Waits for the workflow to close, and stores its response. */
    async awaitResult(
      { tenant, workflowId }: KeyedRequest,
      id: string,
      signal: AbortSignal,
    ): Promise<void> {
      await client.withAbortSignal(signal, () => failureOf(workflowId));
      const row = await store.read(tenant, id);
      if (row !== undefined) await recover(row);
    },
  };

  function workflowOf({ id, input }: SagaInstance<Input>, record: RecordRef): WorkflowStart {
    const { tenant, scope, keyDigest, requestHash } = record;
    const memo = { tenant, scope, keyDigest, requestHash, resourceId: id };
    return { workflowType, taskQueue, args: [input], memo };
  }

  /** Starts a workflow that never started, or stores the response of a closed one. */
  async function recover(row: OpenSaga<Input>): Promise<Recovered> {
    if (row.hasResponse) return 'ended';
    const found = await lookUp(client, row.workflowId);
    if (found.kind === 'unknown') {
      if (row.record === undefined || row.decision !== null) return 'orphaned';
      await startWorkflow(client, row.workflowId, workflowOf(row, row.record));
      return 'started';
    }
    if (found.memo.resourceId !== row.id) {
      await store.deleteUnused(row.tenant, row.id);
      return 'unused';
    }
    if (found.kind === 'running') return 'running';
    await save(row, found);
    return 'saved';
  }

  async function save(instance: SagaInstance<Input>, run: Found): Promise<void> {
    const { id, workflowId } = instance;
    const error =
      run.kind === 'completed'
        ? undefined
        : await callEngine(client, () => failureOf(workflowId, run.runId));
    const result = (run.kind === 'completed' ? run.result : undefined) as Result;
    const response =
      error === undefined
        ? (given.response?.(result, instance) ?? { status: 201, body: { id, result } })
        : (given.failure?.(error, instance) ?? { status: 500, body: { id, status: 'failed' } });
    await store.saveOutcome(instance, {
      outcome: error === undefined ? CONFIRMED : cancelledOutcome(FAILED),
      steps: [],
      record: run.memo,
      response: toStored(response),
      ttlSeconds: limits.recordTtlSeconds,
    });
  }

  /** Waits for the workflow to close. @returns undefined if it has completed. */
  async function failureOf(
    workflowId: string,
    runId?: string,
  ): Promise<WorkflowFailedError | undefined> {
    try {
      await client.workflow.result(workflowId, runId);
      return undefined;
    } catch (error) {
      if (error instanceof WorkflowFailedError) return error;
      throw error;
    }
  }
}
