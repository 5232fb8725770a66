/** What happens at Stripe after an order has ended: refunds in the Dashboard, disputes, and refunds that fail late. */
import { OUTSIDE } from '../checks/facts.ts';
import type { Account } from '../../test/support/fake-stripe/account.ts';
import type { DisputeStatus } from '../../test/support/fake-stripe/disputes.ts';
import type { Random } from '../../test/support/random.ts';

/** No status recurs, so each one must send an event of its own. */
const NEXT_STATUSES: Partial<Record<DisputeStatus, readonly [DisputeStatus, ...DisputeStatus[]]>> =
  {
    warning_needs_response: ['warning_closed', 'needs_response'],
    needs_response: ['under_review', 'lost'],
    under_review: ['won', 'won', 'lost'],
  };

/** The newest orders may still be sending their own refunds, which the changes then race. */
const RECENT = 30;

/** Leaves about half of the paid orders unchanged, however slowly the orders come. */
const STEPS_PER_ORDER = 0.5;

export interface EndedOrder {
  readonly orderId: string;
  readonly isConfirmed: boolean;
}

export function createAftermath(account: Account, random: Random) {
  const failedLate = new Set<string>();
  let steps = 0;
  const spared = new Set<string>();
  const undisputed = new Set<string>();
  const oneOf = <T>(items: readonly T[]): T | undefined =>
    items[random.between(0, items.length - 1)];

  function refund(intentId: string, share: number): boolean {
    const left = account.intentOf(intentId).amount - account.refunded(intentId);
    if (left === 0 || account.disputeOf(intentId)?.is_charge_refundable === false) return false;
    const note = `${OUTSIDE}${account.refunds().length}`;
    account.refund({
      payment_intent: intentId,
      amount: String(Math.ceil(left * share)),
      'metadata[note]': note,
    });
    return true;
  }

  function dispute(intentId: string): boolean {
    if (account.disputeOf(intentId) !== undefined || undisputed.has(intentId)) return false;
    const amount = Math.ceil(account.intentOf(intentId).amount * random.pick([1, 1, 0.5]));
    account.dispute(
      intentId,
      random.pick(['needs_response', 'needs_response', 'warning_needs_response']),
      { amount },
    );
    return true;
  }

  function failRefund(intentId: string): boolean {
    const paid = oneOf(account.refundsOf(intentId).filter(({ status }) => status === 'succeeded'));
    if (paid === undefined) return false;
    failedLate.add(paid.id);
    account.settleRefund(paid.id, 'failed');
    return true;
  }

  /** The paid intents of those orders that the aftermath may change, oldest first. */
  function paidOf(orders: readonly EndedOrder[]): (EndedOrder & { readonly intentId: string })[] {
    const paid = account.intents().filter(({ status }) => status === 'succeeded');
    const ids = new Map(paid.map(({ id, metadata }) => [metadata['order_id'], id]));
    return orders.flatMap((order) => {
      const intentId = ids.get(order.orderId);
      return intentId === undefined || spared.has(order.orderId) ? [] : { ...order, intentId };
    });
  }

  return {
    /** The refunds that have failed after they had succeeded. */
    failedLate: failedLate as ReadonlySet<string>,

    /** An order ignores later changes to money that an operator has settled, so the aftermath leaves it alone. */
    spare: (orderId: string): void => void spared.add(orderId),

    /**
     * For an order whose refund may be resolved. Its Dashboard refunds can still fail, but no dispute will pay the resolve.
     *
     * @returns false if it has a dispute already.
     */
    spareDisputes: (orderId: string): boolean => {
      const paid = account
        .intents()
        .find(({ status, metadata }) => status === 'succeeded' && metadata['order_id'] === orderId);
      if (paid === undefined || account.disputeOf(paid.id) !== undefined) return false;
      undisputed.add(paid.id);
      return true;
    },

    /** Makes one random change, if it finds a payment that allows it. */
    step(orders: readonly EndedOrder[]): void {
      if (steps >= orders.length * STEPS_PER_ORDER) return;
      steps += 1;
      const all = paidOf(orders);
      const pick = (
        isFit: (one: (typeof all)[number]) => boolean,
        act: (intentId: string) => unknown,
      ): void => {
        const fit = all.filter(isFit);
        const chosen = oneOf(random.chance(0.6) ? fit.slice(-RECENT) : fit);
        if (chosen !== undefined) act(chosen.intentId);
      };
      const nextOf = (intentId: string) =>
        NEXT_STATUSES[account.disputeOf(intentId)?.status ?? 'lost'];
      const failOf = (isConfirmed: boolean) => (): void =>
        pick(
          (one) => one.isConfirmed === isConfirmed && account.refunded(one.intentId) > 0,
          failRefund,
        );
      const refundSome = (): void =>
        pick(
          (one) => one.isConfirmed,
          (id) => refund(id, random.pick([0.1, 0.3, 0.5, 1])),
        );
      const advance = (): void =>
        pick(
          ({ intentId }) => nextOf(intentId) !== undefined,
          (id) => account.dispute(id, oneOf(nextOf(id) ?? [])),
        );
      const open = (): void => pick(() => true, dispute);
      const failPart = (): void => pick(({ intentId }) => undisputed.has(intentId), failRefund);
      random.pick([refundSome, refundSome, open, advance, failOf(true), failOf(false), failPart])();
    },

    /** Makes one change of each kind, each to another confirmed order. */
    plant(orders: readonly EndedOrder[]): void {
      const left = paidOf(orders).filter(({ isConfirmed }) => isConfirmed);
      for (const act of [failRefund, dispute, (id: string) => refund(id, 0.5)]) {
        left.splice(
          left.findIndex(({ intentId }) => act(intentId)),
          1,
        );
      }
      // A refund of the slow card would stay pending.
      for (const { id, status } of account.refunds())
        if (status === 'pending') account.settleRefund(id, 'succeeded');
    },
  };
}
