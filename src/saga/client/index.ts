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
export type { WorkflowOptions } from './bind-workflow.js';
export { bindSaga, withAfterCommit } from './bind.js';
export type { BoundSaga, BoundWorkflow, SagaRuntime } from './bound-saga.js';
export { callsToEnd, withinTimeLimit } from './temporal/calls.js';
export {
  EngineUnavailable,
  grpcErrorOf,
  isEngineUnavailable,
  isUnknownToTemporal,
  TemporalTimeout,
} from './temporal/errors.js';
export { fingerprint } from './start/fingerprint.js';
export { decodePayload } from './temporal/history.js';
export type { RowOptions, StartResult } from './start/idempotent-start.js';
export { digestOf, workflowIdFor } from './start/key.js';
export { isRepeated, keyedRequestOf } from './start/respond.js';
export type { AnswerOptions } from './start/respond.js';
export { reconcileOnce } from './recovery/reconciler.js';
export type { MaintenanceOptions } from './recovery/reconciler.js';
export { REQUEST_KINDS } from './options.js';
export type { HttpResponse, RequestKind, SagaOptions } from './options.js';
export type { WaitingSaga, WaitSweep } from './options.js';
export { ResponseFailed } from './outcomes.js';
export { defaultError, responseOfError } from './start/problems.js';
export type { HttpError, StartProblem } from './start/problems.js';
export { purgeOnce } from './purge.js';
export type { Submission, Submitted } from './start/submit.js';
export { InvalidFilter } from './views.js';
export type { SagaView } from './views.js';
export { createWaiting } from './start/waiting.js';
export type { ListFilter } from '../postgres/lists.js';
