/** Stores the payment service's view with an order, together with everything that follows from it. */
import type { FastifyBaseLogger } from 'fastify';
import type pg from 'pg';
import {
  isUntouched,
  readOf,
  whyMoneyIsGone,
  whyOwedAgain,
  withView,
} from '../../domain/account/index.ts';
import type { CancelCause, PaymentRecord, Settlement } from '../../domain/account/index.ts';
import type { PaymentView } from '../../domain/payment-contract.ts';
import type { Intervention, Limits } from '../../saga/model/index.ts';
import { inTransaction } from '../../saga/postgres/index.ts';
import type { RefundDocument, TemporalUi } from '../documents.ts';
import { moneyChanges, refundsEnded } from '../metrics.ts';
import { refundDocuments } from '../refund-documents.ts';
import { withoutRefund, withPayment } from '../store/order-rows.ts';
import type { OrderRow } from '../store/order-rows.ts';
import { createPaymentStore } from '../store/payments.ts';
import type { MirrorState, NewEvent } from '../store/payments.ts';
import { toOwnRefund } from '../store/refund-rows.ts';
import type { RefundRow } from '../store/refund-rows.ts';
import { createRefundStore } from '../store/refunds.ts';
import { moneyEvents, settledEvent } from './money-events.ts';

type Resolver = Omit<Intervention, 'action' | 'at'>;

export type PaymentMirror = ReturnType<typeof createPaymentMirror>;

