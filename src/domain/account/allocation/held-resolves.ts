/** Works out how much of each held resolve the provider shows. */
import { amountDisputed } from '../../dispute.ts';
import { totalOf } from '../../money.ts';
import type { OrderDispute, ReportedRefund } from '../../payment-contract.ts';
import { isDashboardRefund, refundUnder } from '../../payment-view.ts';
import { isLive } from '../../refund.ts';
import { amountIn } from '../facts/money-actions.ts';
import type { Part } from '../facts/money-actions.ts';
import { asIfFinal, dashboardRefundsFor } from '../facts/order-facts.ts';
import type { Facts, OwnRefund } from '../facts/order-facts.ts';
import { isPaidOutside } from '../facts/resolve-terms.ts';
import type { PaidBy, ResolveTerms } from '../facts/resolve-terms.ts';
import { balanceAt } from './balance.ts';
import type { Balance } from './balance.ts';
import { listOf } from './resolve-covers.ts';
import type { Covers } from './resolve-covers.ts';

export interface Due {
  /** What is still to pay. It is never more than the balance. */
  readonly amount: number;
  /** Whether the provider has paid all the money, or none is left to return. */
  readonly isPaid: boolean;
  /** A refund that counts for it is pending, and may still fail. */
  readonly isPending?: true;
  /** What a refund's resolve may pay outside the provider: `amount`, unless a refund is pending. Absent if 0. */
  readonly amountOutside?: number;
  /** The money that it shows so far. Absent if it shows none, and if that is the call's own refund. */
  readonly paidBy?: Omit<PaidBy, 'outside'>;
}

/** The part of the allocation that holds start from. */
export interface BeforeHolds extends Facts {
  /** The provider's refunds, oldest first. */
  readonly reported: readonly ReportedRefund[];
  readonly dispute: OrderDispute | null;
  /** How all resolves count, also those that a workflow has yet to take. Their money is no longer free. */
  readonly finalCovers: Covers;
  readonly balance: Balance;
  /** What resolves and decisions leave of each provider's refund, by its id. Of $12, a resolve of $10 leaves $2. */
  readonly unused: ReadonlyMap<string, number>;
  /** The live dashboard refunds that a resolve of an open own one could take, by the own one's id. */
  readonly joinable: ReadonlyMap<string, readonly ReportedRefund[]>;
}

export interface HeldMoney {
  /** What is due of each held refund, by its id. */
  readonly dues: ReadonlyMap<string, Due>;
  /** The parts of dashboard refunds that holds have taken so far. */
  readonly heldParts: readonly Part[];
  /** What earlier holds leave for each stuck refund, by its id. One without a hold comes after all holds. */
  readonly freeFor: ReadonlyMap<string, FreeMoney>;
}

/** What no resolve, decision or earlier hold counts. */
interface FreeMoney {
  /** Of each live dashboard refund, by its id. */
  readonly refunds: ReadonlyMap<string, number>;
  readonly disputed: number;
  /** What is left of the balance to ask for. */
  readonly unpromised: number;
}

/** Shares the provider's money among the held resolves of own refunds, oldest first. */
export function shareAmongHolds(known: BeforeHolds): HeldMoney {
  const stuck = known.refunds.filter((own) => asIfFinal(own).state === 'stuck');
  const held = stuck
    .flatMap((own) => (own.hold && !own.hold.withdraws ? { own, at: own.hold.at } : []))
    .sort((one, other) => one.at.localeCompare(other.at));
  const dues = new Map<string, Due>();
  const freeFor = new Map<string, FreeMoney>();
  let free = freeMoneyOf(known, held[0] ? Date.parse(held[0].at) : Infinity);
  for (const { own } of held) {
    const due = dueOf(known, own, free);
    dues.set(own.id, due);
    freeFor.set(own.id, free);
    free = {
      refunds: without(free.refunds, due.paidBy?.refunds ?? []),
      disputed: free.disputed - (due.paidBy?.disputed ?? 0),
      unpromised: free.unpromised - due.amount,
    };
  }
  for (const { id } of stuck) if (!dues.has(id)) freeFor.set(id, free);
  const heldParts = [...dues.values()].flatMap(({ paidBy }) => paidBy?.refunds ?? []);
  return { dues, heldParts, freeFor };
}

/**
 * What would be due if an operator resolved a stuck call now. A compensation returns the provider's whole balance.
 *
 * @param refundId undefined for the compensation.
 * @param isStale whether the provider may have charged more than is known.
 * @param inAdditionTo the dashboard refunds that the resolve declares to be other money.
 * @returns undefined unless the refund's call is stuck, and has no resolve that has taken effect.
 */
