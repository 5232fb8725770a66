/** Starts, recovers and controls sagas through a Temporal client. */
export { bindSaga } from './bind.js';
export type { BoundSaga } from './bind.js';
export { EngineUnavailable, isDamaged, isEngineUnavailable } from './engine.js';
export { fingerprint } from './fingerprint.js';
export { grpcErrorOf, isUnknownToTemporal } from './grpc-error.js';
export { decodePayload } from './history.js';
export { REQUEST_KINDS } from './idempotent-start.js';
export type { RequestKind, StartResult } from './idempotent-start.js';
export { digestOf, workflowIdFor } from './key.js';
export type { LegacyWorkflows, SagaOptions } from './options.js';
export { callsToEnd, TemporalTimeout, withinTimeLimit } from './time-limit.js';
