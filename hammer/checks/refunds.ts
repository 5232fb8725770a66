import type { ResponseEntry, RefundDocument, Units } from '../journal.ts';
import {
  bytesOf,
  groupBy,
  hasFailedLate,
  isDashboardRefund,
  isOfRefund,
  isResolved,
  isWithdrawn,
  problemOf,
  refundIdOf,
  sum,
  totalOf,
} from './facts.ts';
import type { Facts, Request } from './facts.ts';
import { broken } from './violation.ts';
import type { Rule } from './violation.ts';

/** What must hold for the refunds of confirmed orders. */
export const REFUND_RULES: readonly Rule[] = [
  function* refundsFitTheCharge({ orders, payment }) {
    const returned = groupBy(
      payment.filter(({ kind }) => kind === 'refund'),
      ({ orderId }) => orderId,
    );
    for (const { orderId, charges, listedRefunds, reportedRefunds } of orders.values()) {
      const totals = {
        'the provider': totalOf(returned.get(orderId) ?? []),
        'the API': totalOf(
          [...listedRefunds, ...reportedRefunds].filter(({ status }) => status !== 'failed'),
        ),
      };
      for (const [witness, total] of Object.entries(totals)) {
        if (total > totalOf(charges))
          yield broken('I17', `${witness} refunded ${total} of ${totalOf(charges)}`, orderId);
      }
    }
  },

  // The provider's own cap would otherwise hide a refund that the API should have rejected.
  function* refundsFailOnlyForAReason({ orders, requests, payment, changes }) {
    const mayFail = new Set(requests.flatMap((one) => (one.mayFail === true ? [one.orderId] : [])));
    const byStaff = dashboardRefundsOf(payment, changes);
    for (const { orderId, listedRefunds } of orders.values()) {
      const { dispute, failedRefunds = [] } = changes.get(orderId) ?? {};
      // The order may not have known of these yet when it admitted the refund.
      if (dispute || byStaff(orderId) > 0 || mayFail.has(orderId)) continue;
      for (const { refundId, status } of listedRefunds.filter((one) => !isWithdrawn(one))) {
        if (status === 'failed' && !failedRefunds.some(({ key }) => key.startsWith(refundId)))
          yield broken('I17', `${refundId} was admitted, and the provider rejected it`, orderId);
      }
    }
  },

  function* whatFitsIsAdmitted({ orders, requests, payment, changes }) {
    const byStaff = dashboardRefundsOf(payment, changes);
    for (const { orderId = '', amount = 1, response } of ofRefunds(requests)) {
      const order = orders.get(orderId);
      if (order === undefined || !response || problemOf(response) !== 'refund-exceeds-charge')
        continue;
      // A refund that has failed since was pending then. One that staff have paid counted twice until its resolve.
      const taken = totalOf([...order.listedRefunds, ...order.reportedRefunds]);
      const twice = order.listedRefunds.some(isResolved) ? byStaff(orderId) : 0;
      const remainder = totalOf(order.charges) - taken - twice;
      if (amount <= remainder)
        yield broken('I17', `rejected ${amount}, though ${remainder} remained`, orderId);
    }
  },

  function* eachRefundTakesEffectOnce({ orders, payment, inventory, changes }) {
    const entries = groupBy(
      [...payment, ...inventory].filter(isOfRefund),
      ({ orderId }) => orderId,
    );
    for (const { orderId, listedRefunds } of orders.values()) {
      const lines = entries.get(orderId) ?? [];
      const expected = listedRefunds.flatMap((refund) => {
        const { refundId, amount, status, items, steps } = refund;
        // Goods that have come back stay back if their refund fails later.
        const wasPaid =
          status === 'succeeded' ||
          (hasFailedLate(changes, refund) && /done|resolved/.test(steps[0]?.state ?? ''));
        // A resolve may have other money, which I20 counts through `amountRefunded`.
        const isSent = !isResolved(refund) || lines.some(({ key }) => key === `${refundId}:refund`);
        return [
          ...(status === 'succeeded' && amount > 0 && isSent
            ? [`refund ${refundId}:refund ${amount}`]
            : []),
          ...(wasPaid && items.length > 0 && !isWithdrawn(refund)
            ? [`release ${refundId}:restock ${countOf(items)}`]
            : []),
        ];
      });
      const actual = lines.map((line) =>
        [line.kind, line.key, 'amount' in line ? line.amount : countOf(line.items)].join(' '),
      );
      const [wanted, found] = [expected, actual].map((all) => all.toSorted().join(', '));
      if (wanted !== found)
        yield broken(
          'I18',
          `the API reports [${wanted ?? ''}], the ledgers [${found ?? ''}]`,
          orderId,
        );
    }
  },

  // The service's own cap would otherwise hide a return that the API should have rejected.
  function* returnsFitTheOrder({ orders, inventory }) {
    const releases = groupBy(
      inventory.filter(({ kind }) => kind === 'release'),
      ({ orderId }) => orderId,
    );
    const unitsOf = (all: readonly { readonly items: Units }[]): number =>
      countOf(all.flatMap(({ items }) => items));
    for (const { orderId, document, reserves, listedRefunds } of orders.values()) {
      const admitted = listedRefunds.filter(({ steps }) => steps[0]?.state !== 'refused');
      const [ordered, released] = [unitsOf(reserves), unitsOf(releases.get(orderId) ?? [])];
      for (const [witness, total] of Object.entries({
        'the ledger': released,
        'the API': unitsOf(admitted),
      })) {
        if (total > ordered)
          yield broken('I22', `${witness} returned ${total} of ${ordered} units`, orderId);
      }
      const out = document?.returnable && countOf(document.returnable);
      if (document?.status === 'confirmed' && out !== undefined && out !== ordered - released)
        yield broken(
          'I22',
          `${out} units are returnable, and ${ordered - released} are out`,
          orderId,
        );
    }
  },

  function* documentsAgree({ orders }) {
    for (const {
      orderId,
      document,
      listedRefunds,
      reportedRefunds,
      hasFailedCompensation,
      refundedByStaff,
    } of orders.values()) {
      const all = [...listedRefunds, ...reportedRefunds];
      const total = totalOf(succeeded(all));
      if (document?.status === 'confirmed' && document.amountRefunded !== total) {
        yield broken('I18', `amountRefunded is ${document.amountRefunded}, not ${total}`, orderId);
      }
      if (
        document?.status !== 'confirmed' &&
        all.length > 0 &&
        !hasFailedCompensation &&
        refundedByStaff === 0
      ) {
        yield broken('I18', 'has a refund, and is not confirmed', orderId);
      }
      for (const { refundId, status } of all) {
        if (status === 'pending') yield broken('I10', `${refundId} is pending at the end`, orderId);
      }
    }
  },

  function* oneRefundPerKey({ orders, requests, changes }) {
    for (const [orderId, ofOrder] of groupBy(ofRefunds(requests), (one) => one.orderId ?? '')) {
      const listed = orders.get(orderId)?.listedRefunds ?? [];
      const unclaimed = new Map(listed.map((refund) => [refund.refundId, refund]));
      for (const [key, all] of groupBy(ofOrder, (one) => one.key ?? '')) {
        const responses = all.flatMap(({ response }) => response ?? []);
        const ids = [...new Set(responses.flatMap((one) => refundIdOf(one) ?? []))];
        if (ids.length === 0) continue;
        const flaw =
          ids.length > 1
            ? `names ${ids.join(' and ')}`
            : flawOf(all, unclaimed.get(ids[0] ?? ''), changes);
        if (flaw !== undefined) yield broken('I18', `the key ${key} ${flaw}`, orderId);
        for (const id of ids) unclaimed.delete(id);
      }
      for (const id of unclaimed.keys()) yield broken('I18', `${id} belongs to no key`, orderId);
    }
  },
];

