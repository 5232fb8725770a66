/** Works out how much of each held resolve the provider shows. resolve-covers.ts defines the terms. */
import { amountDisputed } from '../../dispute.ts';
import { totalOf } from '../../money.ts';
import type { ReportedRefund } from '../../payment-contract.ts';
import { isDashboardRefund, refundUnder } from '../../payment-view.ts';
import { isLive } from '../../refund.ts';
import { decidedPartOf } from '../facts/money-actions.ts';
import { asIfFinal, dashboardRefundsFor } from '../facts/order-facts.ts';
import type { OrderFacts, OwnRefund } from '../facts/order-facts.ts';
import { providerRefundsOf } from '../facts/payment-record.ts';
import type { PaymentRecord } from '../facts/payment-record.ts';
import { isPaidOutside } from '../facts/resolve-terms.ts';
import type { PaidBy, ResolveTerms } from '../facts/resolve-terms.ts';
import { balanceAt } from './balance.ts';
import { outsidePaymentsOf } from './outside-payments.ts';
import { coversOf, restOf } from './resolve-covers.ts';

export interface Due {
  /** What is still to pay. It is never more than the provider's balance, less what was paid outside. */
  readonly amount: number;
  /** Whether the provider has paid all the money, or none is left to return. */
  readonly isPaid: boolean;
  /** A refund that counts for it is pending, and may still fail. */
  readonly isPending?: true;
  /** The money that it shows so far. Absent if it shows none, and if that is the call's own refund. */
  readonly paidBy?: Omit<PaidBy, 'outside'>;
}

/** A compensation returns the provider's whole balance. @param isStale whether that may be more than is known. */
export function dueOfCompensation(
  order: OrderFacts,
  record: PaymentRecord | null,
  isStale: boolean,
): Due {
  const amount = balanceAt(order, {
    view: record?.view ?? null,
    ...(isStale && { paidOutside: true }),
  });
  return { amount, isPaid: amount === 0 };
}

/** Shares the provider's money among the held resolves of own refunds, oldest first. @returns their dues by refund id. */
export function duesOfRefunds(
  order: OrderFacts,
  refunds: readonly OwnRefund[],
  record: PaymentRecord | null,
): Map<string, Due> {
  const heldSince = ({ hold }: OwnRefund): string => hold?.at ?? '';
  const held = refunds
    .filter(waitsForMoney)
    .sort((one, other) => heldSince(one).localeCompare(heldSince(other)));
  if (held.length === 0) return new Map();
  const free = freeMoneyOf(order, refunds, record, held[0]?.hold?.at ?? '');
  const balance = record ? balanceAt(order, { view: record.view }) : Infinity;
  const unreturned = Math.max(0, balance - free.paidOutside);
  let unpromised = unreturned;
  for (const { own, amount } of free.promised)
    take(dashboardRefundsFor(own, record).filter(free.precedesHolds), amount);
  return new Map(held.map((one) => [one.id, dueOf(one)]));

  function dueOf(own: OwnRefund): Due {
    const sent = refundUnder(own.key, record?.view);
    if (sent?.status === 'succeeded') return { amount: 0, isPaid: true };
    // The view may be older than the call's answer.
    if (sent ? sent.status === 'pending' : own.isWaiting)
      return { amount: 0, isPaid: false, isPending: true };

    const later = take(dashboardRefundsFor(own, record), own.amount);
    const disputed = Math.min(free.disputed, own.amount - totalOf(later));
    free.disputed -= disputed;
    const rest = own.amount - totalOf(later) - disputed;
    const amount = Math.min(rest, unpromised);
    unpromised -= amount;
    // A request for $10 of $45 did not know of an earlier dashboard refund of $40. Then $5 is due, and that refund pays $5.
    const unnamed = providerRefundsOf(record).filter(({ id }) => !own.inAdditionTo?.includes(id));
    const earlier = take(unnamed.reverse(), rest - amount);
    const parts = [...later, ...earlier];
    const isPending = providerRefundsOf(record).some(
      ({ id, status }) => status === 'pending' && parts.some((part) => part.id === id),
    );
    const isPaid = !isPending && (rest === totalOf(earlier) || unreturned === 0);
    const showsMoney = isPaid || parts.length > 0 || disputed > 0;
    return {
      amount,
      isPaid,
      ...(isPending && { isPending }),
      ...(showsMoney && { paidBy: { refunds: parts, disputed } }),
    };
  }

  function take(candidates: readonly ReportedRefund[], wanted: number): PaidBy['refunds'] {
    const parts: PaidBy['refunds'][number][] = [];
    for (const { id } of candidates) {
      const available = free.refunds.get(id) ?? 0;
      const amount = Math.min(available, wanted - totalOf(parts));
      if (amount <= 0) continue;
      free.refunds.set(id, available - amount);
      parts.push({ id, amount });
    }
    return parts;
  }
}

