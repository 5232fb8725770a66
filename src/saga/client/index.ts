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
} from '../common/index.js';
export { bindWorkflow } from './bind-workflow.js';
export type { BoundWorkflow, WorkflowOptions } from './bind-workflow.js';
export { bindSaga, withAfterCommit } from './bind.js';
export type { BoundSaga } from './bind.js';
export { callsToEnd, withinTimeLimit } from './engine.js';
export {
  EngineUnavailable,
  grpcErrorOf,
  isEngineUnavailable,
  isUnknownToTemporal,
  TemporalTimeout,
} from './errors.js';
export { fingerprint } from './fingerprint.js';
export { decodePayload } from './history.js';
export type { RowOptions, StartResult } from './idempotent-start.js';
export { digestOf, workflowIdFor } from './key.js';
export { answerOnce, isRepeated, keyedRequestOf } from './keyed-start.js';
export type { AnswerOptions } from './keyed-start.js';
export { reconcileOnce } from './maintenance.js';
export type { MaintenanceOptions } from './maintenance.js';
export { REQUEST_KINDS } from './options.js';
export type { HttpResponse, LegacyWorkflows, RequestKind, SagaOptions } from './options.js';
export type { WaitingSaga, WaitSweep } from './options.js';
export { ResponseFailed } from './outcomes.js';
export { defaultError, responseOfError } from './problems.js';
export type { HttpError, StartProblem } from './problems.js';
export { purgeOnce } from './purge.js';
export type { SagaRuntime } from './runtime.js';
export type { Submission, Submitted } from './submit.js';
export { InvalidFilter } from './views.js';
export type { SagaView } from './views.js';
export { createWaiting } from './waiting.js';
export type { ListFilter } from '../postgres/index.js';
