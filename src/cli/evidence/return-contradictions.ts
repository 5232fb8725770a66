/** What the customer has got back. The sums come from the provider's records and the resolves, and not from the order's amounts. */
import {
  dashboardRefundsSince,
  isPaidOutside,
  resolvedOf,
  termsOf,
  viewAt,
  withView,
} from '../../domain/account/index.ts';
import type { Allocation, Cover, PaymentRecord, Resolved } from '../../domain/account/index.ts';
import { amountDisputed } from '../../domain/dispute.ts';
import { totalOf } from '../../domain/money.ts';
import type { ReportedRefund } from '../../domain/payment-contract.ts';
import { isDashboardRefund, sameIn } from '../../domain/payment-view.ts';
import { isLive } from '../../domain/refund.ts';
import { documentOfReported } from '../../orders/refund-documents.ts';
import { withPayment } from '../../orders/store/order-rows.ts';
import { entriesOf, totalOf as totalInLedger } from './evidence.ts';
import type { Evidence } from './evidence.ts';

export const ASK = 'ask its operator whether they have paid';

export function returnContradictions(evidence: Evidence): readonly string[] {
  const allocation = currentAllocation(evidence);
  const { record } = allocation;
  const all = resolvedOf(allocation);
  if (record === null) return excessByLedger(evidence, all);
  return [
    ...excess(record, all),
    ...unlinked(evidence, record, all),
    ...all.flatMap((one) => [...sentAnyway(one), ...blindShortfall(evidence, record, one)]),
    ...disputeShortfall(allocation),
  ];
}

/** The order's allocation after a read of its payment now. It has no record if the service reports no view. */
export function currentAllocation({ order, refunds, charge }: Evidence): Allocation {
  const view = charge.view && { ...charge.view, version: Infinity };
  const record = view && withView(order.payment, { view, followsCompensation: true }, new Date());
  return withPayment(order, refunds, record ?? null).allocation;
}

const byOperators = (covers: readonly Cover[]): number =>
  covers.reduce((sum, { byOperator }) => sum + byOperator, 0);

/** An open dispute does not count, because the shop can still counter it with its refunds. */
function excess({ view }: PaymentRecord, all: readonly Resolved[]): string[] {
  const refunded = totalOf(view.providerRefunds.filter(({ status }) => status === 'succeeded'));
  const lost = view.dispute?.status === 'lost' ? view.dispute.amount : 0;
  // A resolve without terms does not say whether it was made because of the dispute, and then nobody paid.
  const paid = all.filter(({ resolve, hasCall }) => lost === 0 || !hasCall || termsOf(resolve));
  return excessText(view.amountCharged, { refunds: refunded, 'a lost dispute': lost }, paid);
}

/** A ledger cannot tell which refund belongs to a resolve, so only `paidOutside` counts. */
function excessByLedger({ payment }: Evidence, all: readonly Resolved[]): string[] {
  const paid = all.filter(({ resolve }) => isPaidOutside(resolve));
  const refunds = totalInLedger(entriesOf(payment, 'refund'));
  return byOperators(paid) > 0
    ? excessText(totalInLedger(entriesOf(payment, 'charge')), { refunds }, paid)
    : [];
}

function excessText(
  charged: number,
  byProvider: Readonly<Record<string, number>>,
  paid: readonly Cover[],
): string[] {
  const ways = Object.entries({ ...byProvider, resolves: byOperators(paid) }).filter(
    ([, amount]) => amount > 0,
  );
  const returned = ways.reduce((sum, [, amount]) => sum + amount, 0);
  const how = ways.map(([way, amount]) => `${amount} by ${way}`).join(', ');
  // Without `paidOutside`, the operator may have paid with one of the refunds.
  const unsure = byOperators(paid.filter(({ resolve }) => !isPaidOutside(resolve)));
  const verb = returned - unsure > charged ? 'has' : 'may have';
  return returned > charged
    ? [`the order ${verb} returned ${returned}, more than its charge of ${charged}: ${how}`]
    : [];
}

function unlinked({ order }: Evidence, record: PaymentRecord, all: readonly Resolved[]): string[] {
  const taken = all.flatMap(({ parts = [] }) => parts);
  const isFree = (refund: ReportedRefund): boolean =>
    refund.amount > totalOf(taken.filter(({ id }) => id === refund.id)) &&
    !all.some(({ linked }) => linked === refund);
  const isSettled = (refund: ReportedRefund): boolean =>
    order.settledRefunds.some(
      ({ refundId }) => refundId === documentOfReported(order, refund).refundId,
    );
  return all.flatMap(({ name, resolve, isRepeatable, byOperator }) => {
    if (resolve === undefined || isPaidOutside(resolve) || !isRepeatable) return [];
    const terms = termsOf(resolve);
    return dashboardRefundsSince(record, new Date(resolve.at))
      .filter((one) => isFree(one) && !sameIn(terms?.view ?? null, one))
      .flatMap((one) => {
        const subject = `${name} was resolved, and the later refund ${one.id} of ${one.amount} at the provider`;
        if (isLive(one))
          return `${subject} is not linked with it, so the same money may count twice`;
        return terms && byOperator > 0 && !isSettled(one) ? `${subject} has failed: ${ASK}` : [];
      });
  });
}

/** The operator may have paid all the same, or may have left it to a refund that then failed. */
function sentAnyway({ name, resolve, related }: Resolved): string[] {
  const terms = termsOf(resolve);
  if (!terms?.paidOutside) return [];
  return related
    .filter((one) => !isDashboardRefund(one) && !sameIn(terms.view, one))
    .map(
      ({ id, status }) =>
        `${name} was resolved as paid outside, and its call has also made the refund ${id} (${status}): ${ASK}`,
    );
}

/** A resolve without terms, or with a stale view, counts as paid, although its operator may have left the money to the provider. */
function blindShortfall({ order }: Evidence, record: PaymentRecord, resolved: Resolved): string[] {
  const { name, resolve, related, linked, hasCall, byOperator } = resolved;
  const terms = termsOf(resolve);
  const isBlind = terms ? terms.isStale && !terms.paidOutside && byOperator > 0 : hasCall;
  if (resolve === undefined || !isBlind || (linked && isLive(linked))) return [];
  const { amountCharged, providerRefunds, dispute } = record.view;
  const balance = amountCharged - totalOf(providerRefunds.filter(isLive)) - amountDisputed(dispute);
  if (hasCall && balance <= order.money.amountKept + totalOf(record.settlements)) return [];
  const then = terms ? terms.view : viewAt(record, resolve.at);
  const when = terms ? 'while the payment could not be read' : 'without a record of who pays';
  const causes = [
    ...related
      .filter((one) => !isLive(one) && sameIn(then, one)?.status !== 'failed')
      .map(({ id, amount }) => `the provider’s refund ${id} of ${amount} has failed`),
    ...(dispute?.status === 'won' && terms?.view?.dispute?.status !== 'won'
      ? ['the dispute is won']
      : []),
  ];
  return causes.map(
    (cause) => `${name} was resolved ${when} and counts as paid, but ${cause}: ${ASK}`,
  );
}

/** A resolve that was not held follows a dispute as a whole, although the dispute may be of less. */
function disputeShortfall({ refunds, covers, dispute }: Allocation): string[] {
  const left = refunds
    .filter(isLive)
    .reduce((sum, { id }) => sum + (covers.refunds.get(id)?.disputed ?? 0), 0);
  return dispute?.status === 'lost' && left > dispute.amount
    ? [
        `refunds of ${left} were resolved during a dispute, which has returned only ${dispute.amount}`,
      ]
    : [];
}
