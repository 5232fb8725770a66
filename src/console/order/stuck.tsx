/** What needs an operator on an order's page, and what they can do about it. */
import {
  partialPaymentAdvice,
  overdueAdvice,
  stoppedAdvice,
  whyStuck,
} from '../../client/advice.ts';
import { debtOfPayment, hasResolve } from '../../client/instructions.ts';
import type { OrderFacts } from '../../client/instructions.ts';
import { paymentWarning } from '../../domain/account/index.ts';
import { formatMoney } from '../../domain/money.ts';
import { isFinal } from '../../saga/model/index.ts';
import type { Intervention } from '../../saga/model/index.ts';
import type { OrderDocument, RefundDocument, StepDocument } from '../documents.ts';
import { Folded, Time } from '../labels.tsx';
import { compensationName } from './timeline.ts';

export type Action = Intervention['action'];

export interface Stuck {
  /** What is stuck, such as "Refund of $45.00". */
  readonly name: string;
  readonly isMoney: boolean;
  /** True for `money-kept`, where no call is left to stop. */
  readonly isKept?: true;
  /** True for a refund that has failed. Only a payment outside the provider settles it. */
  readonly hasFailed?: true;
  /** The refunds that were made at the provider, and keep this one from being sent. */
  readonly stoppedBy?: readonly string[] | undefined;
  readonly isHeld?: boolean;
  readonly lastError: string | undefined;
  readonly lastAction: Intervention | undefined;
  readonly retryRejectedAt?: string | undefined;
  /** The path that takes `/retry` and `/resolve`. */
  readonly path: string;
  readonly step: string;
  /** If so, the step takes no other action. */
  readonly hasResolve?: boolean;
  /** Why a retry, or paying by other means, could return the money twice. */
  readonly warning?: string | undefined;
}

export function compensationTitle(step: StepDocument, facts: OrderFacts): string {
  const name = compensationName(facts.order, step);
  const due = step.name === 'payment' ? (debtOfPayment(facts.order)?.left ?? 0) : 0;
  return due > 0 ? `${name} of ${formatMoney(due, facts.order.currency)}` : name;
}

export const refundStepTitle = (
  { amount, currency }: RefundDocument,
  step: StepDocument,
): string =>
  amount === 0
    ? 'Restock of the returned items'
    : `${step.name === 'refund' ? 'Refund' : 'Restock after the refund'} of ${formatMoney(amount, currency)}`;

export function stuckCompensations(
  order: OrderDocument,
  refunds: readonly RefundDocument[] = [],
): Stuck[] {
  const steps = order.steps.filter(({ compensationState }) => compensationState === 'stuck');
  return steps.map((step) => {
    const isMoney = step.name === 'payment';
    const warning = isMoney ? paymentWarning(refunds, order.dispute, order.currency) : undefined;
    return {
      name: compensationTitle(step, { order, refunds }),
      isMoney,
      lastError: step.compensationLastError,
      lastAction: step.interventions?.at(-1),
      retryRejectedAt: step.retryRejectedAt,
      path: `/orders/${order.orderId}/undo`,
      step: step.name,
      hasResolve: hasResolve(step),
      isHeld: step.hold !== undefined,
      warning: partialPaymentAdvice(step, order) ?? warning,
    };
  });
}

export function stuckRefundSteps(
  refund: RefundDocument,
  { dispute }: Partial<OrderDocument> = {},
): Stuck[] {
  const { orderId, refundId, currency } = refund;
  const steps = refund.steps.filter(({ state }) => state === 'stuck');
  return steps.map((step) => {
    const isMoney = step.name === 'refund';
    return {
      name: refundStepTitle(refund, step),
      isMoney,
      stoppedBy: isMoney ? refund.stoppedBy : undefined,
      isHeld: step.hold !== undefined,
      lastError: step.lastError,
      lastAction: step.interventions?.at(-1),
      retryRejectedAt: step.retryRejectedAt,
      path: `/orders/${orderId}/refunds/${refundId}`,
      step: step.name,
      hasResolve: hasResolve(step),
      warning: isMoney ? (refund.warning ?? paymentWarning([], dispute, currency)) : undefined,
    };
  });
}

interface StuckNoticeProps {
  readonly stuck: Stuck;
  readonly canOperate: boolean;
  readonly onAction: (action: Action) => void;
}

export function StuckNotice({ stuck, canOperate, onAction }: StuckNoticeProps) {
  const { name, step, lastError, lastAction, retryRejectedAt, stoppedBy, isHeld, warning } = stuck;
  return (
    <div class="card stuck">
      <h2>{name} needs an operator</h2>
      {isHeld && <p>A resolve holds this call until the provider shows its money.</p>}
      {!isHeld && !stoppedBy && <p>{whyStuck(step, lastError)}</p>}
      {!isHeld && warning !== undefined && <p>{warning}</p>}
      {!isHeld && retryRejectedAt !== undefined && (
        <p>
          The retry failed on <Time at={retryRejectedAt} />.
        </p>
      )}
      {!isHeld && retryRejectedAt === undefined && lastAction?.action === 'retry' && (
        <p>
          A retry was requested on <Time at={lastAction.at} />. If it succeeds, this notice
          disappears.
        </p>
      )}
      {lastError !== undefined && <Folded>Last error: {lastError}</Folded>}
      {canOperate ? (
        <div class="buttons">
          <button
            type="button"
            class={isHeld ? undefined : 'primary'}
            onClick={() => onAction('retry')}
          >
            {isHeld ? 'Lift the hold and retry' : 'Retry'}
          </button>
          <button type="button" onClick={() => onAction('resolve')}>
            {isHeld ? 'Pay outside' : 'Resolve'}
          </button>
        </div>
      ) : (
        <p>This token cannot retry or resolve it. Ask an operator who can make changes.</p>
      )}
    </div>
  );
}

interface OverdueNoticeProps {
  readonly order: OrderDocument;
  readonly refunds: readonly RefundDocument[];
}

export function OverdueNotice({ order, refunds }: OverdueNoticeProps) {
  const subject = isFinal(order.status) ? 'refund' : 'order';
  const open =
    subject === 'order'
      ? [order]
      : refunds.filter(({ status, needsAttention }) => status === 'pending' && !needsAttention);
  return (
    <div class="card stuck">
      <h2>
        {subject === 'order' ? 'This order' : 'A refund'}{' '}
        {order.workflowError ? 'has stopped' : 'is overdue'}
      </h2>
      <p>{order.workflowError ? stoppedAdvice(order) : overdueAdvice(subject)}</p>
      {order.workflowError && (
        <p>
          Error:{' '}
          <code>
            <bdi>{order.workflowError}</bdi>
          </code>
        </p>
      )}
      {open.map(
        ({ temporalUi, amount, currency }) =>
          temporalUi !== null && (
            <p key={temporalUi}>
              <a href={temporalUi} target="_blank" rel="noreferrer">
                {subject === 'order'
                  ? 'Open its workflow'
                  : `Open the workflow of the refund of ${formatMoney(amount, currency)}`}
              </a>
            </p>
          ),
      )}
    </div>
  );
}
