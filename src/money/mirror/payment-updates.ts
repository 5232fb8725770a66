import type { FastifyBaseLogger } from 'fastify';
import { followsOwnCall, termsOf } from '../../domain/account/index.ts';
import type { PartialCapture } from '../../domain/partial-capture.ts';
import type { NextAction } from '../../domain/payment.ts';
import { paymentStepOf } from '../../domain/payment-steps.ts';
import type { Orders } from '../../orders/bind-orders.ts';
import type { Refunds } from '../../orders/bind-refunds.ts';
import { readPayment } from '../../orders/read-payment.ts';
import { isPaymentKnown, waitingStepOf } from '../../orders/steps.ts';
import type { OrderRow } from '../../orders/store/order-rows.ts';
import { toOwnRefund } from '../../orders/store/refund-rows.ts';
import type { RefundRow } from '../../orders/store/refund-rows.ts';
import type { RefundStore } from '../../orders/store/refunds.ts';
import type { Service } from '../../platform/config/config.ts';
import {
  isLastingFailure,
  isPermanentFailure,
  ReadFailed,
} from '../../platform/downstream/charges.ts';
import { isSettled } from '../../saga/model/index.ts';
import type { SagaRef } from '../../saga/model/index.ts';
import type { HeldResolves } from '../operators/holds.ts';
import { reportFailedLater } from './payment-mirror.ts';
import type { PaymentMirror } from './payment-mirror.ts';

export interface PaymentUpdateDependencies {
  readonly payment: Service;
  readonly orders: Orders;
  readonly refunds: Refunds;
  readonly refundStore: RefundStore;
  readonly mirror: PaymentMirror;
  readonly holds: HeldResolves;
  /** Whether the service has the capability `changes`. Without it, its view is not stored. */
  readonly hasChanges: boolean;
  /** Whether it has `GET /charges/{chargeKey}`, which each capability requires. */
  readonly servesCharges: boolean;
  readonly logger: FastifyBaseLogger;
}

export interface PaymentRead {
  readonly order: OrderRow;
  /** The read has failed, or the service reports no view. So the order may lack a refund or a dispute. */
  readonly isStale: boolean;
  /** No later read will succeed either. */
  readonly isUnreadable?: boolean;
}

const LACKS_CHANGES = 'The charge lacks the fields of "changes".';

export type PaymentUpdates = ReturnType<typeof createPaymentUpdates>;

