import { useState } from 'preact/hooks';
import { OrderSagaError } from '../../client/index.ts';
import { goodsOf } from '../../client/rejected-returns.ts';
import type { Debt } from '../../domain/account/index.ts';
import { commonUnits, unitsInWords } from '../../domain/items.ts';
import { ORDER_LIMITS } from '../../domain/limits.ts';
import { formatMoney } from '../../domain/money.ts';
import { instructionOf } from '../../domain/money-words/debt-words.ts';
import { moneyStatement } from '../../domain/money-words/money-statement.ts';
import { toMinorUnits } from '../amount.ts';
import { WhoField } from '../reader.tsx';
import { newKey, shopOf } from '../shop.ts';
import { restockFields } from './action-fields.ts';
import { AmountField } from './amount-field.tsx';
import { ConfirmDialog } from './confirm-dialog.tsx';
import type { DialogProps, Field } from './confirm-dialog.tsx';
import { failedDebtsOf, OpenDebts, openDebtsOf } from './open-debts.tsx';
import { outcomeText, refundMadeBy, refundName, useKeptRequest } from './refund-request.ts';
import type { RefundRequest } from './refund-request.ts';
import { itemCount, ReturnedItems } from './returned-items.tsx';
import type { OrderDetails } from './use-order.ts';

/** A refund that takes longer is followed on the order's page. */
const WAIT_SECONDS = 3;

/** The API returns these before it reads the key, so they say nothing about an earlier attempt. */
const NOT_ADMITTED: readonly number[] = [401, 403, 404, 408, 429];

interface RefundDialogProps extends DialogProps {
  /** The ID of the failed refund that the user has chosen to replace. */
  readonly replaces?: string | undefined;
  /** The ID of the rejected return whose goods the user has chosen to restock, without money. */
  readonly restocks?: string;
}

