/** Works out how much of each held resolve the provider shows. resolve-covers.ts defines the terms. */
import { amountDisputed } from '../dispute.ts';
import {
  dashboardRefundsFor,
  isDashboardRefund,
  isLive,
  providerRefundsOf,
  refundUnder,
  totalOf,
} from './money-facts.ts';
import type { OrderFacts, OwnRefund, PaymentRecord } from './money-facts.ts';
import type { ReportedRefund } from '../payment-contract.ts';
import { coversOf, balanceAt, restOf } from './resolve-covers.ts';
import { isPaidOutside } from './resolve-terms.ts';
import type { PaidBy } from './resolve-terms.ts';

export interface Due {
  /** What is still to pay. It is never more than the provider holds. */
  readonly amount: number;
  /** Whether the provider shows all the money, or holds none. */
  readonly isPaid: boolean;
  /** The money that it shows so far. Absent if it shows none, and if that is the call's own refund. */
  readonly paidBy?: Omit<PaidBy, 'outside'>;
}

/** A compensation returns whatever the provider holds. @param isStale whether the provider may hold more than is known. */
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
    .filter(({ state, resolve, hold }) => state === 'stuck' && !resolve && hold && !hold.terms)
    .sort((one, other) => heldSince(one).localeCompare(heldSince(other)));
  const free = freeMoneyOf(order, refunds, record, held[0]?.hold?.at ?? '');
  const atProvider = record ? balanceAt(order, { view: record.view }) : Infinity;
  let unpromised = atProvider;
  for (const { own, amount } of free.promised)
    take(dashboardRefundsFor(own, record).filter(free.precedesHolds), amount);
  return new Map(held.map((one) => [one.id, dueOf(one)]));

  function dueOf(own: OwnRefund): Due {
    const sent = refundUnder(own.key, record?.view);
    if (sent && isLive(sent)) return { amount: 0, isPaid: true };

    const later = take(dashboardRefundsFor(own, record), own.amount);
    const disputed = Math.min(free.disputed, own.amount - totalOf(later));
    free.disputed -= disputed;
    const rest = own.amount - totalOf(later) - disputed;
    const amount = Math.min(rest, unpromised);
    unpromised -= amount;
    // The provider holds less than is owed if the request did not know of an earlier dashboard refund.
    const unnamed = providerRefundsOf(record).filter(({ id }) => !own.inAdditionTo?.includes(id));
    const earlier = take(unnamed.reverse(), rest - amount);
    const parts = [...later, ...earlier];
    const isPaid = rest === totalOf(earlier) || atProvider === 0;
    const showsMoney = isPaid || parts.length > 0 || disputed > 0;
    return { amount, isPaid, ...(showsMoney && { paidBy: { refunds: parts, disputed } }) };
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

interface FreeMoney {
  /** What no resolve counts of each live dashboard refund, by id. */
  readonly refunds: Map<string, number>;
  disputed: number;
  /** The resolves on an operator's word that no refund is linked with. They may have been paid in other amounts. */
  readonly promised: readonly { readonly own: OwnRefund; readonly amount: number }[];
  readonly precedesHolds: (refund: ReportedRefund) => boolean;
}

/**
 * A resolve on an operator's word keeps its count without a refund. So a refund that follows a hold's instruction goes to
 * the holds, and only an earlier one to that resolve first.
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
    refunds: new Map(free.map((one) => [one.id, restOf(one, covers)])),
    disputed: Math.max(0, disputed),
    promised: live
      .filter(({ linked, resolve }) => linked === undefined && !isPaidOutside(resolve))
      .map(({ own, byOperator }) => ({ own, amount: byOperator })),
    precedesHolds,
  };
}

/** A resolve that has taken effect becomes final once no attempt is in flight. */
function asIfFinal(own: OwnRefund): OwnRefund {
  const { state, hold } = own;
  const resolve = own.resolve ?? (hold?.terms && { ...hold, action: 'resolve' as const });
  return state === 'stuck' && resolve ? { ...own, state: 'resolved', resolve } : own;
}
