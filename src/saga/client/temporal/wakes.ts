/** Sends wake signals, but not so many that they fill a history. Each one leads to a call, and adds about 12 events. */
import type { Client } from '@temporalio/client';
import { WAKE_SIGNAL } from '../../common/index.ts';
import { digestOf } from '../start/key.ts';

/** Room for a long saga's own steps and its wakes. Temporal warns of a history from 10,240 events. */
const FREE_EVENTS = 2_000;

/** A little more than a wait's own polls add, so that they do not use up that room. */
const FREE_EVENTS_PER_PERIOD = 6;

/** In a longer history, one wake gets through per period. */
const FIRST_PERIOD_MS = 10_000;

/** Each period is this much longer than the one before, so 14 days have about 400. Polls grow by a twentieth. */
const PERIOD_GROWTH = 1 / 50;

/** The number of the period that a workflow of this age is in. */
export const wakePeriodAt = (ageMs: number): number =>
  Math.floor(Math.log1p((Math.max(0, ageMs) * PERIOD_GROWTH) / FIRST_PERIOD_MS) / PERIOD_GROWTH);

/** Every wake gets through while the history is shorter than this. */
export const freeEventsAt = (ageMs: number): number =>
  FREE_EVENTS + FREE_EVENTS_PER_PERIOD * wakePeriodAt(ageMs);

/**
 * Temporal ignores a signal whose request ID the run has seen, so the limit holds for all processes together.
 *
 * @param step the one that waits. Its first wake always gets through.
 * @throws WorkflowNotFoundError if Temporal does not have the workflow.
 */
export async function sendWake(client: Client, workflowId: string, step: string): Promise<void> {
  const handle = client.workflow.getHandle(workflowId);
  const { historyLength, startTime, status } = await handle.describe();
  if (status.name !== 'RUNNING' && status.name !== 'PAUSED') return;
  const ageMs = Date.now() - startTime.getTime();
  if (historyLength < freeEventsAt(ageMs)) return handle.signal(WAKE_SIGNAL);
  const { namespace, identity } = client.options;
  await client.workflowService.signalWorkflowExecution({
    namespace,
    identity,
    workflowExecution: { workflowId },
    signalName: WAKE_SIGNAL,
    requestId: `wake/${digestOf(step)}/${wakePeriodAt(ageMs)}`,
  });
}
