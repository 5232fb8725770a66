import type { BoundWorkflow } from './bound-saga.ts';
import type { WithDefaults } from './options.ts';
import { createSubmit } from './start/submit.ts';
import { createWorkflowRuntime } from './workflow-runtime.ts';
import type { WorkflowOptions } from './workflow-runtime.ts';

/**
 * Gives a plain workflow with one argument the idempotency layer: one start per key, and a stored response.
 * It needs no worker plugin. Nothing is compensated, and a failed workflow is not started again.
 *
 * @example
 * const reports = bindWorkflow<{ month: string }, string>('buildReport', { client, pool, taskQueue: 'reports' });
 * await app.register(idempotentStart, { tenantOf, workflows: [reports] });
 * app.post('/reports', (request, reply) => reply.startOnce(reports, () => request.body));
 */
export function bindWorkflow<Input, Result = unknown>(
  workflowType: string,
  given: WithDefaults<WorkflowOptions<Input, Result>>,
): BoundWorkflow<Input> {
  const runtime = createWorkflowRuntime<Input, Result>(workflowType, given);
  return { ...runtime, ...createSubmit<Input>(runtime) };
}
