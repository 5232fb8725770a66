/** In a burst, thousands of sagas stand still only because they wait for a worker. Checking each would slow all of them. */
import type { OpenSaga } from '../../postgres/saga-store.js';
import type { StartOptions } from '../options.js';
import { isQueued, listedAsRunning } from '../temporal/queued.js';

/** Fewer sagas are checked one by one. */
const MIN_BACKLOG = 20;

const SAMPLE = 5;

/**
 * If most sagas of a sample wait for a worker, this leaves out those that Temporal lists as running. A saga that was
 * terminated, never started or must be compensated stays. So do all, if Temporal does not respond.
 */
export async function withoutBacklog(
  { client, taskQueue }: Pick<StartOptions<unknown>, 'client' | 'taskQueue'>,
  rows: readonly OpenSaga[],
): Promise<readonly OpenSaga[]> {
  const workflowIds = rows.filter(isGoingForward).map(({ workflowId }) => workflowId);
  if (workflowIds.length < MIN_BACKLOG) return rows;
  const stride = Math.ceil(workflowIds.length / SAMPLE);
  const sample = workflowIds.filter((_, index) => index % stride === 0);
  try {
    const queued = await Promise.all(sample.map((id) => isQueued(client, id, taskQueue)));
    if (queued.filter(Boolean).length <= sample.length / 2) return rows;
    const running = await listedAsRunning(client, workflowIds);
    return rows.filter((row) => !isGoingForward(row) || !running.has(row.workflowId));
  } catch {
    // The check of each saga reports what is wrong.
    return rows;
  }
}

const isGoingForward = ({ status, decision, cancelRequestedAt }: OpenSaga): boolean =>
  status === 'processing' && decision === null && cancelRequestedAt === null;
