/** Starts, recovers and controls sagas through a Temporal client. This is the package's main entry point. */
export { pending } from '../common/index.js';
export type {
  Limits,
  Pending,
  SagaDefinition,
  SagaOutcome,
  SagaStatus,
  StepAttempt,
  StepExecution,
  StepRecord,
  TypedSaga,
} from '../common/index.js';
export { bindWorkflow } from './bind-workflow.js';
export type { WorkflowOptions } from './workflow-runtime.js';
export { bindSaga } from './bind.js';
export type { BoundSaga, BoundWorkflow } from './bound-saga.js';
export { EngineUnavailable } from './temporal/errors.js';
export type { RowOptions } from './start/idempotent-start.js';
export type { AnswerOptions } from './start/respond.js';
export { reconcileOnce } from './recovery/reconciler.js';
export type { MaintenanceOptions } from './recovery/reconciler.js';
export { REQUEST_KINDS } from './options.js';
export type { HttpResponse, RequestKind, SagaOptions } from './options.js';
export type { WaitingSaga, WaitSweep } from './options.js';
export type { StartProblem } from './start/problems.js';
export { purgeOnce } from './purge.js';
export type { Submission, Submitted } from './start/submit.js';
export { InvalidFilter } from './views.js';
export type { SagaView } from './views.js';
export type { ListFilter } from '../postgres/lists.js';
