import { activityInfo } from '@temporalio/activity';
import type { RunContext } from '../common/index.js';

/** The workflow run that called the current activity. */
export function execution(): { readonly workflowId: string; readonly runId: string } {
  const { workflowExecution } = activityInfo();
  if (workflowExecution === undefined) throw new TypeError('Only workflows call this activity.');
  return workflowExecution;
}

export const isReset = ({ firstRunId }: RunContext): boolean => execution().runId !== firstRunId;

/** Whether the run is a repair, or follows a reset. Another run may then have worked on the saga, or still do. */
export const isLaterRun = (context: RunContext): boolean =>
  isReset(context) || execution().workflowId !== context.workflowId;
