/** Says whether another run may have acted on a saga. Activities and recovery both ask here. */

interface Run {
  readonly workflowId: string;
  readonly runId: string;
  readonly firstRunId: string;
}

/** Whether the run follows a reset. It then shares the start of its history with a run that may have gone further. */
export const isReset = ({ runId, firstRunId }: Omit<Run, 'workflowId'>): boolean =>
  runId !== firstRunId;

/**
 * - `known`: the run is a repair, or follows a reset. Another run may have worked on the saga, or still do.
 * - `possible`: the saga may have been started before, by a run that Temporal has lost.
 * - `none`: this run knows of every call.
 *
 * @param saga has the ID of the saga's own workflow. `isFirstStart` is that of the run's input, or of its call.
 */
export function earlierRunOf(
  saga: { readonly workflowId: string; readonly isFirstStart?: boolean },
  run: Run,
): 'none' | 'possible' | 'known' {
  if (isReset(run) || run.workflowId !== saga.workflowId) return 'known';
  return saga.isFirstStart ? 'none' : 'possible';
}
