/** What the CLI and the console tell an operator to do. It follows the runbook in docs/operations.md. */
import { isAddedStep } from '../domain/added-steps.js';
import type { Attention } from '../domain/attention.js';
import { rulesOutRefunds } from '../domain/dispute.js';
import { isKnownCharged } from '../domain/money-statement.js';
import type { OrderMoney } from '../domain/money-statement.js';
import { formatMoney } from '../domain/money.js';
import { partialCaptureAdvice } from '../domain/partial-capture.js';
import type { StateField, StepRecord } from '../saga/model/index.js';

const ATTENTION_LABELS: Readonly<Record<string, string>> = {
  'compensation-stuck': 'Compensation stuck',
  'refund-stuck': 'Refund stuck',
  overdue: 'Overdue',
  'money-kept': 'Money kept',
} satisfies Record<Attention, string>;

/** A newer API may send a value that this release does not know. */
export const attentionLabel = (value: string): string => ATTENTION_LABELS[value] ?? value;

export const overdueAdvice = (subject: 'order' | 'refund'): string =>
  `${subject === 'order' ? 'The order' : 'A refund'} is open past all its deadlines. Check that a worker is running, and look for a failing workflow task in the Temporal Web UI. Do not pay by hand: the workflow resumes once the cause is fixed.`;

const WHO_PAYS =
  'Pay only when the step is resolved, and only money that the provider still holds. Never pay money that is pending or disputed: if it comes back, the order shows the debt again, provided that the payment service reports changes.';

export const AFTER_RESOLVE = `Wait until the step is no longer stuck. If it is done, the service has settled it. ${WHO_PAYS} If the outcome is unknown, check the provider first.`;

export const AFTER_STOCK_RESOLVE =
  'Wait until the step is no longer stuck. If it is done, the service has settled it. If it is resolved, settle it by hand, but check the service first if its outcome is unknown, or if the step itself never succeeded.';

export const keptAdvice = (amountKept: number, currency: string): string =>
  `The order is cancelled, but the provider holds ${formatMoney(amountKept, currency)} of the customer's money. Unless someone has returned it by hand, refund it. If that fails too, resolve the payment and return it by other means.`;

export function disputeAdvice(dispute: NonNullable<OrderMoney['dispute']>): string {
  if (dispute.status === 'lost')
    return "The dispute is lost, so the customer's bank has returned the money. Do not return it again.";
  if (rulesOutRefunds(dispute))
    return "The customer's bank has taken the money back. Accept or counter the dispute at the provider. Do not refund or pay by other means while it is open.";
  return /^warning_(?!closed)/.test(dispute.status)
    ? 'The bank has opened an inquiry. Respond at the provider, or refund the payment before it becomes a dispute.'
    : 'The dispute is closed, and the payment can be refunded.';
}

/** What to do about the provider's state of an order's money. */
export const moneyAdvice = ({ amountKept, currency, dispute }: OrderMoney): readonly string[] => [
  ...(amountKept ? [keptAdvice(amountKept, currency)] : []),
  ...(dispute ? [disputeAdvice(dispute)] : []),
];

/** Once a resolve is stored, the API rejects any other action on the step. */
export const hasResolve = ({ interventions = [] }: StepRecord): boolean =>
  interventions.some(({ action }) => action === 'resolve');