/** By order, the total of its Dashboard refunds, including those that have failed. */
function dashboardRefundsOf(
  payment: Facts['payment'],
  changes: Facts['changes'],
): (orderId: string) => number {
  const paid = groupBy(payment.filter(isDashboardRefund), ({ orderId }) => orderId);
  return (orderId) =>
    totalOf(paid.get(orderId) ?? []) +
    totalOf(changes.get(orderId)?.failedRefunds.filter(isDashboardRefund) ?? []);
}

/** @param requests all requests with one key. */
function flawOf(
  requests: readonly Request[],
  refund: RefundDocument | undefined,
  changes: Facts['changes'],
): string | undefined {
  if (refund === undefined) return 'names a refund that is not listed, or is another key’s';
  const { amount = refund.amount, response: last } = requests.at(-1) ?? {};
  if (amount !== refund.amount) return `asked for ${amount}, and got ${refund.amount}`;
  const end = last && statusOf(last);
  // A stored response never changes, so it still reports the success of a refund that failed later, or the
  // failure of a withdrawn one whose call has paid.
  const isOutdated =
    end === 'succeeded'
      ? refund.status === 'failed' && hasFailedLate(changes, refund)
      : end === 'failed' && isWithdrawn(refund);
  if (end !== refund.status && !isOutdated)
    return `ends as ${end ?? 'open'}, and its refund is ${refund.status}`;
  const finals = new Set(
    requests.flatMap(({ response }) => (response && statusOf(response) ? bytesOf(response) : [])),
  );
  return finals.size > 1 ? `got ${[...finals].join(' and ')}` : undefined;
}

/** The refund status that a stored response implies. Undefined for any other response. */
function statusOf(response: ResponseEntry): string | undefined {
  if (response.status === 201) return 'succeeded';
  return problemOf(response) === 'refund-failed' ? 'failed' : undefined;
}

const ofRefunds = (requests: readonly Request[]): Request[] =>
  requests.filter(({ request }) => request === 'refund');

const succeeded = (refunds: readonly RefundDocument[]): RefundDocument[] =>
  refunds.filter(({ status }) => status === 'succeeded');

const countOf = (units: Units): number => sum(units.map(({ quantity }) => quantity));
