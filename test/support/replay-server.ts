import { Readable } from 'node:stream';
import { isGrpcServiceError, WorkflowNotFoundError } from '@temporalio/client';
import type { Client, WorkflowExecutionInfo } from '@temporalio/client';
import { Worker } from '@temporalio/worker';

/** gRPC's status code NOT_FOUND. */
const NOT_FOUND = 5;

/** Histories are fetched while earlier ones replay. */
const FETCHES = 8;

export interface ReplayFailure {
  /** `workflowId/runId`. */
  readonly run: string;
  /** A refund's id for a refund. Undefined for a maintenance or webhook workflow. */
  readonly orderId: string | undefined;
  readonly message: string;
}

/**
 * Replays every run on a server, as a worker must when it takes one over.
 *
 * @param codePath the workflow bundle.
 * @param types collects the workflow types that were replayed.
 * @throws Error if the server has no run, because that would prove nothing.
 */
export async function replayFailures(
  client: Client,
  codePath: string,
  types = new Set<string>(),
): Promise<ReplayFailure[]> {
  const orderIds = new Map<string, string | undefined>();
  async function* histories(): AsyncGenerator<{ workflowId: string; history: unknown }> {
    const runs = Readable.from(client.workflow.list()).map(fetchRun, { concurrency: FETCHES });
    for await (const { info, history } of runs as AsyncIterable<
      Awaited<ReturnType<typeof fetchRun>>
    >) {
      if (history === undefined) continue;
      types.add(info.type);
      const run = `${info.workflowId}/${info.runId}`;
      orderIds.set(run, info.memo?.['resourceId'] as string | undefined);
      yield { workflowId: run, history };
    }
  }
  async function fetchRun(info: WorkflowExecutionInfo) {
    const handle = client.workflow.getHandle(info.workflowId, info.runId);
    return { info, history: await handle.fetchHistory().catch(ignoreDeleted) };
  }
  const failures: ReplayFailure[] = [];
  const results = Worker.runReplayHistories({ workflowBundle: { codePath } }, histories());
  for await (const { workflowId: run, error } of results) {
    if (error) failures.push({ run, orderId: orderIds.get(run), message: error.message });
  }
  if (orderIds.size === 0) throw new Error('The server has no workflow to replay.');
  return failures;
}

/** Visibility lags, so it may list a run that was deleted. */
function ignoreDeleted(error: unknown): undefined {
  if (error instanceof WorkflowNotFoundError) return undefined;
  if (isGrpcServiceError(error) && (error.code as number) === NOT_FOUND) return undefined;
  throw error;
}
