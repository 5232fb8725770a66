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
export { bindSaga } from './bind.js';
export type { BoundSaga, RowOptions } from './bind.js';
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
export type { StartResult } from './idempotent-start.js';
export { digestOf, workflowIdFor } from './key.js';
export { purgeOnce, reconcileOnce } from './maintenance.js';
export type { MaintenanceOptions } from './maintenance.js';
export type { SagaView } from './operator.js';
export { REQUEST_KINDS } from './options.js';
export type { HttpResponse, LegacyWorkflows, RequestKind, SagaOptions } from './options.js';
