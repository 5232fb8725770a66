/** What needs an operator on an order's page, and what they can do about it. */
import {
  adviceFor,
  compensationAdvice,
  AFTER_RESOLVE,
  overdueAdvice,
} from '../../client/advice.js';
import { ORDER_LIMITS } from '../../domain/limits.js';
import { paymentWarning } from '../../domain/money-statement.js';
import { formatMoney } from '../../domain/money.js';
import { isFinal } from '../../saga/model/index.js';
import type { Intervention } from '../../saga/model/index.js';
import type { OrderDocument, RefundDocument } from '../documents.js';
import { Folded, Time } from '../labels.js';
import { shopOf } from '../shop.js';
import { ConfirmDialog, WhoField } from './confirm-dialog.js';
import type { DialogProps, Field } from './confirm-dialog.js';
import { compensationName } from './timeline.js';

type Action = Intervention['action'];

export interface Stuck {
  /** Such as "Refund of $45.00". */
  readonly name: string;
  readonly isMoney: boolean;
  /** Set for `money-kept`, where no call is left to stop. */
  readonly isKept?: true;
  readonly lastError: string | undefined;
  readonly lastAction: Intervention | undefined;
  /** The path that takes `/retry` and `/resolve`. */
  readonly path: string;
  readonly step: string;
  /** Set if a resolve is stored, after which the step takes no other action. */
  readonly advice: string | undefined;
  /** Why paying by other means could return the money twice. */
  readonly warning?: string | undefined;
}

export function stuckCompensations(
  order: OrderDocument,
  refunds: readonly RefundDocument[] = [],
): Stuck[] {
  const steps = order.steps.filter(({ compensationState }) => compensationState === 'stuck');
  return steps.map((step) => {
    const isMoney = step.name === 'payment';
    const amount = isMoney ? ` of ${formatMoney(order.amount, order.currency)}` : '';
    return {
      name: compensationName(order, step) + amount,
      isMoney,
      lastError: step.compensationLastError,
      lastAction: step.interventions?.at(-1),
      path: `/orders/${order.orderId}/undo`,
      step: step.name,
      advice: compensationAdvice(step, order.steps, order),
      warning: isMoney ? paymentWarning(refunds, order.dispute, order.currency) : undefined,
    };
  });
}

export function stuckRefundSteps(refund: RefundDocument): Stuck[] {
  const { orderId, refundId, amount, currency } = refund;
  const steps = refund.steps.filter(({ state }) => state === 'stuck');
  return steps.map((step) => {
    const isMoney = step.name === 'refund';
    return {
      name:
        amount === 0
          ? 'Restock of the returned items'
          : `${isMoney ? 'Refund' : 'Restock after the refund'} of ${formatMoney(amount, currency)}`,
      isMoney,
      lastError: step.lastError,
      lastAction: step.interventions?.at(-1),
      path: `/orders/${orderId}/refunds/${refundId}`,
      step: step.name,
      advice: adviceFor(step, 'state'),
      warning: isMoney ? refund.warning : undefined,
    };
  });
}

interface StuckNoticeProps {
  readonly stuck: Stuck;
  readonly canOperate: boolean;
  readonly onAction: (action: Action) => void;
}

export function StuckNotice({ stuck, canOperate, onAction }: StuckNoticeProps) {
  const { name, lastError, lastAction, advice, warning } = stuck;
  return (
    <div class="card stuck">
      <h2>{name} needs an operator</h2>
      <p>The {stuck.isMoney ? 'payment' : 'inventory'} service has not confirmed it.</p>
      {warning !== undefined && <p>{warning}</p>}
      {lastAction?.action === 'retry' && (
        <p>
          It is still stuck after the retry of <Time at={lastAction.at} />.
        </p>
      )}
      {lastError !== undefined && <Folded>Last error: {lastError}</Folded>}
      {advice !== undefined ? (
        <p>{advice}</p>
      ) : canOperate ? (
        <div class="buttons">
          <button type="button" class="primary" onClick={() => onAction('retry')}>
            Retry
          </button>
          <button type="button" onClick={() => onAction('resolve')}>
            Resolve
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
      <h2>{subject === 'order' ? 'This order' : 'A refund'} is overdue</h2>
      <p>{overdueAdvice(subject)}</p>
      {open.map(
        ({ temporalUi, amount, currency }) =>
          temporalUi !== null && (
            <p key={temporalUi}>
              <a href={temporalUi} target="_blank" rel="noreferrer">
                Open the workflow of the {subject} of {formatMoney(amount, currency)}
              </a>
            </p>
          ),
      )}
    </div>
  );
}

interface StuckDialogProps extends DialogProps {
  readonly stuck: Stuck;
  readonly action: Action;
}

export function StuckDialog({ stuck, action, token, onClose }: StuckDialogProps) {
  const verb = action === 'retry' ? 'Retry' : 'Resolve';
  const send = async (field: Field): Promise<string> => {
    const body = { step: stuck.step, why: field('why'), who: field('who') };
    const path = `${stuck.path}/${action}`;
    const { warning } = await shopOf(token).request<Pick<Stuck, 'warning'>>(path, {
      method: 'POST',
      body,
    });
    // The API has read the payment again, so it may know more than this page did.
    return `The ${action} was requested.${warning === undefined ? '' : ` ${warning}`}`;
  };
  return (
    <ConfirmDialog title={`${verb}: ${stuck.name}`} confirm={verb} send={send} onClose={onClose}>
      <p>{consequenceOf(stuck, action)}</p>
      {action === 'resolve' && stuck.warning !== undefined && (
        <p>
          <strong>{stuck.warning}</strong>
        </p>
      )}
      <label>
        Reason
        <input
          name="why"
          required
          pattern=".*\S.*"
          maxLength={ORDER_LIMITS.whyLength}
          autocomplete="off"
        />
      </label>
      <WhoField />
    </ConfirmDialog>
  );
}

function consequenceOf({ isMoney, isKept, step }: Stuck, action: Action): string {
  if (isKept)
    return 'This moves no money, and you cannot reverse it. The amount can then no longer be refunded here, so return it by other means.';
  if (action === 'retry') {
    return 'This repeats the call under the same idempotency key, so it cannot take effect twice. Fix the cause first.';
  }
  const counts = step === 'refund' ? ' The amount then counts as refunded.' : '';
  const effect = isMoney ? ` It moves no money.${counts}` : '';
  return `This stops all further attempts, and you cannot reverse it.${effect} ${AFTER_RESOLVE}`;
}