export function createPaymentMirror(
  pool: pg.Pool,
  limits: Limits,
  ui: TemporalUi,
  logger: FastifyBaseLogger,
) {
  const store = createPaymentStore(pool, limits);
  const refundStore = createRefundStore(pool);

  return {
    store,
    cancelFor,

    /**
     * It also requests the cancel of an undecided order whose money is gone.
     *
     * @param before the state from before the read began, which is all that the view is sure to include.
     */
    async add(before: MirrorState, view: PaymentView): Promise<OrderRow> {
      const { tenant, id: orderId, status, payment } = before.order;
      await store.markReadable(orderId);
      if (status === 'confirmed' && payment === null && isUntouched(view)) return before.order;
      const followsVersion = payment?.view.version;
      const read = {
        ...readOf(view, before.order, before.refunds.map(toOwnRefund)),
        followsVersion,
      };
      const failedLater: RefundRow[] = [];
      const { order, events } = await inTransaction(pool, async (tx) => {
        const refunds = await refundStore.lockOfOrder(tx, tenant, orderId);
        let state = (await store.read(orderId, tx)) ?? before;
        const record = withView(state.order.payment, read, state.now);
        if (await cancelFor(state.order, whyMoneyIsGone(record.view), tx))
          state = (await store.read(orderId, tx)) ?? state;
        const { matched, covers } = withPayment(state.order, refunds, record).money;
        for (const refund of refunds) {
          const [same, cover] = [matched.get(refund.id), covers.refunds.get(refund.id)];
          const owedAgain = cover && whyOwedAgain(cover);
          const isOwedAgain = owedAgain !== undefined;
          if (same?.status !== 'failed' && !isOwedAgain) continue;
          const code = owedAgain ?? same?.failureCode ?? undefined;
          if (await refundStore.markFailedLater(tenant, refund.id, code, { db: tx, isOwedAgain }))
            failedLater.push(refund);
        }
        const current = refunds.map((one) =>
          failedLater.includes(one) ? { ...one, failedLaterAt: state.now } : one,
        );
        return save(
          tx,
          { ...state, openState: before.openState ?? state.openState },
          current,
          record,
        );
      });
      for (const { input } of failedLater) reportFailedLater(logger, input);
      for (const { type } of events) {
        moneyChanges.inc({ event: type });
        const level = type === 'refund.succeeded' ? 'info' : 'error';
        logger[level](
          { orderId, event: type },
          'the money of an order has changed at the provider',
        );
      }
      return order;
    },

    /** Records that an operator settles `money-kept` by other means. @returns false if the order keeps none. */
    settle: ({ tenant, id }: OrderRow, by: Resolver): Promise<boolean> =>
      inTransaction(pool, async (tx) => {
        const refunds = await refundStore.lockOfOrder(tx, tenant, id);
        const state = await store.read(id, tx);
        const { payment, money } = state?.order ?? {};
        if (!state || !payment || !money?.amountKept) return false;
        const at = state.now.toISOString();
        // The amount and the terms must come from the same view.
        const terms = by.terms && { terms: { ...by.terms, view: payment.view } };
        const settlement = {
          action: 'resolve',
          ...by,
          ...terms,
          at,
          amount: money.amountKept,
        } as const;
        logSettlement(id, settlement);
        await save(tx, state, refunds, {
          ...payment,
          settlements: [...payment.settlements, settlement],
        });
        return true;
      }),

    /**
     * Records that an operator returns a failed refund's money outside the provider.
     *
     * @param check gets the order and the refund under the lock, and throws if the refund cannot be settled.
     */
    settleRefund: (
      { tenant, id }: OrderRow,
      { refundId, amount }: RefundDocument,
      by: Resolver,
      check: (order: OrderRow, refund: RefundDocument) => void,
    ): Promise<RefundDocument> =>
      inTransaction(pool, async (tx) => {
        const refunds = await refundStore.lockOfOrder(tx, tenant, id);
        const state = await store.read(id, tx);
        if (state === undefined) throw new Error(`The order ${id} is gone.`);
        const documentIn = (order: OrderRow): RefundDocument => {
          const found = refundDocuments(ui, order, refunds).find(
            (one) => one.refundId === refundId,
          );
          if (found === undefined) throw new Error(`The refund ${refundId} is gone.`);
          return found;
        };
        check(state.order, documentIn(state.order));

        const { now } = state;
        const settled = {
          action: 'resolve',
          ...by,
          at: now.toISOString(),
          refundId,
          amount,
        } as const;
        await refundStore.addSettled(tx, tenant, id, settled);
        // Read again, because a redacted order has not kept the operator's text.
        const after = (await store.read(id, tx)) ?? state;
        if (after.order.payment) await save(tx, after, refunds, after.order.payment);
        const data = documentIn(after.order);
        await store.addEvent(tx, after.order, settledEvent(data, now));
        logSettlement(id, settled);
        return data;
      }),

    /** Locks an order for the admission of a refund. @returns the order as its other refunds leave it. */
    async lockForRefund(tx: pg.ClientBase, known: OrderRow, refundId: string): Promise<OrderRow> {
      const all = await refundStore.lockOfOrder(tx, known.tenant, known.id);
      const { order } = (await store.read(known.id, tx)) ?? { order: known };
      return withoutRefund(order, all, refundId);
    },
  };

  /** @returns whether it has requested the cancel. */
  async function cancelFor(
    { id: orderId, decision }: OrderRow,
    cause: CancelCause | undefined,
    tx?: pg.ClientBase,
  ): Promise<boolean> {
    if (cause === undefined || decision !== null) return false;
    const isRequested = await store.requestCancel(orderId, cause, tx);
    if (isRequested) logger.warn({ orderId, cause }, 'cancelling an open order: its money is gone');
    return isRequested;
  }

  /** No history has a settlement, so after a restore the log is its only record. */
  function logSettlement(orderId: string, { amount, operator }: Settlement): void {
    logger.info(
      { orderId, amountMinor: amount, operator },
      'an operator settles money by other means',
    );
  }

  async function save(
    tx: pg.ClientBase,
    { order: stored, announced: before, openState, now }: MirrorState,
    refunds: readonly RefundRow[],
    payment: PaymentRecord,
  ): Promise<{ readonly order: OrderRow; readonly events: readonly NewEvent[] }> {
    const order = { ...withPayment(stored, refunds, payment), payment };
    const { events, announced } = moneyEvents(ui, order, refunds, before, now);
    await store.save(tx, order, announced, openState);
    for (const event of events) await store.addEvent(tx, order, event);
    return { order, events };
  }
}

export function reportFailedLater(logger: FastifyBaseLogger, refund: RefundRow['input']): void {
  refundsEnded.inc({ outcome: 'failed-later' });
  logger.error(refund, 'a refund has failed after it had succeeded');
}
