import { WorkflowNotFoundError } from '@temporalio/client';
import {
  isFinal,
  isWaiting,
  OPERATOR_SIGNALS,
  pendingSteps,
  persistentFieldOf,
  repairWorkflowId,
  stepKeys,
  WAKE_SIGNAL,
  withNotes,
} from '../common/index.js';
import type {
  Intervention,
  OperatorCommand,
  SagaDefinition,
  SagaProgress,
  SagaStatus,
} from '../common/index.js';
import type { OpenSaga, SagaRow } from '../postgres/index.js';
import { boundedCall } from './bounded-call.js';
import { callEngine, EngineUnavailable, isEngineUnavailable } from './engine.js';
import type { SagaOptions } from './options.js';

/** The row is the fallback, so an operator does not wait long for a worker. */
const QUERY_TIMEOUT_MS = 500;

/** A saga as its client or an operator sees it. */
export interface SagaView<Input> extends SagaProgress {
  readonly id: string;
  readonly tenant: string;
  readonly workflowId: string;
  readonly input: Input;
  /** Why it is compensated. Null otherwise. */
  readonly reason: string | null;
}

/** Reads and cancels sagas, and sends operator signals to them. */
export function createOperatorActions<Input>(
  definition: SagaDefinition<Input>,
  { client, store }: SagaOptions<Input>,
  recover: (saga: OpenSaga<Input>) => Promise<unknown>,
) {
  return {
    /** @returns undefined for an unknown id, and for another tenant's. */
    async read(tenant: string, id: string): Promise<SagaView<Input> | undefined> {
      const row = await store.read(tenant, id);
      return row && viewOf(row);
    },

    /**
     * Cancels a saga unless it has committed. The request is stored, and the reconciler delivers it after an outage.
     *
     * @returns the status at that time, or undefined for an unknown id. `confirmed` means too late.
     */
    async cancel(tenant: string, id: string): Promise<SagaStatus | undefined> {
      if (definition.isForwardOnly) {
        throw new TypeError(`${definition.workflow} is forward-only, and cannot be cancelled.`);
      }
      // An id may come from a URL, and Postgres rejects text with a NUL.
      if (!id.includes('\0')) await store.requestCancel(tenant, id);
      const row = await store.read(tenant, id);
      if (row === undefined) return undefined;
      await recover(row).catch((error: unknown) => {
        if (!isEngineUnavailable(error)) throw error;
      });
      return row.status;
    },

    /**
     * Makes a waiting step repeat its call now. Call it from a webhook. It does nothing unless the saga waits.
     *
     * @throws EngineUnavailable if the signal did not arrive. The step's next poll makes up for it.
     */
    async wake(tenant: string, id: string): Promise<void> {
      const row = await waitingRow(tenant, id);
      if (row === undefined) return;
      const handle = client.workflow.getHandle(row.compensatedBy ?? row.workflowId);
      await callEngine(client, () => handle.signal(WAKE_SIGNAL)).catch((error: unknown) => {
        if (!(error instanceof WorkflowNotFoundError)) throw error;
      });
    },

    waitingRow,

    /** The sagas of all tenants that wait for an operator, oldest first. */
    needingAttention: async (limit = 100): Promise<readonly SagaView<Input>[]> =>
      (await store.needingAttention(limit)).map(viewOf),

    /**
     * Retries or resolves a stuck compensation, or a stuck step of a forward-only saga.
     *
     * @returns false if it is not stuck.
     * @throws EngineUnavailable if the signal did not arrive. The operator repeats it.
     * @example
     * await trips.signalOperator({ tenant, id }, 'resolve', { step: 'hotel', who: 'ada', why: 'cancelled by phone' });
     */
    async signalOperator(
      { tenant, id }: Pick<SagaRow, 'tenant' | 'id'>,
      action: Intervention['action'],
      command: OperatorCommand,
    ): Promise<boolean> {
      if (!Object.hasOwn(OPERATOR_SIGNALS, action)) {
        throw new TypeError(`The action must be "retry" or "resolve", not "${action}".`);
      }
      const row = await store.read(tenant, id);
      if (row === undefined) return false;
      const workflowIds = await stuckWorkflows(row, command.step);
      if (workflowIds.length === 0) return false;
      const signal = (workflowId: string): Promise<void> =>
        client.workflow.getHandle(workflowId).signal(OPERATOR_SIGNALS[action], command);
      try {
        // A terminated workflow still reports that it is stuck, but takes no signal.
        await Promise.any(workflowIds.map((id) => callEngine(client, () => signal(id))));
        return true;
      } catch (error) {
        const errors = (error as AggregateError).errors as Error[];
        const other = errors.find((one) => !(one instanceof WorkflowNotFoundError));
        if (other !== undefined) throw other;
        if (isFinal(((await store.read(row.tenant, row.id)) ?? row).status)) return false;
        // A repair will get stuck in its turn, and can take the signal then.
        throw new EngineUnavailable(errors[0]);
      }
    },
  };

  /** @returns undefined unless a step waits for an outside event. */
  async function waitingRow(tenant: string, id: string): Promise<OpenSaga<Input> | undefined> {
    const row = await store.read(tenant, id);
    return row?.decision === null && row.steps?.some(isWaiting) ? row : undefined;
  }

  function viewOf(row: SagaRow<Input>): SagaView<Input> {
    const { id, tenant, workflowId, input, status, reason } = row;
    const steps = withNotes(row.steps ?? pendingSteps(definition, id, row.plan ?? []), row);
    return { id, tenant, workflowId, input, status, reason, steps };
  }

  /**
   * Asks the workflows, because the row may come from a backup or predate a reset. If none responds, the row decides.
   * The step is matched by its key: a later saga under the same idempotency key has the same workflow ID.
   */
  async function stuckWorkflows(row: SagaRow<Input>, step: string): Promise<readonly string[]> {
    const { key } = stepKeys(definition, row.id, step);
    const isStuck = (state: Pick<SagaRow, 'status' | 'steps'> | undefined): boolean =>
      state?.status === 'needs_attention' &&
      state.steps?.find((one) => one.key === key)?.[persistentFieldOf(definition)] === 'stuck';
    const known = row.compensatedBy ?? row.workflowId;
    const workflowIds = [...new Set([known, row.workflowId, repairWorkflowId(row.id)])];
    const states = await Promise.all(workflowIds.map(query));
    if (states.every((state) => state === undefined)) return isStuck(row) ? [known] : [];
    return workflowIds.filter((_, index) => isStuck(states[index]));
  }

  function query(workflowId: string): Promise<SagaProgress | undefined> {
    return boundedCall(client.connection, QUERY_TIMEOUT_MS, () =>
      client.workflow.getHandle(workflowId).query<SagaProgress>(definition.progressQuery),
    ).catch(() => undefined);
  }
}
