/** Starts, recovers and controls sagas through a Temporal client. This is the package's main entry point. */
export { pending } from '../common/index.ts';
export type {
  Limits,
  Pending,
  PivotOutcome,
  SagaDefinition,
  SagaOutcome,
  SagaStatus,
  StepAttempt,
  StepExecution,
  StepRecord,
  TypedSaga,
} from '../common/index.ts';
export { bindWorkflow } from './bind-workflow.ts';
export type { WorkflowOptions } from './workflow-runtime.ts';
export { bindSaga } from './bind.ts';
export type { AnySaga, BoundSaga, BoundWorkflow } from './bound-saga.ts';
export { EngineUnavailable } from './temporal/errors.ts';
export type { RowOptions } from './start/idempotent-start.ts';
export type { AnswerOptions } from './start/respond.ts';
export { reconcileOnce } from './recovery/reconciler.ts';
export type { MaintenanceOptions } from './recovery/reconciler.ts';
export { REQUEST_KINDS } from './start/start-hooks.ts';
export type { RequestKind } from './start/start-hooks.ts';
export type { HttpResponse } from './http-response.ts';
export type { SagaOptions, WaitingSaga, WaitSweep } from './options.ts';
export type { StartProblem } from './start/problems.ts';
export { purgeOnce } from './purge.ts';
export type { Submission, Submitted } from './start/submit.ts';
export { InvalidFilter } from './views.ts';
export type { SagaView } from './views.ts';
export type { ListFilter } from '../postgres/lists.ts';