const waitsForMoney = ({ state, resolve, hold }: OwnRefund): boolean =>
  state === 'stuck' && !resolve && hold !== undefined && !hold.terms && !hold.withdraws;

/** A hold that is yet to be stored comes after all others. */
const NEW_HOLD = { who: '', why: '', at: '9999-01-01T00:00:00.000Z' };

/**
 * What would be due if an operator resolved a stuck refund now.
 *
 * @param inAdditionTo the dashboard refunds that the resolve declares to be other money.
 * @returns undefined unless the refund's call is stuck, and has no resolve that has taken effect.
 */
export function dueOfResolve(
  order: OrderFacts,
  refunds: readonly OwnRefund[],
  record: PaymentRecord | null,
  refundId: string,
  inAdditionTo: readonly string[] = [],
): Due | undefined {
  const asHeld = (own: OwnRefund): OwnRefund => ({
    ...own,
    hold: own.hold && !own.hold.withdraws ? own.hold : NEW_HOLD,
    inAdditionTo: [...(own.inAdditionTo ?? []), ...inAdditionTo],
  });
  const all = refunds.map((own) => (own.id === refundId ? asHeld(own) : own));
  return duesOfRefunds(order, all, record).get(refundId);
}

/**
 * Completes the terms of a refund's resolve with what has paid it. A payment outside always has `paidBy`, because it may be
 * less than the refund: $5 of $10, if only $5 of the charge is left.
 */
export function termsWith(
  terms: ResolveTerms,
  due: Due | undefined,
  inAdditionTo: readonly string[] | undefined,
): ResolveTerms {
  const paidBy = due?.paidBy ?? (terms.paidOutside && { refunds: [], disputed: 0 });
  return {
    ...terms,
    ...(due && paidBy && { paidBy: { ...paidBy, outside: due.amount } }),
    ...(inAdditionTo && { inAdditionTo }),
  };
}

/** The parts of dashboard refunds that holds have taken so far. */
export const partsOfDues = (dues: ReadonlyMap<string, Due>): PaidBy['refunds'] =>
  [...dues.values()].flatMap(({ paidBy }) => paidBy?.refunds ?? []);

interface FreeMoney {
  /** What no resolve or decision counts of each live dashboard refund, by id. */
  readonly refunds: Map<string, number>;
  disputed: number;
  readonly paidOutside: number;
  /** The resolves on an operator's word that no refund is linked with. They may have been paid in other amounts. */
  readonly promised: readonly { readonly own: OwnRefund; readonly amount: number }[];
  readonly precedesHolds: (refund: ReportedRefund) => boolean;
}

/**
 * A resolve of $10 on an operator's word keeps its count without a refund. So a dashboard refund of $10 that follows a
 * hold's instruction goes to the holds, and only an earlier one goes to that resolve first.
 */
function freeMoneyOf(
  order: OrderFacts,
  refunds: readonly OwnRefund[],
  record: PaymentRecord | null,
  heldSince: string,
): FreeMoney {
  const final = refunds.map(asIfFinal);
  const all = coversOf(order, final, record);
  const covers = [...all.refunds.values(), ...all.settlements, all.compensation ?? []].flat();
  const precedesHolds = ({ createdAt }: ReportedRefund): boolean =>
    Date.parse(createdAt) < Date.parse(heldSince);
  const free = providerRefundsOf(record)
    .filter((one) => isDashboardRefund(one) && isLive(one))
    .filter((one) => !precedesHolds(one) || !covers.some(({ linked }) => linked === one));
  const live = final.filter(isLive).flatMap((own) => {
    const cover = all.refunds.get(own.id);
    return cover ? { own, ...cover } : [];
  });
  const disputed = live.reduce(
    (rest, one) => rest - (one.disputed ?? 0),
    amountDisputed(record?.view.dispute),
  );
  return {
    refunds: new Map(
      free.map((one) => [one.id, restOf(one, covers) - decidedPartOf(order.moneyActions, one.id)]),
    ),
    disputed: Math.max(0, disputed),
    paidOutside: totalOf(outsidePaymentsOf(all)),
    promised: live
      .filter(({ linked, resolve }) => linked === undefined && !isPaidOutside(resolve))
      .map(({ own, byOperator }) => ({ own, amount: byOperator })),
    precedesHolds,
  };
}
