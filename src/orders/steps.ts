import { pendingSteps } from '../saga/model/index.js';
import type { StepRecord } from '../saga/model/index.js';
import type { SagaRow } from '../saga/postgres/index.js';
import { orderSaga } from '../workflows/order-saga.js';
import { VERSION_1_PLAN } from './legacy/input.js';

/** The stored steps. If the row has none yet, the planned steps that this build knows. */
export function stepsOf({ id, plan, steps }: SagaRow): readonly StepRecord[] {
  const known = (plan ?? VERSION_1_PLAN).filter((name) => name in orderSaga.steps);
  return steps ?? pendingSteps(orderSaga, id, known);
}

/** What the services have reported. The activities check the types. */
interface Details {
  readonly paymentId?: string;
  readonly declineCode?: string;
  readonly failureCode?: string;
  readonly skus?: readonly string[];
}

export const detailsOf = (steps: readonly Pick<StepRecord, 'details'>[]): Details =>
  Object.assign({}, ...steps.map(({ details }) => details)) as Details;
