import type { FastifyBaseLogger } from 'fastify';
import type { NextAction } from '../domain/payment.js';
import type { Service } from '../platform/config.js';
import { readCharge } from '../platform/downstream/charges.js';
import { isSettled, stepKeys } from '../saga/model/index.js';
import type { SagaRef } from '../saga/model/index.js';
import type { OrderRow } from './store/order-rows.js';
import type { RefundStore } from './store/refunds.js';
import { keyOf } from '../workflows/order-saga.js';
import { refundSaga } from '../workflows/refund-saga.js';
import type { Orders } from './bind-orders.js';
import type { Refunds } from './bind-refunds.js';
import { refundsEnded } from './metrics.js';

export interface PaymentUpdateDependencies {
  readonly payment: Service;
  readonly orders: Orders;
  readonly refunds: Refunds;
  readonly refundStore: RefundStore;
  readonly logger: FastifyBaseLogger;
}

export type PaymentUpdates = ReturnType<typeof createPaymentUpdates>;

/** Tracks a payment between the workflow's calls. Its state always comes from the payment service. */
export function createPaymentUpdates(dependencies: PaymentUpdateDependencies) {
  const { payment, orders, refunds, refundStore, logger } = dependencies;

  return {
    /**
     * What the customer of a waiting order must do. If the payment has settled, this wakes the workflow, so a customer
     * who returns to the shop does not depend on a webhook.
     *
     * @returns undefined if it has settled. The action is null if there is none, or if the service is down.
     */
    async actionOf(
      order: Pick<SagaRef, 'tenant' | 'id'>,
    ): Promise<{ nextAction: NextAction | null } | undefined> {
      const charge = await readCharge(payment, keyOf(order.id, 'payment')).catch((err: unknown) => {
        logger.warn({ err, orderId: order.id }, 'could not read a pending payment');
      });
      if (charge?.isPending !== false) return { nextAction: charge?.nextAction ?? null };
      await wake(orders, order);
      return undefined;
    },

    /**
     * Handles a notification. It says only that something may have changed.
     *
     * @returns false if the sender should repeat it.
     */
    async refresh(order: OrderRow, isAboutRefund: boolean): Promise<boolean> {
      if (order.decision === null) await wake(orders, order);
      if (order.decision === null || (order.decision === 'keep' && !isAboutRefund)) return true;
      try {
        // The read also lets the service raise an alert about money on a cancelled order.
        const charge = await readCharge(payment, keyOf(order.id, 'payment'));
        return await refreshRefunds(order, charge?.failedRefunds ?? new Map());
      } catch (err) {
        logger.warn({ err, orderId: order.id }, 'could not read a payment after a notification');
        return false;
      }
    },
  };

  /** @returns false if a failed refund has no result yet: its workflow may be about to store an earlier success. */
  async function refreshRefunds(
    { tenant, id: orderId }: OrderRow,
    failed: ReadonlyMap<unknown, string | undefined>,
  ): Promise<boolean> {
    let isDone = true;
    for (const refund of await refundStore.ofOrder(tenant, orderId)) {
      const { key } = stepKeys(refundSaga, refund.id, 'refund');
      if (refund.decision === null) await wake(refunds, refund);
      if (!failed.has(key)) continue;
      isDone &&=
        refund.steps?.some((step) => step.key === key && isSettled(step, 'state')) === true ||
        refund.decision !== null;
      if (await refundStore.markFailedLater(tenant, refund.id, failed.get(key))) {
        refundsEnded.inc({ outcome: 'failed-later' });
        logger.error(refund.input, 'a refund has failed after it had succeeded');
      }
    }
    return isDone;
  }

  async function wake(
    saga: Orders | Refunds,
    { tenant, id }: Pick<SagaRef, 'tenant' | 'id'>,
  ): Promise<void> {
    await saga.wake(tenant, id).catch((err: unknown) => {
      logger.warn({ err, [saga.definition.idField]: id }, 'could not wake a workflow; it polls');
    });
  }
}
