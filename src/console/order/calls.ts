/** The calls of an order and of its refunds, as an operator acts on them. */
import { debtOfPayment } from '../../client/instructions.ts';
import type { OrderFacts } from '../../client/instructions.ts';
import { orderPath, refundPath } from '../../client/paths.ts';
import type { Debt } from '../../domain/account/index.ts';
import { formatMoney } from '../../domain/money.ts';
import type { ActionDocument, OrderDocument, RefundDocument, StepDocument } from '../documents.ts';
import { compensationName } from './timeline.ts';

export interface Call {
  /** Such as "Refund of $45.00". */
  readonly name: string;
  /** The path that takes `/retry` and `/resolve`. */
  readonly path: string;
  /** A refund that was made at the provider has only the step's name. */
  readonly step: Pick<StepDocument, 'name'> & Partial<StepDocument>;
  readonly isStuck: boolean;
  readonly lastError?: string | undefined;
  /** What the call is to pay, if it returns money. */
  readonly debt?: Debt | undefined;
  /** Absent for a compensation. */
  readonly refund?: RefundDocument;
}

export interface DebtCall extends Call {
  readonly debt: Debt;
}

export function compensationCall(order: OrderDocument, step: StepDocument): Call {
  const debt = step.name === 'payment' ? debtOfPayment(order) : undefined;
  const name = debt?.state === 'kept' ? 'Return' : compensationName(order, step);
  return {
    name: debt?.left ? `${name} of ${formatMoney(debt.left, order.currency)}` : name,
    path: `${orderPath(order.orderId)}/undo`,
    step,
    isStuck: step.compensationState === 'stuck',
    lastError: step.compensationLastError,
    debt,
  };
}

export function refundCall(refund: RefundDocument, step: Call['step']): Call {
  const { orderId, refundId, amount, currency, debt } = refund;
  const isMoney = step.name === 'refund';
  return {
    name:
      amount === 0
        ? 'Restock of the returned items'
        : `${isMoney ? 'Refund' : 'Restock after the refund'} of ${formatMoney(amount, currency)}`,
    path: refundPath(orderId, refundId),
    step,
    isStuck: step.state === 'stuck',
    lastError: step.lastError,
    debt: isMoney ? debt : undefined,
    refund,
  };
}

export const compensationCalls = (order: OrderDocument): Call[] =>
  order.steps.map((step) => compensationCall(order, step));

export function refundCalls(refund: RefundDocument): Call[] {
  const steps = refund.steps.length > 0 ? refund.steps : [{ name: 'refund' }];
  return steps.map((step) => refundCall(refund, step));
}

export const callsOf = ({ order, refunds }: OrderFacts): Call[] => [
  ...compensationCalls(order),
  ...refunds.flatMap(refundCalls),
];

export const hasDebt = (call: Call): call is DebtCall => call.debt !== undefined;

export const keyOf = ({ path, step }: Call): string => `${path} ${step.name}`;

/** The same call in a later read of its order. */
export const currentOf = (call: Call, facts: OrderFacts): Call | undefined =>
  callsOf(facts).find((one) => keyOf(one) === keyOf(call));

/** A resolve that holds the call counts too. */
export const lastResolveOf = ({ step }: Call): Omit<ActionDocument, 'action'> | undefined =>
  step.hold ?? step.interventions?.findLast(({ action }) => action === 'resolve');

/** The retry that is in flight. One that is rejected, held or stopped has ended. */
export function openRetryOf({ isStuck, step, debt }: Call): ActionDocument | undefined {
  const last = step.interventions?.at(-1);
  const hasEnded = !isStuck || step.retryRejectedAt || step.hold || debt?.stop;
  return last?.action === 'retry' && !hasEnded ? last : undefined;
}
