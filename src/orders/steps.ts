import { declaredNameOf, isAddedStep, isShopStep } from '../domain/added-steps.ts';
import { compensationOutcomeOf, paymentStepOf } from '../domain/payment-steps.ts';
import { isWaiting, pendingSteps, withNotes } from '../saga/model/index.ts';
import type { StepRecord } from '../saga/model/index.ts';
import type { SagaRow } from '../saga/postgres/index.ts';
import { orderSaga } from '../workflows/order-saga.ts';

/** What a row says about its steps. */
export type NotedRow = Pick<SagaRow, 'id' | 'status' | 'plan' | 'steps' | 'stepNotes'>;

/** The stored steps. If the row has none yet, the planned steps that this build knows. */
export function stepsOf({ id, plan, steps }: NotedRow): readonly StepRecord[] {
  const known = plan.filter((name) => declaredNameOf(name) in orderSaga.steps);
  return steps ?? pendingSteps(orderSaga, id, known);
}

/** The steps with what workers have noted since. */
export const notedStepsOf = (row: NotedRow): readonly StepRecord[] => withNotes(stepsOf(row), row);

/** What the services have reported. The activities check the types. */
export interface Details {
  readonly paymentId?: string;
  readonly declineCode?: string;
  readonly failureCode?: string;
  readonly firstOrderId?: string;
  readonly skus?: readonly string[];
}

export type ReportedStep = Pick<StepRecord, 'name' | 'state' | 'details'>;

/** Leaves out the added steps, or a gift card's `paymentId` would replace the charge's. */
export const detailsOf = (steps: readonly ReportedStep[]): Details =>
  Object.assign(
    {},
    ...steps.filter(({ name }) => !isAddedStep(name)).map(({ details }) => details),
  ) as Details;

/** What an added step shows as its `details`. Those of the other steps have fields of their own in a document. */
export function shownDetailsOf({ name, state, details = {} }: ReportedStep): StepRecord['details'] {
  if (!isAddedStep(name)) return undefined;
  // A step without a result can have only the details of its wait, which has ended.
  if (isShopStep(name) && state === 'unknown') return undefined;
  if (isShopStep(name)) return (details['details'] ?? undefined) as StepRecord['details'];
  const fields = Object.entries(details).filter(([field]) => field !== 'outcome');
  return fields.length > 0 ? Object.fromEntries(fields) : undefined;
}

/** The name of the step that an order waits for. */
export const waitingStepOf = ({
  status,
  steps,
}: Pick<SagaRow, 'status' | 'steps'>): string | undefined =>
  status === 'processing' ? steps?.find(isWaiting)?.name : undefined;

export const isPaymentPending = (order: Pick<SagaRow, 'status' | 'steps'>): boolean =>
  waitingStepOf(order) === 'payment';

/** Whether the order is decided, or its payment is made. */
export const isPastPayment = (order: SagaRow): boolean =>
  order.decision !== null || paymentStepOf({ steps: notedStepsOf(order) })?.state === 'done';

/** Whether the payment service has said that it has the order's payment, even as a pending one. */
export function isPaymentKnown(order: SagaRow): boolean {
  const step = paymentStepOf({ steps: notedStepsOf(order) });
  if (step === undefined) return false;
  return (
    step.state === 'done' ||
    step.waitingSince !== undefined ||
    compensationOutcomeOf(step) === 'refunded'
  );
}
