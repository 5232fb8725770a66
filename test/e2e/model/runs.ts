import { randomUUID } from 'node:crypto';
import { WorkflowNotFoundError } from '@temporalio/client';
import proto from '@temporalio/proto';
import { isUnknownToTemporal } from '../../../src/saga/client/temporal/errors.ts';
import type { Subject } from './subject.ts';

export type Workflow = 'original' | 'repair';
const WORKFLOWS: readonly Workflow[] = ['original', 'repair'];

const SIGNALS =
  proto.temporal.api.enums.v1.ResetReapplyExcludeType.RESET_REAPPLY_EXCLUDE_TYPE_SIGNAL;

export type Runs = ReturnType<typeof runsOf>;

/** A saga's workflows in Temporal. An action returns false if it finds no workflow to act on. */
export function runsOf({ stack: { temporal }, workflowId, id }: Subject) {
  const { namespace } = temporal.options;
  const ids = { original: workflowId, repair: `repair-${id}` };
  /** The workflow of each run. Visibility lags, so a run is noted before an action replaces it. */
  const seen = new Map<string, string>();

  async function describe(workflow: Workflow) {
    const found = await unlessGone(temporal.workflow.getHandle(ids[workflow]).describe());
    if (found !== undefined) seen.set(found.runId, found.workflowId);
    return found;
  }

  async function open(): Promise<Workflow[]> {
    const found = await Promise.all(WORKFLOWS.map(describe));
    return WORKFLOWS.filter((_, index) => found[index]?.status.name === 'RUNNING');
  }

  async function act(workflow: Workflow, call: (runId: string) => Promise<unknown>) {
    const found = await describe(workflow);
    if (found === undefined) return false;
    return (await unlessGone(call(found.runId).then((result) => result !== false))) ?? false;
  }

  const eventsOf = async (workflowId: string, runId: string) =>
    (await temporal.workflow.getHandle(workflowId, runId).fetchHistory()).events ?? [];

  return {
    open,

    /** What an open run is waiting for, for the message of a failure. */
    async stateOf(workflow: Workflow): Promise<string> {
      const found = await describe(workflow);
      if (found === undefined) return `the ${workflow} is gone`;
      const { pendingWorkflowTask, pendingActivities } = found.raw;
      const failures = (await eventsOf(found.workflowId, found.runId)).flatMap(
        (event) => event.workflowTaskFailedEventAttributes?.failure?.message ?? [],
      );
      const state = { pendingWorkflowTask, pendingActivities, lastTaskFailure: failures.at(-1) };
      return `the ${workflow} is open: ${JSON.stringify(state)}`;
    },

    exists: async (workflow: Workflow) => (await describe(workflow)) !== undefined,

    /** Whether each text is in a payload of some run's history. */
    async haveRecorded(texts: readonly string[]): Promise<boolean> {
      await open();
      const histories = await Promise.all([...seen].map(([runId, id]) => eventsOf(id, runId)));
      const payloads = payloadsIn(histories).join();
      return texts.every((text) => payloads.includes(JSON.stringify(text)));
    },

    signal: (workflow: Workflow, name: string, payload: object) =>
      act(workflow, () => temporal.workflow.getHandle(ids[workflow]).signal(name, payload)),

    terminate: (workflow: Workflow) =>
      act(workflow, (runId) => temporal.workflow.getHandle(ids[workflow], runId).terminate()),

    /** Deletes the newest run. Temporal terminates it now, and removes it a few seconds later. */
    delete: (workflow: Workflow) =>
      act(workflow, (runId) =>
        temporal.workflowService.deleteWorkflowExecution({
          namespace,
          workflowExecution: { workflowId: ids[workflow], runId },
        }),
      ),

    /** @param position among the run's completed workflow tasks: a share from 0 to below 1, or an index. */
    reset: (workflow: Workflow, position: number | { task: number }, reappliesSignals: boolean) =>
      act(workflow, async (runId) => {
        const tasks = (await eventsOf(ids[workflow], runId)).filter(
          (event) => event.workflowTaskCompletedEventAttributes,
        );
        const task =
          tasks[typeof position === 'number' ? Math.floor(position * tasks.length) : position.task];
        if (task === undefined) return false;
        return temporal.workflowService.resetWorkflowExecution({
          namespace,
          workflowExecution: { workflowId: ids[workflow], runId },
          reason: 'model test',
          requestId: randomUUID(),
          workflowTaskFinishEventId: task.eventId ?? null,
          resetReapplyExcludeTypes: reappliesSignals ? [] : [SIGNALS],
        });
      }),
  };
}

async function unlessGone<T>(call: Promise<T>): Promise<T | undefined> {
  try {
    return await call;
  } catch (error) {
    if (error instanceof WorkflowNotFoundError || isUnknownToTemporal(error)) return undefined;
    throw error;
  }
}

function payloadsIn(value: unknown): string[] {
  if (value instanceof Uint8Array) return [Buffer.from(value).toString()];
  return typeof value === 'object' && value !== null
    ? Object.values(value).flatMap(payloadsIn)
    : [];
}
