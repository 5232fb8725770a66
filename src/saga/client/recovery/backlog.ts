/** In a burst, thousands of sagas stand still only because they wait for a worker. Checking each would slow all of them. */
import { randomInt } from 'node:crypto';
import { WORKFLOW_NOTE } from '../../common/index.js';
import type { OpenSaga } from '../../postgres/store.js';
import type { StartOptions } from '../options.js';
import { isQueued, listedAsClosed } from '../temporal/queued.js';

/** Fewer sagas are checked one by one. */
const MIN_BACKLOG = 20;

const SAMPLE = 10;

/**
 * If most sagas of a sample wait for a worker, this keeps only the rest of the sample, and those that are cancelled,
 * decided, failing or listed as closed. Visibility lags in a burst, so it means nothing if a saga is not listed at all.
 */
export async function withoutBacklog(
  { client, taskQueue }: Pick<StartOptions<unknown>, 'client' | 'taskQueue'>,
  rows: readonly OpenSaga[],
): Promise<readonly OpenSaga[]> {
  const workflowIds = rows.filter(isGoingForward).map(({ workflowId }) => workflowId);
  if (workflowIds.length < MIN_BACKLOG) return rows;
  const sample = sampleOf(workflowIds);
  try {
    const queued = await Promise.all(sample.map((id) => isQueued(client, id, taskQueue)));
    const others = sample.filter((_, index) => !queued[index]);
    if (others.length >= sample.length / 2) return rows;
    const suspects = new Set([...others, ...(await listedAsClosed(client, workflowIds))]);
    return rows.filter((row) => !isGoingForward(row) || suspects.has(row.workflowId));
  } catch {
    // The check of each saga reports what is wrong.
    return rows;
  }
}

const isGoingForward = ({ status, decision, cancelRequestedAt, stepNotes }: OpenSaga): boolean =>
  status === 'processing' &&
  decision === null &&
  cancelRequestedAt === null &&
  !stepNotes?.[WORKFLOW_NOTE]?.lastError;

/** It differs from round to round, so that a lasting backlog hides no saga for ever. */
function sampleOf(workflowIds: readonly string[]): string[] {
  const stride = Math.ceil(workflowIds.length / SAMPLE);
  const offset = randomInt(stride);
  return workflowIds.filter((_, index) => index % stride === offset);
}
