/** The part of the library that runs in the workflow sandbox. */
export { defineForwardSaga, defineSaga } from '../common/index.js';
// With `declaration: true`, the compiler must name these in a workflow file's exports.
export type {
  Committed,
  SagaDefinition,
  SagaOutcome,
  SagaStart,
  TypedSaga,
} from '../common/index.js';
export { afterCommitWorkflow, forwardWorkflow } from './forward.js';
export { purgeRecords, reconcileSagas } from './maintenance.js';
export type { Saga, SagaSteps } from './saga-types.js';
export { openSaga, repairWorkflow, sagaWorkflow } from './workflows.js';
