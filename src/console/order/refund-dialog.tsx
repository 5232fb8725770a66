import { useState } from 'preact/hooks';
import { problemText } from '../../client/errors.js';
import { OrderSagaError } from '../../client/index.js';
import { areSameUnits } from '../../domain/items.js';
import { ORDER_LIMITS } from '../../domain/limits.js';
import { formatMoney } from '../../domain/money.js';
import { toMajorUnits, toMinorUnits } from '../amount.js';
import type { OrderDocument } from '../documents.js';
import { useSessionState } from '../session-state.js';
import { newKey, shopOf } from '../shop.js';
import { ConfirmDialog, WhoField } from './confirm-dialog.js';
import type { DialogProps, Field } from './confirm-dialog.js';
import { itemCount, ReturnedItems } from './returned-items.js';

/** A refund that takes longer is followed on the order's page. */
const WAIT_SECONDS = 3;

/** The API returns these before it reads the key, so they say nothing about an earlier attempt. */
const NOT_ADMITTED: readonly number[] = [401, 403, 404, 408, 429];

interface RefundRequest {
  readonly key: string;
  readonly body: {
    readonly amount: number;
    readonly reason: string | undefined;
    readonly restock: boolean;
    /** Left out for all units, which also works without the capability `returns`. */
    readonly items: OrderDocument['items'] | undefined;
    readonly who: string | undefined;
  };
}

interface RefundDialogProps extends DialogProps {
  readonly order: OrderDocument;
  /** What is charged and not reserved by a pending refund, in minor units. */
  readonly refundable: number;
}

/**
 * The dialog has one idempotency key. A request without a definite response is kept, also over a reload, and the
 * dialog then offers only that request again.
 */
export function RefundDialog({ order, refundable: current, token, onClose }: RefundDialogProps) {
  const { orderId, currency, returnable } = order;
  const [unsettled, keep] = useSessionState<RefundRequest | null>(
    `order-desk-refund-${orderId}`,
    null,
  );
  // The values of the moment when the dialog opened. The API checks the amount against the current ones.
  const [{ key, body: first, refundable }] = useState({
    key: newKey(),
    ...unsettled,
    refundable: current,
  });
  const [text, setText] = useState(toMajorUnits(first?.amount ?? refundable, currency));
  const [isUnknown, setUnknown] = useState(unsettled !== null);
  const [hasFailed, setFailed] = useState(false);
  const hasAmount = (first?.amount ?? 0) + refundable > 0;
  const [restock, setRestock] = useState(first?.restock ?? !hasAmount);
  const [chosen, setChosen] = useState(first?.items ?? returnable);
  const amount = amountIfValid(text, currency);
  const subject = amount === 0 && restock ? 'return' : 'refund';
  const money = (minor: number): string => formatMoney(minor, currency);

  function requestOf(field: Field): RefundRequest {
    const amount = toMinorUnits(text, currency);
    if (amount === 0 && !restock) {
      const other = returnable.length > 0 ? ' To return items without money, restock them.' : '';
      throw new Error(`Amount must be above zero.${other}`);
    }
    if (amount > refundable) throw new Error(`Amount must be at most ${money(refundable)}.`);
    if (restock && chosen.length === 0) throw new Error('Enter at least one unit to restock.');
    const items = restock && !areSameUnits(chosen, returnable) ? chosen : undefined;
    return { key, body: { amount, reason: field('reason'), restock, items, who: field('who') } };
  }

  async function send(field: Field): Promise<string> {
    const request = unsettled ?? requestOf(field);
    keep(request);
    const options = { idempotencyKey: key, waitSeconds: WAIT_SECONDS };
    const result = await shopOf(token).orders.refund(orderId, request.body, options).catch(explain);
    keep(null);
    if (result?.status === 'failed') {
      setUnknown(false);
      // The key now replays this failure, so another attempt needs another dialog.
      setFailed(true);
      throw new Error(problemText(result.lastResponse));
    }
    const outcome = result?.status === 'succeeded' ? 'succeeded' : 'was requested';
    return `The ${subject === 'return' ? subject : `refund of ${money(request.body.amount)}`} ${outcome}.`;
  }

  /** Returns only if the refund is known to be running. */
  function explain(error: unknown): undefined {
    if (!(error instanceof OrderSagaError)) throw error;
    const { problem, lastResponse, status = 0, outcomeUnknown } = error;
    if (problem?.type === '/problems/request-in-progress') return undefined;
    const staysUnknown = problem && NOT_ADMITTED.includes(status) ? isUnknown : outcomeUnknown;
    if (!staysUnknown) keep(null);
    setUnknown(staysUnknown);
    throw new Error(lastResponse ? problemText(lastResponse) : 'The API cannot be reached.');
  }

  function discard(): void {
    keep(null);
    onClose();
  }

  const action =
    subject === 'return'
      ? `Return ${itemCount(chosen)}`
      : `Refund${amount === undefined ? '' : ` ${money(amount)}`}`;
  const confirm = isUnknown ? 'Send again' : action;
  const offer = hasAmount
    ? `You can refund up to ${money(refundable)}. You cannot reverse a refund.`
    : 'This puts items back into stock and moves no money. You cannot reverse it.';
  const unknown = `It is not known whether this ${subject} was made. Send it again: it keeps its idempotency key, so it cannot be made twice.`;
  return (
    <ConfirmDialog
      title={hasAmount ? 'Refund this order' : 'Return items'}
      confirm={hasFailed ? undefined : confirm}
      send={send}
      onClose={onClose}
    >
      <p>{isUnknown ? unknown : offer}</p>
      <fieldset disabled={unsettled !== null || hasFailed}>
        {hasAmount && (
          <label>
            Amount ({currency})
            <input
              required
              inputMode="decimal"
              autocomplete="off"
              value={text}
              onInput={(event) => setText(event.currentTarget.value)}
            />
          </label>
        )}
        {hasAmount && returnable.length > 0 && (
          <label class="choice">
            <input
              type="checkbox"
              checked={restock}
              onChange={(event) => setRestock(event.currentTarget.checked)}
            />
            Restock items
          </label>
        )}
        {restock && returnable.length > 0 && (
          <ReturnedItems returnable={returnable} chosen={chosen} onChange={setChosen} />
        )}
        {restock && hasAmount && (
          <p class="quiet">To return items without a refund, enter the amount 0.</p>
        )}
        <label>
          Reason (optional)
          <input
            name="reason"
            maxLength={ORDER_LIMITS.whyLength}
            defaultValue={first?.reason ?? ''}
            autocomplete="off"
          />
        </label>
        <WhoField value={first?.who} />
      </fieldset>
      {isUnknown && (
        <p class="quiet">
          If the timeline shows that you do not need to send it, you can{' '}
          <button type="button" class="link" onClick={discard}>
            discard this request
          </button>
          .
        </p>
      )}
    </ConfirmDialog>
  );
}

function amountIfValid(text: string, currency: string): number | undefined {
  try {
    return toMinorUnits(text, currency);
  } catch {
    return undefined;
  }
}
