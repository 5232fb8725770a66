/**
 * Stops a call that returns money, if someone may have returned that money in another way. An operator then decides.
 *
 * The guard runs in the worker, because the payment service knows nothing of what operators have decided.
 */
import { formatMoney, totalOf } from '../../domain/money.ts';
import type { ReportedRefund } from '../../domain/payment-contract.ts';
import { FAILURES, HELD_BECAUSE } from '../../domain/failures.ts';
import { isOnlyAuthorized } from '../../domain/payment-steps.ts';
import { refundUnder } from '../../domain/payment-view.ts';
import type { HeldCallStore, MoneyCall } from '../../orders/store/held-calls.ts';
import { withPayment } from '../../orders/store/order-rows.ts';
import type { OrderRow } from '../../orders/store/order-rows.ts';
import type { MirrorState, PaymentStore } from '../../orders/store/payments.ts';
import { moneyStepOf } from '../../orders/store/refund-rows.ts';
import type { RefundRow } from '../../orders/store/refund-rows.ts';
import { reasonOf } from '../../util/reason-of.ts';
import type { PaymentUpdates } from '../mirror/payment-updates.ts';

/** The request has just read the payment, so a first attempt within this time does not. */
const FRESH_MS = 3_000;

/** Why an attempt is not sent. */
export interface Stop {
  readonly type: string;
  readonly message: string;
  /** The next attempt may find that the call can go on without an operator. */
  readonly isRetryable?: true;
  /** The call was free to go, so this counts as its last attempt. */
  readonly isAttempt?: true;
}

export interface RefundAttempt {
  readonly isFirst: boolean;
  readonly hasWaited: boolean;
}

const RESOLVED: Stop = { type: FAILURES.callHeld, message: HELD_BECAUSE.resolve };
const OLD: Stop = { type: FAILURES.callHeld, message: HELD_BECAUSE.oldAttempt };

export type CallGuard = ReturnType<typeof createCallGuard>;

/** @param updates undefined without the capability `changes`. */
export function createCallGuard(
  store: PaymentStore,
  calls: HeldCallStore,
  updates: Pick<PaymentUpdates, 'fresh'> | undefined,
) {
  return {
    noteAttempt: (call: MoneyCall, isRejected: boolean): Promise<void> =>
      calls.noteAttempt(call, isRejected),

    /** @returns undefined if the refund may be sent. @throws Error if the rows cannot be read. */
    async checkRefund(call: MoneyCall, attempt: RefundAttempt): Promise<Stop | undefined> {
      const { isHeld, isOld } = await calls.stateOf(call);
      if (isHeld) return RESOLVED;
      if (updates === undefined && !isOld) return undefined;
      const state = await store.read(call.orderId);
      const refund = state?.refunds.find(({ id }) => id === call.sagaId);
      if (!state || !refund) throw new Error('Not sent yet: the order or the refund has no row');
      // A repeat of a refund that the provider has only asks for its state.
      if (refundUnder(refund.key, state.order.payment?.view)) return undefined;
      const hasWaited = attempt.hasWaited || moneyStepOf(refund)?.waitingSince !== undefined;
      return isOld && !hasWaited ? OLD : checkDuplicates(state, refund, attempt);
    },

    /** A compensation refunds only what remains, so no dashboard refund stops it. */
    async checkCompensation(call: MoneyCall): Promise<Stop | undefined> {
      const { isHeld, isOld } = await calls.stateOf(call);
      if (isHeld) return RESOLVED;
      const state = isOld ? await store.read(call.orderId) : undefined;
      if (state === undefined) return undefined;
      return mayMoveMoney(state.order).then(
        (mayMove) => (mayMove ? OLD : undefined),
        () => ({ ...OLD, isRetryable: true }),
      );
    },
  };

  async function checkDuplicates(
    { order, refunds, now }: MirrorState,
    refund: RefundRow,
    attempt: RefundAttempt,
  ): Promise<Stop | undefined> {
    if (updates === undefined) return undefined;
    const isFirst = attempt.isFirst && refund.steps === null && refund.compensatedBy === null;
    const isFresh = isFirst && Math.abs(now.getTime() - refund.createdAt.getTime()) < FRESH_MS;
    let { payment } = order;
    try {
      if (!isFresh) ({ payment } = await updates.fresh(order));
    } catch (cause) {
      const message = `Not sent yet, because the payment cannot be read: ${reasonOf(cause)}`;
      return { type: FAILURES.stepUnknown, message, isRetryable: true, isAttempt: true };
    }
    const stoppedBy =
      withPayment(order, refunds, payment).allocation.stoppedBy.get(refund.id) ?? [];
    if (stoppedBy.length === 0) return undefined;
    const message = whyNotSent(stoppedBy, refund.input.currency);
    return { type: FAILURES.possibleDuplicate, message };
  }

  async function mayMoveMoney(stored: OrderRow): Promise<boolean> {
    if (updates === undefined) return !isOnlyAuthorized(stored.steps ?? []);
    return (await updates.fresh(stored)).allocation.balance.unrefunded > 0;
  }
}

/** It stays in the step's `lastError`, so it has no advice that could become wrong. */
function whyNotSent(stoppedBy: readonly ReportedRefund[], currency: string): string {
  const amount = formatMoney(totalOf(stoppedBy), currency);
  const what = stoppedBy.length === 1 ? 'a refund' : 'refunds';
  return `Not sent: someone has made ${what} of ${amount} at the provider since this one was requested (${stoppedBy.map(({ id }) => id).join(', ')}).`;
}
