import { activityInfo } from '@temporalio/activity';
import type { RunContext } from '../common/index.ts';

/** The workflow run that called the current activity. */
export function execution(): { readonly workflowId: string; readonly runId: string } {
  const { workflowExecution } = activityInfo();
  if (workflowExecution === undefined) throw new TypeError('Only workflows call this activity.');
  return workflowExecution;
}

/** That run, as `earlierRunOf` and `isReset` take it. */
export const runOf = ({ firstRunId }: RunContext) => ({ ...execution(), firstRunId });
