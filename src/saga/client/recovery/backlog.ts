/** In a burst, thousands of sagas stand still only because they wait for a worker. Checking each would slow all of them. */
import { randomInt } from 'node:crypto';
import { WORKFLOW_NOTE } from '../../common/index.ts';
import type { OpenSaga } from '../../postgres/store.ts';
import type { StartOptions } from '../options.ts';
import { listedAsClosed } from '../temporal/closed.ts';
import { lookUp } from '../temporal/runs.ts';
import type { LookUp } from '../temporal/runs.ts';

/** Fewer sagas are checked one by one. */
const MIN_BACKLOG = 20;

const SAMPLE = 10;

/** A saga to check. `run` is known if it was in the sample, so that Temporal is not asked twice. */
export interface Check {
  readonly row: OpenSaga;
  readonly run?: LookUp;
}

/**
 * If most sagas of a sample wait for a worker, this keeps only the rest of the sample, and those that are cancelled,
 * decided, failing or listed as closed. Visibility lags in a burst, so it means nothing if a saga is not listed at all.
 * The sample comes first, while its runs are fresh.
 */
export async function withoutBacklog(
  { client, taskQueue }: Pick<StartOptions<unknown>, 'client' | 'taskQueue'>,
  rows: readonly OpenSaga[],
): Promise<readonly Check[]> {
  const all = rows.map((row) => ({ row }));
  const goingForward = rows.filter(isGoingForward);
  if (goingForward.length < MIN_BACKLOG) return all;
  try {
    const sample = await Promise.all(
      sampleOf(goingForward).map(async (row) => ({
        row,
        run: await lookUp(client, row.workflowId),
      })),
    );
    const rest = all.filter(({ row }) => !sample.some((one) => one.row === row));
    const unqueued = sample.filter(
      ({ run }) => !(run.kind === 'running' && run.taskQueue === taskQueue && run.isQueued),
    );
    if (unqueued.length >= sample.length / 2) return [...sample, ...rest];
    const workflowIds = goingForward.map(({ workflowId }) => workflowId);
    const closed = new Set(await listedAsClosed(client, workflowIds));
    return [
      ...unqueued,
      ...rest.filter(({ row }) => !isGoingForward(row) || closed.has(row.workflowId)),
    ];
  } catch {
    // The check of each saga reports what is wrong.
    return all;
  }
}

const isGoingForward = ({ status, decision, cancelRequestedAt, stepNotes }: OpenSaga): boolean =>
  status === 'processing' &&
  decision === null &&
  cancelRequestedAt === null &&
  !stepNotes?.[WORKFLOW_NOTE]?.lastError;

/** It differs from round to round, so that a lasting backlog hides no saga for ever. */
function sampleOf(rows: readonly OpenSaga[]): OpenSaga[] {
  const stride = Math.ceil(rows.length / SAMPLE);
  const offset = randomInt(stride);
  return rows.filter((_, index) => index % stride === offset);
}
