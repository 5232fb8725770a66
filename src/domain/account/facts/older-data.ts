/** The rules for stored data that lacks what is stored today. */
import { totalOf } from '../../money.ts';
import type { PaymentView, ReportedRefund } from '../../payment-contract.ts';
import {
  compensationOutcomeOf,
  isKnownCharged,
  paymentStepOf,
  resolveOf,
} from '../../payment-steps.ts';
import type { Part } from './money-actions.ts';
import type { OrderFacts, SettledRefund } from './order-facts.ts';
import { factOfStatus } from './payment-record.ts';
import type { PaymentRecord } from './payment-record.ts';
import type { ResolveTerms } from './resolve-terms.ts';

export const predatesAccount = ({ accountSince }: OrderFacts, atMs: number): boolean =>
  atMs < (accountSince?.getTime() ?? -Infinity);

/** Whether the stuck call's own refund is the same money as the resolve. Some stored terms lack `followsCall`. */
export const followsOwnCall = ({ paidOutside, followsCall }: ResolveTerms): boolean =>
  !paidOutside || followsCall === true;

/** Estimates an earlier view, for a resolve without terms. */
export function viewAt({ view, seenAt }: PaymentRecord, at: string): PaymentView {
  const wasSeen = (fact: string): boolean => Date.parse(seenAt[fact] ?? '') <= Date.parse(at);
  const statuses = ['failed', 'succeeded', 'pending'] as const;
  return {
    ...view,
    amountCharged: wasSeen('charge') ? view.amountCharged : 0,
    providerRefunds: view.providerRefunds.flatMap((one) => {
      const status = statuses.find((then) => wasSeen(`${one.id}:${then}`));
      return status === undefined ? [] : { ...one, status };
    }),
  };
}

/**
 * The most that a resolve without terms leaves owed. It covers the provider's balance at the time. So it covers
 * neither a payment that arrives later, nor a refund that had succeeded and fails later.
 */
export function leftByOlderResolve(
  order: OrderFacts,
  { seenAt }: PaymentRecord,
  refunds: readonly ReportedRefund[],
): number {
  const resolve = resolveOf(paymentStepOf(order));
  const seenMs = (fact: string): number => Date.parse(seenAt[fact] ?? '');
  const wasSeen = (fact: string): boolean => seenMs(fact) <= Date.parse(resolve?.at ?? '');
  if (!wasSeen('charge') && !isKnownCharged(order.steps ?? [])) return Infinity;
  const lost = refunds.filter(
    ({ id, status }) => status === 'failed' && wasSeen(`${id}:succeeded`),
  );
  const lostMs = Math.min(...lost.map(({ id }) => seenMs(`${id}:failed`)));
  const replacements = refunds.filter(
    ({ id, status }) => status !== 'failed' && seenMs(id) >= lostMs,
  );
  return totalOf(lost) - totalOf(replacements);
}

/** Some stored rows have no compensation outcome. In those, a charge that was compensated was refunded. */
export function wasRefunded(order: OrderFacts): boolean {
  const payment = paymentStepOf(order);
  if (payment === undefined) return false;
  const isReversed =
    payment.state === 'done' && payment.compensationState === 'done' && !order.input.capture;
  return (compensationOutcomeOf(payment) ?? (isReversed && 'refunded')) === 'refunded';
}

/** Some stored records lack the time of their dispute's status. @param changedAt when the dispute last changed. */
export function withDisputeTime(
  record: PaymentRecord,
  changedAt: string | undefined,
): PaymentRecord {
  const { view, seenAt } = record;
  const fact = view.dispute && factOfStatus(view.dispute);
  if (!fact || fact in seenAt || changedAt === undefined) return record;
  return { ...record, seenAt: { ...seenAt, [fact]: new Date(changedAt).toISOString() } };
}

/**
 * Stored refunds from before `accountSince` name no debt, and keep the count that they had: they replace the earlier
 * failures by their sum, the oldest first. After failures of $5 and $7, a refund of $6 leaves $6 of the $7 owed.
 *
 * @returns each refund and settlement, oldest first, with the failed refunds that it pays in turn.
 */
export function paymentsBySum<
  Later extends { readonly refund: Part; readonly atMs: number },
  Failed extends Later & {
    readonly refundId: string;
    readonly failure: { readonly knownMs: number };
  },
>(
  failed: readonly Failed[],
  attempts: readonly Later[],
  settled: readonly SettledRefund[],
  mayReplace: (attempt: Later, debt: Failed) => boolean,
): { readonly id?: string; readonly amount: number; readonly pays: readonly Failed[] }[] {
  const events = [...attempts, ...settled.map((one) => ({ ...one, atMs: Date.parse(one.at) }))];
  return events
    .sort((one, other) => one.atMs - other.atMs)
    .map((event) => {
      const earlier = failed.filter(({ atMs }) => atMs <= event.atMs);
      if ('refund' in event) {
        const { id, amount } = event.refund;
        return { id, amount, pays: earlier.filter((debt) => mayReplace(event, debt)) };
      }
      // If the $10 that it names was replaced, it stands for the replacement that has failed since.
      const named = earlier.filter(({ refundId }) => refundId === event.refundId);
      const known = earlier.filter(({ failure }) => failure.knownMs <= event.atMs);
      return { amount: event.amount, pays: [...named, ...known] };
    });
}
