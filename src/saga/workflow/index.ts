/** The part of the library that runs in the workflow sandbox. */
export { defineForwardSaga, defineSaga } from '../common/index.ts';
// With `declaration: true`, the compiler must name these in a workflow file's exports.
export type {
  Committed,
  SagaDefinition,
  SagaOutcome,
  SagaStart,
  TypedSaga,
} from '../common/index.ts';
export { afterCommitWorkflow, forwardWorkflow } from './forward.ts';
export { purgeRecords, reconcileSagas } from './maintenance.ts';
export type { Pivoted, Saga, SagaSteps } from './saga-types.ts';
export { openSaga, repairWorkflow, sagaWorkflow } from './workflows.ts';
