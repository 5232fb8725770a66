import { isGrpcServiceError, WorkflowNotFoundError } from '@temporalio/client';
import type { Client } from '@temporalio/client';
import { Worker } from '@temporalio/worker';

/** gRPC's status code NOT_FOUND. */
const NOT_FOUND = 5;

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
 * @param types gets the workflow types that were replayed.
 * @throws Error if the server has no run, because that would prove nothing.
 */
export async function replayFailures(
  client: Client,
  codePath: string,
  types = new Set<string>(),
): Promise<ReplayFailure[]> {
  const orderIds = new Map<string, string | undefined>();
  async function* histories(): AsyncGenerator<{ workflowId: string; history: unknown }> {
    for await (const { workflowId, runId, type, memo } of client.workflow.list()) {
      const handle = client.workflow.getHandle(workflowId, runId);
      const history = await handle.fetchHistory().catch(ignoreDeleted);
      if (history === undefined) continue;
      types.add(type);
      const run = `${workflowId}/${runId}`;
      orderIds.set(run, memo?.['resourceId'] as string | undefined);
      yield { workflowId: run, history };
    }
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
