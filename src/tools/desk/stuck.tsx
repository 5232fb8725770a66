/** Stuck compensations and stuck refunds, and what an operator can do about them. */
import { ORDER_LIMITS } from '../../domain/limits.js';
import { formatMoney } from '../../domain/money.js';
import type { Intervention } from '../../saga/common/index.js';
import { need } from './api.js';
import { ConfirmDialog, WhoField } from './confirm-dialog.js';
import type { DialogProps, Field } from './confirm-dialog.js';
import type { OrderDocument, RefundDocument } from './documents.js';
import { Time } from './labels.js';
import { compensationName } from './timeline.js';

type Action = Intervention['action'];

export interface Stuck {
  /** Such as "Refund of $45.00". */
  readonly name: string;
  readonly isMoney: boolean;
  readonly lastError: string | undefined;
  readonly lastAction: Intervention | undefined;
  /** The path that takes `/retry` and `/resolve`. */
  readonly path: string;
  /** The step to name in the body. A refund needs none. */
  readonly step?: string;
}

export function stuckCompensations(order: OrderDocument): Stuck[] {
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
    };
  });
}

/** @param refund one that needs an operator. */
export function stuckRefund({ orderId, refundId, amount, currency, steps }: RefundDocument): Stuck {
  const step = steps.find(({ state }) => state === 'stuck');
  const isMoney = step?.name !== 'restock';
  return {
    name: `${isMoney ? 'Refund' : 'Restock after the refund'} of ${formatMoney(amount, currency)}`,
    isMoney,
    lastError: step?.lastError,
    lastAction: step?.interventions?.at(-1),
    path: `/orders/${orderId}/refunds/${refundId}`,
  };
}

interface StuckNoticeProps {
  readonly stuck: Stuck;
  readonly isOperator: boolean;
  readonly onAction: (action: Action) => void;
}

export function StuckNotice({ stuck, isOperator, onAction }: StuckNoticeProps) {
  const { name, lastError, lastAction } = stuck;
  return (
    <div class="card stuck">
      <h2>{name} needs an operator</h2>
      {lastError !== undefined && <p>Last error: {lastError}</p>}
      {lastAction?.action === 'retry' && (
        <p>
          It is still stuck after the retry of <Time at={lastAction.at} />.
        </p>
      )}
      {isOperator ? (
        <div class="buttons">
          <button type="button" class="primary" onClick={() => onAction('retry')}>
            Retry
          </button>
          <button type="button" onClick={() => onAction('resolve')}>
            Resolve
          </button>
        </div>
      ) : (
        <p>Enter an operator token to retry or resolve it.</p>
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
    await need(`${stuck.path}/${action}`, { method: 'POST', token, body });
    return `The ${action} was requested.`;
  };
  return (
    <ConfirmDialog title={`${verb}: ${stuck.name}`} confirm={verb} send={send} onClose={onClose}>
      <p>{consequenceOf(stuck, action)}</p>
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

function consequenceOf({ isMoney, step }: Stuck, action: Action): string {
  if (action === 'retry') {
    return 'This repeats the call under the same idempotency key, so it cannot take effect twice. Fix the cause first.';
  }
  const stops = 'This stops all further attempts, and you cannot reverse it.';
  if (!isMoney) return `${stops} You then have to settle it in the other system yourself.`;
  return step === undefined
    ? `${stops} It records that the customer has the money back, and moves no money itself. Check with the payment provider first.`
    : `${stops} It moves no money. Afterwards, check the payment with the provider, and return what is still charged yourself.`;
}