/** Tracks a payment between and after the workflow's calls. Its state always comes from the payment service. */
export function createPaymentUpdates(dependencies: PaymentUpdateDependencies) {
  const { payment, orders, refunds, refundStore, mirror, holds, logger } = dependencies;
  const { hasChanges, servesCharges } = dependencies;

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
      const charge = await readPayment(payment, order).catch((err: unknown) => {
        logger.warn({ err, orderId: order.id }, 'could not read a pending payment');
      });
      if (charge?.isPending !== false) return { nextAction: charge?.nextAction ?? null };
      await wake(orders, order);
      return undefined;
    },

    /**
     * Handles a notification. It says only that something may have changed.
     *
     * @param isAfterCharge whether it may be about a refund or a dispute. If not, only a compensated payment is read.
     * @param isStrict whether a lost wake and a response without a view are failures.
     * @returns false if the sender should repeat it.
     */
    async refresh(
      order: OrderRow,
      isAfterCharge: boolean,
      { isStrict = false } = {},
    ): Promise<boolean> {
      const mayWait = order.decision === null && (waitingStepOf(order) ?? 'payment') === 'payment';
      const isWoken = !mayWait || (await wake(orders, order)) || !isStrict;
      const needsRead = isAfterCharge && (hasChanges || order.decision !== null);
      if (order.decision !== 'undo' && !needsRead) return isWoken;
      const held = hasChanges ? await holds.ofOrder(order.id) : [];
      try {
        const { current, failed } = await read(order);
        if (isStrict && failed) throw new Error(LACKS_CHANGES);
        await deliverCancel(current);
        const isReviewed = await holds.review(current, held, failed ? 'failed' : 'fresh');
        await wakeCompensation(current);
        return (await refreshRefunds(order, failed)) && isWoken && (isReviewed || !isStrict);
      } catch (err) {
        // A wrong key may soon be corrected, so only another resolve takes the operator's word for such a payment.
        await holds.review(order, held, isPermanentFailure(err) ? 'never' : 'failed');
        // A sender may not repeat its notification, and a hold needs the next read.
        if (held.length > 0 && !isStrict) await mirror.store.requestRead(order.id);
        // The feed would repeat a read for ever. A sender gives up by itself, and its repeat may find the right key.
        if (isStrict ? isLastingFailure(err) : isPermanentFailure(err)) return isWoken;
        logger.warn({ err, orderId: order.id }, 'could not read a payment after a notification');
        return false;
      }
    },

    /** The order with a fresh view, if possible, before a refund. */
    current: async (order: OrderRow): Promise<OrderRow> =>
      order.decision === null ? order : (await tryRead(order)).order,

    tryRead,

    /** The same, for a resolve that has just been held. It takes effect at once if the provider shows its money. */
    async readForHolds(order: OrderRow): Promise<PaymentRead> {
      const held = await holds.ofOrder(order.id);
      const result = await tryRead(order);
      const { isStale, isUnreadable } = result;
      await holds.review(order, held, isUnreadable ? 'never' : isStale ? 'failed' : 'fresh');
      return result;
    },

    /** The order with a fresh view. @throws Error if the payment cannot be read. */
    async fresh(order: OrderRow): Promise<OrderRow> {
      const { current, failed } = await read(order);
      if (failed) throw new Error(LACKS_CHANGES);
      return current;
    },
  };

  /** Neither a refund nor a resolve waits for a payment that cannot be read, so a worker repeats a read that fails. */
  async function tryRead(order: OrderRow): Promise<PaymentRead> {
    if (!hasChanges) return { order, isStale: true, isUnreadable: true };
    try {
      const { current, failed, isForgotten } = await read(order);
      return { order: current, isStale: failed !== undefined, isUnreadable: isForgotten };
    } catch (err) {
      logger.warn({ err, orderId: order.id }, 'could not read a payment; using its last state');
      if (!isLastingFailure(err)) await mirror.store.requestRead(order.id);
      const partialCapture = partialCaptureOf(err) ?? order.partialCapture;
      // A partial capture stays unreadable, whatever has failed this time.
      const isUnreadable = isLastingFailure(err) || partialCapture !== undefined;
      return { order: { ...order, partialCapture }, isStale: true, isUnreadable };
    }
  }

  /** @returns the refunds that have failed, unless a stored view accounts for them. */
  async function read(order: OrderRow) {
    const before = hasChanges ? await mirror.store.read(order.id) : undefined;
    const mustExist = servesCharges && isPaymentKnown(order);
    // The read also lets the service raise an alert about money on a cancelled order.
    const charge = await readPayment(payment, order, mustExist).catch(async (err: unknown) => {
      const capture = partialCaptureOf(err);
      if (capture !== undefined) await mirror.store.savePartialCapture(order.id, capture);
      if (isLastingFailure(err)) {
        logger.error(
          { err, orderId: order.id },
          'a payment is unreadable; check it at the provider',
        );
        if (hasChanges) await mirror.store.markUnreadable(order.id);
      }
      throw err;
    });
    const view = before && charge?.view();
    if (before && view) return { current: await mirror.add(before, view), isForgotten: false };
    const isForgotten = mustExist && charge === undefined;
    return { current: order, failed: charge?.failedRefunds, isForgotten };
  }

  /** @returns false if a failed refund has no result yet: its workflow may be about to store an earlier success. */
  async function refreshRefunds(
    { tenant, id: orderId }: OrderRow,
    failed: ReadonlyMap<unknown, string | undefined> = new Map(),
  ): Promise<boolean> {
    let isDone = true;
    for (const refund of await refundStore.ofOrder(tenant, orderId)) {
      if (refund.decision === null) await wake(refunds, refund);
      if (!failed.has(refund.key)) continue;
      isDone &&=
        refund.steps?.some((step) => step.key === refund.key && isSettled(step, 'state')) ===
          true || refund.decision !== null;
      const isOwedAgain = followsItsCall(refund);
      if (
        await refundStore.markFailedLater(tenant, refund.id, failed.get(refund.key), {
          isOwedAgain,
        })
      )
        reportFailedLater(logger, refund.input);
    }
    return isDone;
  }

  /** Tells the workflow of a cancel that the mirror has requested. If that fails, the reconciler does. */
  async function deliverCancel({ tenant, id, decision, cancelledBy }: OrderRow): Promise<void> {
    if (decision !== null || cancelledBy.cause === undefined) return;
    await orders.cancel(tenant, id).catch((err: unknown) => {
      logger.warn({ err, orderId: id }, 'a cancel is stored and will be sent later');
    });
  }

  /** A stuck compensation retries rarely, or never. Once the provider has no money left, a call can only finish it. */
  async function wakeCompensation(order: OrderRow): Promise<void> {
    const { state, amountCharged = 0 } = order.payment?.view ?? {};
    const isReturned =
      state === 'voided' ||
      state === 'declined' ||
      (amountCharged > 0 && order.money.amountRefunded >= amountCharged);
    if (!isReturned || paymentStepOf(order)?.compensationState !== 'stuck') return;
    await orders.releaseOtherRuns(order, ['payment'], '');
  }

  /** @returns false if the signal did not arrive. */
  async function wake(
    saga: Orders | Refunds,
    { tenant, id }: Pick<SagaRef, 'tenant' | 'id'>,
  ): Promise<boolean> {
    try {
      await saga.wake(tenant, id);
      return true;
    } catch (err) {
      logger.warn({ err, [saga.definition.idField]: id }, 'could not wake a workflow now');
      return false;
    }
  }
}

const partialCaptureOf = (error: unknown): PartialCapture | undefined =>
  error instanceof ReadFailed ? error.partialCapture : undefined;

/** Without a view, a refund under our key is all that a resolve can follow. */
function followsItsCall(refund: RefundRow): boolean {
  const { state, resolve } = toOwnRefund(refund);
  const terms = state === 'resolved' ? termsOf(resolve) : undefined;
  return terms?.view === null && followsOwnCall(terms);
}