/** As `adviceFor`. A payment's compensation also runs if nothing was charged, and then nothing is owed. */
export function compensationAdvice(
  step: StepRecord,
  steps: readonly StepRecord[],
  money: Partial<Omit<OrderMoney, 'steps'>> = {},
): string | undefined {
  const { amountCaptured: amountCharged, currency } = money;
  const needsOperator = ['stuck', 'resolved'].includes(step.compensationState);
  if (step.name === 'payment' && needsOperator && amountCharged && currency)
    return partialCaptureAdvice({ amountCharged, currency }, step.compensationState === 'resolved');
  if (step.name === 'payment' && step.compensationState === 'resolved') {
    if (money.amountKept) return undefined;
    if (money.amountSettled)
      return 'Unless someone already has, return the settled amount by hand.';
    if (money.amountRefunded || money.amountPending || rulesOutRefunds(money.dispute ?? null))
      return 'The provider has returned money, or is about to. Pay by hand only what remains. If someone has already paid, the customer may get it twice.';
  }
  return step.name === 'payment' && step.compensationState === 'resolved' && !isKnownCharged(steps)
    ? 'The payment is not known to have been charged. Check the provider: cancel it if it is pending or only held, and pay by hand only if it was charged and not refunded.'
    : adviceFor(step, 'compensationState');
}

const OWED_AGAIN =
  'The customer did not get this money, and it is owed again. Start a new refund, or resolve this one as paid outside the provider.';

const OWED_UNLESS_PAID =
  'The refund has failed at the provider. Ask the operator of the resolve whether they have paid. If so, resolve it as paid outside once more. If not, the money is owed again.';

/** As `adviceFor`, for a step of a refund. The provider may have a refund that makes a payment by hand a second one. */
export function refundAdvice(
  step: StepRecord,
  { status, warning, providerRefundId, failureCode }: RefundAtProvider,
): string | undefined {
  if (step.name !== 'refund') return adviceFor(step, 'state');
  if (step.state === 'resolved' && status === 'failed') {
    const mayBePaid = step.interventions?.some((one) => 'paidOutside' in one);
    return warning ?? (mayBePaid ? OWED_UNLESS_PAID : OWED_AGAIN);
  }
  const isMade = step.state === 'resolved' && providerRefundId !== undefined && !failureCode;
  return (
    warning ??
    (isMade
      ? `The provider has this refund as ${providerRefundId}. Do not return the money by hand.`
      : adviceFor(step, 'state'))
  );
}

/** Whether the refund waits for an operator because someone has refunded its amount at the provider. */
export const mayBeDuplicate = ({
  warning,
  steps = [],
  providerRefundId,
}: RefundAtProvider): boolean =>
  warning !== undefined &&
  providerRefundId === undefined &&
  steps.some(({ name, state }) => name === 'refund' && state === 'stuck');

export const RETRY_PAYS_BOTH =
  'Someone has refunded the same amount at the provider. With this retry, the customer gets both refunds.';

interface RefundAtProvider {
  readonly steps?: readonly Pick<StepRecord, 'name' | 'state'>[];
  readonly status?: string;
  readonly warning?: string;
  readonly providerRefundId?: string;
  readonly failureCode?: string | null;
}

/** @returns what to do about a call that was resolved or whose result is lost, or undefined for any other call. */
export function adviceFor(step: StepRecord, field: StateField): string | undefined {
  const isMoney = step.name === 'payment' || step.name === 'refund';
  const state = step[field];
  if (state === 'unknown' || (state === 'resolved' && step.outcomeUnknown)) {
    return isMoney
      ? 'The outcome is unknown. Check the provider once calls in flight have ended, and pay by hand only if it has not returned the money.'
      : 'The outcome is unknown. Check the service once calls in flight have ended, and settle it by hand only if no call took effect.';
  }
  // A compensation also runs for a step that may never have been called.
  if (state === 'resolved' && isAddedStep(step.name) && step.state !== 'done')
    return 'The step is not known to have taken effect. Check its service, and reverse it by hand only if it has.';
  const act = isMoney ? 'return the money by hand' : 'settle it by hand';
  if (state === 'resolved') return `Unless someone already has, ${act}.`;
  if (!hasResolve(step)) return undefined;
  if (state === 'done') return `The service succeeded before the resolve. Do not ${act}.`;
  return state === 'stuck'
    ? `A resolve is stored, but a call may be in flight. Do not ${act} while the step is stuck.`
    : undefined;
}
