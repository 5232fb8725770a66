/**
 * Stops a refund that someone may have made at the provider already. Two refunds of one amount can both be meant, so an
 * operator decides.
 *
 * The guard runs in the worker, because the payment service cannot tell an operator's retry from an automatic one. A
 * compensation needs no guard, because it refunds only what remains.
 */
import { isLive, dashboardRefundsLike, refundUnder } from '../../domain/money-facts.js';
import { reasonOf } from '../../util/reason-of.js';
import { whyNotSent } from '../refund-documents.js';
import type { PaymentStore } from '../store/payments.js';
import { openWarningOf, retriesOf, toOwnRefund } from '../store/refund-rows.js';
import type { RefundStore } from '../store/refunds.js';
import type { PaymentUpdates } from './payment-updates.js';

/** The request has just read the payment, so a first attempt within this time does not. */
const FRESH_MS = 3_000;

/**
 * @returns why the refund needs an operator, or undefined if it may be sent.
 * @throws Error if that cannot be known now.
 */
export type DuplicateGuard = (
  orderId: string,
  key: string,
  attempt: number,
) => Promise<string | undefined>;

export function createDuplicateGuard(
  store: PaymentStore,
  refundStore: RefundStore,
  updates: Pick<PaymentUpdates, 'fresh'>,
): DuplicateGuard {
  return async (orderId, key, attempt) => {
    const state = await store.read(orderId);
    const refunds = state && (await refundStore.ofOrder(state.order.tenant, orderId));
    const refund = refunds?.find((one) => one.key === key);
    if (!state || !refund) throw new Error('Not sent yet: the order or the refund has no row');
    // A repeat of a refund that the provider has only asks for its state.
    if (refund.reported) return undefined;

    const isFirst = attempt === 1 && refund.steps === null && refund.compensatedBy === null;
    const isFresh =
      isFirst && Math.abs(state.now.getTime() - refund.createdAt.getTime()) < FRESH_MS;
    const { payment } = isFresh ? state.order : await updates.fresh(state.order).catch(notSent);
    const refundIds = dashboardRefundsLike(toOwnRefund(refund), payment)
      .filter(isLive)
      .map(({ id }) => id);
    if (refundIds.length === 0 || refundUnder(key, payment?.view)) return undefined;

    const wasWarned = refundIds.every((id) => refund.duplicateWarning?.refundIds.includes(id));
    if (wasWarned && openWarningOf(refund) === undefined) return undefined;
    if (!wasWarned)
      await refundStore.storeWarning(refund, { refundIds, retries: retriesOf(refund).length });
    return whyNotSent(refund, refundIds);
  };
}

function notSent(cause: unknown): never {
  throw new Error(`Not sent yet, because the payment cannot be read: ${reasonOf(cause)}`);
}
