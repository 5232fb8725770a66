/** Stores the payment service's view with an order, together with everything that follows from it. */
import type { FastifyBaseLogger } from 'fastify';
import type pg from 'pg';
import { readOf, whyOwedAgain, withView } from '../../domain/account/index.ts';
import type { PaymentRecord } from '../../domain/account/index.ts';
import { whyMoneyIsGone } from '../../domain/money-gone.ts';
import type { CancelCause } from '../../domain/money-gone.ts';
import type { PaymentView } from '../../domain/payment-contract.ts';
import { isUntouched } from '../../domain/payment-view.ts';
import type { TemporalUi } from '../../orders/documents.ts';
import { moneyChanges, refundsEnded } from '../../orders/metrics.ts';
import { withoutRefund, withPayment } from '../../orders/store/order-rows.ts';
import type { OrderRow } from '../../orders/store/order-rows.ts';
import { createPaymentStore } from '../../orders/store/payments.ts';
import type { MirrorState, NewEvent } from '../../orders/store/payments.ts';
import { toOwnRefund } from '../../orders/store/refund-rows.ts';
import type { RefundRow } from '../../orders/store/refund-rows.ts';
import { createRefundStore } from '../../orders/store/refunds.ts';
import type { Limits } from '../../saga/model/index.ts';
import { inTransaction } from '../../saga/postgres/index.ts';
import { moneyEvents } from './money-events.ts';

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
        const { matched, covers } = withPayment(state.order, refunds, record).allocation;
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

    /**
     * Stores what an operator says under the order's lock, and then everything that follows from it.
     *
     * @param write may return a new record of the payment. If it throws, nothing is stored.
     * @param announce gives an event for the order as it then is.
     */
    change: (
      { tenant, id }: OrderRow,
      write: (tx: pg.ClientBase, state: MirrorState) => Promise<PaymentRecord | undefined>,
      announce?: (state: MirrorState) => NewEvent,
    ): Promise<void> =>
      inTransaction(pool, async (tx) => {
        const refunds = await refundStore.lockOfOrder(tx, tenant, id);
        const before = await store.read(id, tx);
        if (before === undefined) throw new Error(`The order ${id} is gone.`);
        const record = await write(tx, { ...before, refunds });
        // Read again, because a redacted order has not kept the operator's text.
        const after = { ...((await store.read(id, tx)) ?? before), refunds };
        const payment = record ?? after.order.payment;
        if (payment) await save(tx, after, refunds, payment);
        if (announce) await store.addEvent(tx, after.order, announce(after));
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
