/** Works out how each resolve counts, by the rules in INTERNALS.md#the-money-of-a-resolve. */
import type { Intervention } from '../../../saga/model/index.ts';
import { rulesOutRefunds } from '../../dispute.ts';
import { totalOf } from '../../money.ts';
import type { PaymentView, ReportedRefund } from '../../payment-contract.ts';
import { paymentStepOf, resolveOf } from '../../payment-steps.ts';
import { failureCodeOf, isDashboardRefund, sameIn } from '../../payment-view.ts';
import { isLive } from '../../refund.ts';
import { followsOwnCall, viewAt } from '../facts/older-data.ts';
import { dashboardRefundsLike, isEnded } from '../facts/order-facts.ts';
import type { Facts, OwnRefund } from '../facts/order-facts.ts';
import { providerRefundsOf } from '../facts/payment-record.ts';
import type { Settlement } from '../facts/payment-record.ts';
import { termsOf } from '../facts/resolve-terms.ts';
import type { PaidBy, ResolveTerms } from '../facts/resolve-terms.ts';
import { balanceAt } from './balance.ts';

/** How one resolve counts. */
export interface Cover {
  /** The operator's resolve, unless a restore has lost it. */
  readonly resolve: Intervention | undefined;
  /** What counts as returned by the operator. The rest follows the provider. */
  readonly byOperator: number;
  /** The provider's refund that is the same money. */
  readonly linked?: ReportedRefund | undefined;
  /** The state of the dispute, if one had taken the refund's money back. */
  readonly dispute?: 'stands' | 'won';
  /** How much of the refund that dispute had taken. */
  readonly disputed?: number;
  /** The dashboard refunds that a held resolve has taken, each with the amount of its part. */
  readonly parts?: readonly ReportedRefund[];
  /** The parts and what the operator has paid are no longer this refund's money, and count as refunds of their own. */
  readonly isReleased?: boolean;
}

export interface Covers {
  /** The covers of own refunds, by refund id. */
  readonly refunds: ReadonlyMap<string, Cover>;
  readonly compensation: Cover | undefined;
  /** The covers of the settlements of `money-kept` and of failed refunds. */
  readonly settlements: readonly Cover[];
}