/** While the outcome of a request is unknown, the dialog offers only that request again. */
export function RefundDialog(props: RefundDialogProps) {
  const { token, details, onClose, restocks } = props;
  const { orderId, currency, returnable } = details.order;
  const [replaces, setReplaces] = useState(props.replaces);
  const refundable = replacedIn(details)?.left ?? details.order.refundable ?? 0;
  const hasAmount = refundable > 0 && restocks === undefined;
  const goods = goodsOf(details.order, restocks ?? replaces)?.items;
  const [kept, keep] = useKeptRequest(details);
  const [typed, setTyped] = useState('');
  const [firstUnits] = useState(returnable);
  // Until the user chooses, a replacement restocks what its rejected return still has.
  const [wantsRestock = goods !== undefined, setWantsRestock] = useState(
    hasAmount ? undefined : true,
  );
  const [wanted = goods ?? firstUnits, setWanted] = useState<typeof returnable>();

  // The order may have less left by now than the user has entered.
  const text = hasAmount ? typed : '0';
  const restock = (wantsRestock || !hasAmount) && returnable.length > 0;
  const chosen = commonUnits(wanted, returnable);
  const money = (minor: number): string => formatMoney(minor, currency);

  function replacedIn({ order }: OrderDetails): Debt | undefined {
    return order.debts?.find((one) => one.state === 'failed' && one.refundId === replaces);
  }

  function requestOf(field: Field): RefundRequest {
    const amount = toMinorUnits(text, currency);
    if (amount === 0 && (!restock || replaces !== undefined)) {
      const other =
        returnable.length > 0 && !restock ? ' To return items without money, restock them.' : '';
      throw new Error(`Amount must be above zero.${other}`);
    }
    if (amount > refundable) throw new Error(`Amount must be at most ${money(refundable)}.`);
    if (restock && chosen.length === 0) throw new Error('Enter at least one unit to restock.');
    // The user had to say that it replaces none of them.
    const others = replaces === undefined && amount > 0 ? failedDebtsOf(details.order) : [];
    return {
      key: newKey(),
      body: {
        amount,
        ...(replaces !== undefined && { replaces }),
        ...(others.length > 0 && { inAdditionTo: others.flatMap((one) => one.refundId ?? []) }),
        reason: field('reason'),
        ...restockFields(details.order, restock ? chosen : undefined),
        who: field('who'),
      },
      earlier: details.refunds.map(({ refundId }) => refundId),
    };
  }

  async function send(field: Field): Promise<void> {
    const request = kept ?? requestOf(field);
    keep(request);
    const options = { idempotencyKey: request.key, waitSeconds: WAIT_SECONDS };
    await shopOf(token).orders.refund(orderId, request.body, options).catch(settle);
    keep(null);
  }

  /** Drops a request that the API has rejected. It returns only if the refund is known to be running. */
  function settle(error: unknown): undefined {
    if (!(error instanceof OrderSagaError)) throw error;
    const { problem, status = 0, outcomeUnknown } = error;
    if (problem?.type === '/problems/request-in-progress') return undefined;
    const staysUnknown = problem && NOT_ADMITTED.includes(status) ? kept !== null : outcomeUnknown;
    if (!staysUnknown) keep(null);
    throw error;
  }

  function obstacleOf(now: OrderDetails): string | undefined {
    const { order, refunds } = now;
    const made = kept && refundMadeBy(kept, refunds);
    if (made) return outcomeText(made);
    const statement = `The order now says: ${moneyStatement(order, refunds)}.`;
    if (kept === null && replaces !== undefined && replacedIn(now) === undefined)
      return `The failed refund is no longer owed. ${statement}`;
    const question = kept === null && replacedIn(now);
    if (question && question.actions.includes('decide')) return instructionOf(question, currency);
    if (kept === null && restocks !== undefined && goodsOf(order, restocks) === undefined)
      return 'Those goods no longer wait for a restock. Someone else has acted first.';
    if (order.refundable || order.returnable.length > 0) return undefined;
    return `Nothing is left to refund or return. ${statement}`;
  }

  function discard(): void {
    keep(null);
    onClose();
  }

  const title = hasAmount ? 'Refund this order' : 'Return items';
  const dialog = { ...props, title, factsOf, obstacleOf, send };
  if (kept !== null) {
    const { amount, restock } = kept.body;
    const hasOtherRefund = details.refunds.some(
      ({ refundId }) => !kept.earlier?.includes(refundId),
    );
    return (
      <ConfirmDialog {...dialog} confirm="Send again" isOutdated={hasOtherRefund}>
        <p>
          It is not known whether your {refundName(amount, currency)}
          {restock && amount > 0 ? ' with restock' : ''} was made. Send it again: it keeps its
          idempotency key, so it cannot be made twice.
        </p>
        <p class="quiet">
          If you no longer need it, you can{' '}
          <button type="button" class="link" onClick={discard}>
            discard this request
          </button>
          .
        </p>
      </ConfirmDialog>
    );
  }

  const amount = amountIfValid(text, currency);
  const isReturn = amount === 0 && restock;
  const confirm = isReturn
    ? `Return ${itemCount(chosen)}`
    : `Refund${amount === undefined ? '' : ` ${money(amount)}`}`;
  return (
    <ConfirmDialog {...dialog} confirm={confirm}>
      {hasAmount && (!isReturn || replaces !== undefined) && (
        <OpenDebts {...details} replaces={replaces} onChoose={setReplaces} />
      )}
      <p>
        {hasAmount
          ? `You can refund up to ${money(refundable)}. You cannot reverse a refund.`
          : 'This puts items back into stock and moves no money. You cannot reverse it.'}
      </p>
      {hasAmount && (
        <AmountField currency={currency} all={refundable} text={typed} onChange={setTyped} />
      )}
      {hasAmount && returnable.length > 0 && (
        <label class="choice">
          <input
            type="checkbox"
            checked={restock}
            onChange={(event) => setWantsRestock(event.currentTarget.checked)}
          />
          Restock items
        </label>
      )}
      {restock && (
        <ReturnedItems
          key={[returnable, goods ?? []].map(unitsInWords).join(';')}
          returnable={returnable}
          chosen={chosen}
          onChange={setWanted}
        />
      )}
      {restock && hasAmount && (
        <p class="quiet">To return items without a refund, enter the amount 0.</p>
      )}
      <label>
        Reason (optional)
        <input name="reason" maxLength={ORDER_LIMITS.whyLength} autocomplete="off" />
      </label>
      <WhoField />
    </ConfirmDialog>
  );
}

const factsOf = ({ order, refunds }: OrderDetails): unknown => [
  order.refundable,
  order.returnable,
  order.rejectedReturns,
  refunds.length,
  openDebtsOf(order).map(({ state, left }) => [state, left]),
];

function amountIfValid(text: string, currency: string): number | undefined {
  try {
    return toMinorUnits(text, currency);
  } catch {
    return undefined;
  }
}
