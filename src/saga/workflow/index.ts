/** The part of the library that runs in the workflow sandbox. */
export { defineForwardSaga, defineSaga } from '../common/index.js';
export type { SagaOutcome, SagaStart } from '../common/index.js';
export { forwardWorkflow } from './forward.js';
export { purgeRecords, reconcileSagas } from './maintenance.js';
export { openSaga, repairWorkflow } from './saga.js';
export type { Saga } from './saga.js';
