/** Stores what operators say about money that no call is returning. No workflow and no history has any of it. */
import type { FastifyBaseLogger } from 'fastify';
import { termsFor } from '../../domain/account/index.ts';
import type { SettledRefund, Settlement } from '../../domain/account/index.ts';
import type { TemporalUi } from '../../orders/documents.ts';
import { documentOfPart, refundDocuments } from '../../orders/refund-documents.ts';
import { addMoneyAction } from '../../orders/store/money-action-rows.ts';
import type { NewMoneyAction } from '../../orders/store/money-action-rows.ts';
import type { OrderRow } from '../../orders/store/order-rows.ts';
import type { MirrorState, NewEvent } from '../../orders/store/payments.ts';
import type { RefundStore } from '../../orders/store/refunds.ts';
import { settledEvent } from '../mirror/money-events.ts';
import type { PaymentMirror } from '../mirror/payment-mirror.ts';
import type { Resolver } from './holds.ts';

/** Gets the order under its lock. If it throws, nothing is stored. */
type Check<Result> = (order: OrderRow) => Result;

export type MoneyDecisions = ReturnType<typeof createMoneyDecisions>;

export function createMoneyDecisions(
  mirror: PaymentMirror,
  refundStore: RefundStore,
  ui: TemporalUi,
  logger: FastifyBaseLogger,
) {
  return {
    /** Records that an operator returns `money-kept` by other means. */
    async settleKept(
      known: OrderRow,
      by: Resolver,
      { isStale, paidOutside }: { readonly isStale: boolean; readonly paidOutside: boolean },
      amountOf: Check<number>,
    ): Promise<void> {
      await mirror.change(known, (_tx, { order, now }) => {
        const amount = amountOf(order);
        const { payment } = order;
        if (payment === null) throw new Error(`The order ${order.id} has no payment to settle.`);
        const terms = termsFor(payment, isStale, paidOutside);
        const settlement = settle(order, by, { terms, at: now.toISOString(), amount });
        return Promise.resolve({ ...payment, settlements: [...payment.settlements, settlement] });
      });
    },

    /** Records that an operator returns what a failed refund still owes outside the provider. */
    async settleRefund(
      known: OrderRow,
      by: Resolver,
      isStale: boolean,
      partOf: Check<Pick<SettledRefund, 'refundId' | 'amount' | 'isPart'>>,
    ): Promise<void> {
      await mirror.change(
        known,
        async (tx, { order, now }) => {
          const part = partOf(order);
          const terms = termsFor(order.payment, isStale, true);
          const settled = settle(order, by, { terms, at: now.toISOString(), ...part });
          await refundStore.addSettled(tx, order.tenant, order.id, settled);
          return undefined;
        },
        eventOfLastSettlement,
      );
    },

    /** Records a decision, an acknowledgement, or the withdrawal of a failed refund. */
    async record(known: OrderRow, actionOf: Check<NewMoneyAction>): Promise<void> {
      await mirror.change(known, async (tx, { order }) => {
        const action = actionOf(order);
        await addMoneyAction(tx, order.id, action);
        const { refundId, operator, paidBy, inAdditionTo } = action;
        logger.info(
          { orderId: order.id, refundId, action: action.action, operator, paidBy, inAdditionTo },
          'an operator decides about money',
        );
        return undefined;
      });
      // A decision can change what is due of a held refund.
      if (known.payment) await mirror.store.requestRead(known.id);
    },
  };

  function eventOfLastSettlement({ order, refunds, now }: MirrorState): NewEvent {
    const settled = order.settledRefunds.at(-1);
    const data = settled?.isPart
      ? documentOfPart(order, settled)
      : refundDocuments(ui, order, refunds).find(({ refundId }) => refundId === settled?.refundId);
    if (data === undefined) throw new Error(`The settled refund of ${order.id} is gone.`);
    return settledEvent(data, now);
  }

  /** Makes a settlement and logs it, because after a restore the log is its only record. */
  function settle<Fields extends Pick<Settlement, 'terms' | 'at' | 'amount'>>(
    order: OrderRow,
    by: Resolver,
    fields: Fields,
  ) {
    const logged = { orderId: order.id, amountMinor: fields.amount, operator: by.operator };
    logger.info(logged, 'an operator settles money by other means');
    return { action: 'resolve', ...by, ...fields } as const;
  }
}
