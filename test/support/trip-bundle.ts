import { fileURLToPath } from 'node:url';
import { bundleWorkflowCode, DefaultLogger } from '@temporalio/worker';
import type { WorkflowBundle } from '@temporalio/worker';

let bundling: Promise<WorkflowBundle> | undefined;

/** `trip-workflows.ts`, bundled once per test run. */
export function tripBundle(): Promise<WorkflowBundle> {
  const workflowsPath = fileURLToPath(new URL('trip-workflows.ts', import.meta.url));
  return (bundling ??= bundleWorkflowCode({ workflowsPath, logger: new DefaultLogger('WARN') }));
}
