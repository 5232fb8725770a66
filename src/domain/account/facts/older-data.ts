/** The rules for stored data that lacks what is stored today. A new order needs none of them. */
import { totalOf } from '../../money.ts';
import type { PaymentView, ReportedRefund } from '../../payment-contract.ts';
import { isKnownCharged, paymentStepOf, resolveOf } from '../../payment-steps.ts';
import type { OrderFacts } from './order-facts.ts';
import type { PaymentRecord } from './payment-record.ts';
import type { ResolveTerms } from './resolve-terms.ts';

export const predatesAccount = ({ accountSince }: OrderFacts, atMs: number): boolean =>
  atMs < (accountSince?.getTime() ?? -Infinity);

/** Whether a refund that the stuck call has made is the same money as the resolve. */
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
