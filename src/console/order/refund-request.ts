/** A refund that the console requests, and what has come of it. */
import { useEffect, useState } from 'preact/hooks';
import { formatMoney } from '../../domain/money.ts';
import type { OrderDocument, RefundDocument } from '../documents.ts';
import { useSessionState } from '../session-state.ts';
import type { OrderDetails } from './use-order.ts';

export interface RefundRequest {
  readonly key: string;
  readonly body: {
    readonly amount: number;
    /** The ID of the failed refund whose debt it takes over. */
    readonly replaces?: string;
    /** The IDs of the failed refunds that it does not pay. */
    readonly inAdditionTo?: readonly string[];
    readonly reason: string | undefined;
    readonly restock: boolean;
    readonly items?: OrderDocument['items'];
    readonly who: string | undefined;
  };
  /** The IDs of the refunds that the order had before. Some stored requests lack them. */
  readonly earlier?: readonly string[];
}

/** The refund that a request has made. A refund does not show its key, so this looks for a new one with the same fields. */
export const refundMadeBy = (
  { body, earlier }: RefundRequest,
  refunds: readonly RefundDocument[],
): RefundDocument | undefined =>
  refunds.find(
    ({ refundId, origin, amount, replaces, restock, reason, who }) =>
      earlier?.includes(refundId) === false &&
      origin === 'api' &&
      amount === body.amount &&
      replaces === body.replaces &&
      restock === body.restock &&
      reason === (body.reason ?? null) &&
      who === (body.who ?? null),
  );

/** The dialog's request that has no definite response. Later dialogs get it too, also after a reload, until the order shows its refund. */
export function useKeptRequest({
  order,
  refunds,
}: OrderDetails): readonly [RefundRequest | null, (request: RefundRequest | null) => void] {
  const [stored, store] = useSessionState<RefundRequest | null>(
    `order-desk-refund-${order.orderId}`,
    null,
  );
  const isShown = stored !== null && refundMadeBy(stored, refunds) !== undefined;
  const [kept, setKept] = useState(isShown ? null : stored);
  useEffect(() => {
    if (isShown) store(null);
  }, [isShown]);
  return [
    kept,
    (request) => {
      store(request);
      setKept(request);
    },
  ];
}

export const refundName = (amount: number, currency: string): string =>
  amount === 0 ? 'return' : `refund of ${formatMoney(amount, currency)}`;

const OUTCOMES: Readonly<Record<RefundDocument['status'], string>> = {
  pending: 'was requested.',
  succeeded: 'succeeded.',
  failed: 'has failed. The customer did not get this money.',
};

export function outcomeText(refund: RefundDocument): string {
  const outcome = refund.failureCode === 'withdrawn' ? 'was withdrawn.' : OUTCOMES[refund.status];
  return `The ${refundName(refund.amount, refund.currency)} ${outcome}`;
}