export function dueOfResolve(
  allocation: BeforeHolds & HeldMoney,
  refundId: string | undefined,
  {
    isStale,
    inAdditionTo = [],
  }: {
    readonly isStale?: boolean | undefined;
    readonly inAdditionTo?: readonly string[] | undefined;
  } = {},
): Due | undefined {
  const { order, refunds, record, freeFor } = allocation;
  if (refundId === undefined) {
    const amount = balanceAt(order, {
      view: record?.view ?? null,
      ...(isStale && { paidOutside: true }),
    });
    return { amount, isPaid: amount === 0 };
  }
  const own = refunds.find(({ id }) => id === refundId);
  const free = freeFor.get(refundId);
  const named = [...(own?.inAdditionTo ?? []), ...inAdditionTo];
  return own && free && dueOf(allocation, { ...own, inAdditionTo: named }, free);
}

function dueOf(
  { record, reported, joinable, balance }: BeforeHolds,
  own: OwnRefund,
  free: FreeMoney,
): Due {
  const sent = refundUnder(own.key, record?.view);
  if (sent?.status === 'succeeded') return { amount: 0, isPaid: true };
  // The view may be older than the call's answer.
  if (sent ? sent.status === 'pending' : own.isWaiting)
    return { amount: 0, isPaid: false, isPending: true };

  const named = new Set(own.inAdditionTo);
  const isUnnamed = ({ id }: ReportedRefund): boolean => !named.has(id);
  const later = take(free.refunds, joinable.get(own.id)?.filter(isUnnamed) ?? [], own.amount);
  const disputed = Math.min(free.disputed, own.amount - totalOf(later));
  const rest = own.amount - totalOf(later) - disputed;
  const amount = Math.min(rest, free.unpromised);
  // A request for $10 of $45 did not know of an earlier dashboard refund of $40. Then $5 is due, and that refund pays $5.
  const newestFirst = reported.filter(isUnnamed).reverse();
  const earlier = take(without(free.refunds, later), newestFirst, rest - amount);
  const parts = [...later, ...earlier];
  const isPending = reported.some(
    ({ id, status }) => status === 'pending' && amountIn(parts, id) > 0,
  );
  const isPaid = !isPending && (rest === totalOf(earlier) || balance.shown === 0);
  const showsMoney = isPaid || parts.length > 0 || disputed > 0;
  return {
    amount,
    isPaid,
    ...(isPending ? { isPending } : amount > 0 && { amountOutside: amount }),
    ...(showsMoney && { paidBy: { refunds: parts, disputed } }),
  };
}

/**
 * A resolve of $10 on an operator's word keeps its count without a refund. So a dashboard refund of $10 that follows a
 * hold's instruction goes to the holds, and only an earlier one goes to that resolve first.
 */
function freeMoneyOf(known: BeforeHolds, heldSinceMs: number): FreeMoney {
  const { record, reported, dispute, finalCovers, balance, unused } = known;
  const precedesHolds = ({ createdAt }: ReportedRefund): boolean =>
    Date.parse(createdAt) < heldSinceMs;
  const linkedRefunds = new Set(listOf(finalCovers).map(({ linked }) => linked));
  let refunds: FreeMoney['refunds'] = new Map(
    reported
      .filter((one) => isDashboardRefund(one) && isLive(one))
      .filter((one) => !precedesHolds(one) || !linkedRefunds.has(one))
      .map(({ id }) => [id, unused.get(id) ?? 0]),
  );
  let disputed = amountDisputed(dispute);
  for (const own of known.refunds.filter(isLive)) {
    const cover = finalCovers.refunds.get(own.id);
    disputed -= cover?.disputed ?? 0;
    // A promise that no refund is linked with may have been paid in other amounts.
    if (cover === undefined || cover.linked || isPaidOutside(cover.resolve)) continue;
    const candidates = dashboardRefundsFor(own, record).filter(precedesHolds);
    refunds = without(refunds, take(refunds, candidates, cover.byOperator));
  }
  return { refunds, disputed: Math.max(0, disputed), unpromised: balance.shown };
}

/** Takes up to `wanted` of the candidates' free money, in their order. */
function take(
  free: FreeMoney['refunds'],
  candidates: readonly ReportedRefund[],
  wanted: number,
): Part[] {
  const parts: Part[] = [];
  let rest = wanted;
  for (const { id } of candidates) {
    const amount = Math.min(free.get(id) ?? 0, rest);
    if (amount <= 0) continue;
    parts.push({ id, amount });
    rest -= amount;
  }
  return parts;
}

function without(free: FreeMoney['refunds'], parts: readonly Part[]): FreeMoney['refunds'] {
  const rest = new Map(free);
  for (const { id, amount } of parts) rest.set(id, (rest.get(id) ?? 0) - amount);
  return rest;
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