export function coversOf({ order, refunds, record }: Facts): Covers {
  const reported = providerRefundsOf(record);
  const resolved = refunds.filter(isResolved);
  const partIds = new Set(
    resolved.flatMap((one) => paidByOf(one)?.refunds ?? []).map(({ id }) => id),
  );
  const taken = new Set(reported.filter(({ id }) => partIds.has(id)));
  const payment = paymentStepOf(order);
  return {
    refunds: new Map(resolved.sort(byLinkOrder).map((one) => [one.id, ofRefund(one)])),
    compensation:
      payment?.compensationState === 'resolved' ? ofCompensation(resolveOf(payment)) : undefined,
    settlements: [...(record?.settlements ?? []), ...(order.settledRefunds ?? [])].map(
      ofSettlement,
    ),
  };

  /** Each of the provider's refunds is linked at most once. */
  function link(candidates: readonly ReportedRefund[]): ReportedRefund | undefined {
    const free = candidates.find((one) => !taken.has(one));
    if (free !== undefined) taken.add(free);
    return free;
  }

  function ofRefund(own: OwnRefund): Cover {
    const { resolve, amount } = own;
    const terms = own.state === 'resolved' ? termsOf(resolve) : undefined;
    const sent = reported.filter(({ refundKey }) => refundKey === own.key);
    const candidates = [...sent, ...dashboardRefundsLike(own, record)];
    if (terms === undefined) {
      // The operator may have paid for a refund that failed, so a failure frees nothing.
      const linked = link(candidates.filter(isLive));
      return { resolve, linked, byOperator: linked?.status === 'succeeded' ? 0 : amount };
    }
    if (terms.paidBy) return ofParts(own, terms, terms.paidBy);
    if (!followsOwnCall(terms)) return { resolve, byOperator: amount };

    const { view, paidOutside } = terms;
    const wasDisputed = !paidOutside && rulesOutRefunds(view?.dispute);
    const linked = link(
      (paidOutside ? sent : candidates).filter((one) => {
        const then = sameIn(view, one);
        // A refund that someone makes after the dispute is other money.
        return then ? isLive(then) : !wasDisputed || sent.includes(one);
      }),
    );
    if (linked !== undefined) return { resolve, linked, byOperator: 0 };
    if (!wasDisputed) return { resolve, byOperator: amount };
    return { resolve, byOperator: 0, dispute: disputeSince(view), disputed: amount };
  }

  function ofParts(own: OwnRefund, { view }: ResolveTerms, paidBy: PaidBy): Cover {
    const { resolve } = own;
    const { disputed, outside } = paidBy;
    // After a restore, the stored view can be older than the resolve.
    const known = [...reported, ...(view?.providerRefunds ?? [])];
    const parts = paidBy.refunds.flatMap(({ id, amount }) => {
      const whole = known.find((one) => one.id === id);
      return whole ? { ...whole, amount } : [];
    });
    const sent = reported.find(
      (one) => one.refundKey === own.key && wasLive(one) && sameIn(view, one)?.status !== 'failed',
    );
    if (sent) return { resolve, linked: sent, byOperator: 0, parts, isReleased: true };

    const dispute = disputed > 0 ? disputeSince(view) : undefined;
    const cover = { resolve, byOperator: outside, parts, ...(dispute && { dispute, disputed }) };
    const failed = parts.find((one) => !isLive(one));
    if (failed || dispute === 'won' || !isLive(own))
      return { ...cover, linked: failed, isReleased: true };
    const isAllRefunded = outside === 0 && disputed === 0;
    const slowest = parts.find(({ status }) => status === 'pending') ?? parts[0];
    return { ...cover, linked: isAllRefunded ? slowest : undefined };
  }

  function wasLive(one: ReportedRefund): boolean {
    const seen = record?.seenAt ?? {};
    return isLive(one) || `${one.id}:pending` in seen || `${one.id}:succeeded` in seen;
  }

  /** After a restore, the stored view can be older than the resolve. */
  function disputeSince(then: PaymentView | null): 'stands' | 'won' {
    const isCurrent = record !== null && record.view.version >= (then?.version ?? 0);
    const isWon =
      isCurrent && record.view.dispute !== null && !rulesOutRefunds(record.view.dispute);
    return isWon ? 'won' : 'stands';
  }

  function ofCompensation(resolve: Intervention | undefined): Cover {
    const terms = termsOf(resolve) ?? { view: record && viewAt(record, resolve?.at ?? '') };
    // Our own refund counts as pending at the resolve, even if it came to light later.
    const late = reported.filter((one) => one.isCompensation && !sameIn(terms.view, one));
    const amount = balanceAt(order, terms) - (followsOwnCall(terms) ? totalOf(late) : 0);
    return withLaterRefund({ resolve, byOperator: Math.max(0, amount) }, terms);
  }

  function ofSettlement(resolve: Settlement): Cover {
    return withLaterRefund({ resolve, byOperator: resolve.amount }, termsOf(resolve));
  }

  /** The operator may return a cancelled order's money with one refund at the provider. */
  function withLaterRefund(cover: Cover, terms: ResolveTerms | undefined): Cover {
    if (terms === undefined || terms.paidOutside) return cover;
    const linked = link(
      reported.filter(
        (one) =>
          isDashboardRefund(one) && one.amount === cover.byOperator && !sameIn(terms.view, one),
      ),
    );
    return linked ? { ...cover, linked, byOperator: 0 } : cover;
  }
}

/** The failure code of a resolved refund whose money has come back to the shop. Undefined for any other. */
export function whyOwedAgain({ linked, dispute }: Cover): string | undefined {
  return dispute === 'won' ? 'charge_disputed' : failureCodeOf(linked);
}

export const listOf = ({ refunds, compensation, settlements }: Covers): Cover[] =>
  [...refunds.values(), compensation ?? [], ...settlements].flat();

/** The provider's refunds that count whole for a resolve. */
export const linkedIdsOf = (covers: Covers): string[] =>
  listOf(covers).flatMap(({ linked, parts }) => (linked && !parts ? linked.id : []));

/** The parts of dashboard refunds that resolves have taken. */
export const partsOf = (covers: Iterable<Cover>): ReportedRefund[] =>
  [...covers].flatMap(({ parts = [] }) => parts);

export const totalByOperator = (covers: readonly Cover[]): number =>
  covers.reduce((sum, { byOperator }) => sum + byOperator, 0);

/** A later resolve must not take the refund that an earlier one was told of. Those without terms keep their order. */
function byLinkOrder(one: OwnRefund, other: OwnRefund): number {
  const timeOf = ({ resolve }: OwnRefund): number =>
    resolve && termsOf(resolve) ? Date.parse(resolve.at) : 0;
  return timeOf(one) - timeOf(other);
}

const paidByOf = ({ state, resolve }: OwnRefund): PaidBy | undefined =>
  state === 'resolved' ? termsOf(resolve)?.paidBy : undefined;

/** An operator may also have paid for a refund whose result is lost. */
const isResolved = (own: OwnRefund): boolean =>
  (own.state === 'resolved' || own.state === 'unknown') && isEnded(own);
