/** What the CLI and the console tell an operator to do. It follows the runbook in docs/operations.md. */
import { isAddedStep } from '../domain/added-steps.ts';
import type { Attention } from '../domain/attention.ts';
import { rulesOutRefunds } from '../domain/dispute.ts';
import { reportsOldAttempt } from '../domain/failures.ts';
import { formatMoney } from '../domain/money.ts';
import type { OrderMoney } from '../domain/money-words/money-statement.ts';
import type { ReturnedRefund } from '../domain/payment-view.ts';
import { reportsRejection } from '../domain/rejections.ts';
import type { OrderDocument } from '../orders/documents.ts';
import { shopNameOf } from './order.ts';

const ATTENTION_LABELS: Readonly<Record<string, string>> = {
  'compensation-stuck': 'Compensation stuck',
  'refund-stuck': 'Refund stuck',
  overdue: 'Overdue',
  'money-kept': 'Money kept',
  'refund-returned': 'Refund returned',
  overpaid: 'May be paid twice',
  'refund-owed': 'Refund owed',
  'restock-due': 'Goods to restock',
} satisfies Record<Attention, string>;

/** A newer API may send a value that this release does not know. */
export const attentionLabel = (value: string): string => ATTENTION_LABELS[value] ?? value;

export const overdueAdvice = (subject: 'order' | 'refund'): string =>
  `${subject === 'order' ? 'The order' : 'A refund'} is open past all its deadlines${subject === 'order' ? '' : ', or its workflow keeps failing'}. Check that a worker is running, and look for a failing workflow task in the Temporal Web UI. Do not pay by hand: the workflow resumes once the cause is fixed.`;

const STOPPED_ADVICE =
  'The order has stopped, because its workflow keeps failing. A developer must deploy a fix or the previous build, and the order then resumes. Do not pay by hand.';

/** The error of a build that is older than its order. The order's repair would stop with the same one. */
const BUILD_IS_TOO_OLD = /This build .*has no (?:step|input version)/;

/**
 * What to do about an order with a `workflowError`. A cancel replaces its workflow with a repair. An order that is
 * compensating or has a cancel request gets that repair anyway, so a cancel would change nothing.
 */
export function stoppedAdvice({
  status,
  cancelRequest,
  workflowError = '',
}: Pick<OrderDocument, 'status' | 'cancelRequest' | 'workflowError'>): string {
  return status === 'processing' && cancelRequest === null && !BUILD_IS_TOO_OLD.test(workflowError)
    ? `${STOPPED_ADVICE} If the customer cannot wait, cancel the order. That refunds any charge.`
    : STOPPED_ADVICE;
}

/** What a resolve does. `instructions.ts` says what follows. */
export const BEFORE_RESOLVE =
  'This stops all further attempts. It moves no money or stock: afterwards you are told what to do. Money that goes through the provider counts once the provider shows it. You cannot reverse any other resolve.';

/** Why a call is stuck. */
export function whyStuck(step: string, lastError: string | undefined): string {
  if (lastError !== undefined && reportsOldAttempt(lastError)) return lastError;
  const service = isAddedStep(step)
    ? `The service of ${shopNameOf(step)}`
    : `The ${step === 'payment' || step === 'refund' ? 'payment' : 'inventory'} service`;
  return reportsRejection(lastError)
    ? `${service} has rejected it. It is not tried again until you retry it.`
    : `${service} has not confirmed it.`;
}

/** What `duplicate-order` means. A shop's own payment service may not name the first order. */
export const duplicateAdvice = (firstOrderId = 'another order'): string =>
  `Its key had already placed ${firstOrderId}, which a restore has lost. That order may be paid, and nothing was charged again. Check its payment at the provider before the customer orders again.`;

export function disputeAdvice(
  dispute: NonNullable<OrderMoney['dispute']>,
  currency: string,
): string {
  const amount = formatMoney(dispute.amount, currency);
  if (dispute.status === 'lost')
    return `The dispute is lost, so the customer's bank has returned ${amount}. Do not return that amount again.`;
  if (rulesOutRefunds(dispute))
    return `The customer's bank has taken back ${amount}. Accept or counter the dispute at the provider. Do not return that amount again while it is open.`;
  return /^warning_(?!closed)/.test(dispute.status)
    ? 'The bank has opened an inquiry. Respond at the provider, or refund the payment before it becomes a dispute.'
    : 'The dispute is closed, and the payment can be refunded.';
}

export const returnedAdvice = (
  { providerRefundId, amount, reason }: ReturnedRefund,
  currency: string,
): string =>
  `The refund ${providerRefundId} of ${formatMoney(amount, currency)} has come back from the customer's bank (${reason}). Open it at the provider, which may need new bank details from the customer. Do not pay it by other means unless it fails.`;

/** What to do about the provider's state of an order's money. */
export const moneyAdvice = ({
  currency,
  dispute,
  returnedRefunds = [],
}: OrderMoney): readonly string[] => [
  ...(dispute ? [disputeAdvice(dispute, currency)] : []),
  ...returnedRefunds.map((one) => returnedAdvice(one, currency)),
];
