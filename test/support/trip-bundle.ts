import { join } from 'node:path';
import { bundleWorkflowCode, DefaultLogger } from '@temporalio/worker';
import type { WorkflowBundle } from '@temporalio/worker';

let bundling: Promise<WorkflowBundle> | undefined;

/** `trip-workflows.ts`, bundled once per test run. */
export function tripBundle(): Promise<WorkflowBundle> {
  const workflowsPath = join(import.meta.dirname, 'trip-workflows.ts');
  return (bundling ??= bundleWorkflowCode({ workflowsPath, logger: new DefaultLogger('WARN') }));
}
