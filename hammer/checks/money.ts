import type { OrderDocument, PaymentLine, ProviderChanges, RefundDocument } from '../journal.ts';
import {
  byHandKeyOf,
  groupBy,
  isCompensatedOutside,
  isDashboardRefund,
  isResolved,
  OVERPAID,
  paidOutsideOf,
  sum,
} from './facts.ts';
import type { Facts } from './facts.ts';
import { broken } from './violation.ts';
import type { Rule } from './violation.ts';

/** What the provider's own records say about an order's money. */
export interface ProviderMoney {
  readonly charged: number;
  readonly refunded: number;
  /** What a dispute that is open or lost has taken back. */
  readonly disputed: number;
  readonly dispute: ProviderChanges['dispute'];
}

/** What must hold between the orders and the provider, and between `order-saga audit` and both. */
export const MONEY_RULES: readonly Rule[] = [
  function* ordersTellTheTruth(facts) {
    const moneyOf = providerMoney(facts.payment, [...facts.changes.values()]);
    for (const { orderId, document, listedRefunds } of facts.orders.values()) {
      if (document === undefined) continue;
      for (const flaw of moneyFlaws(document, moneyOf(orderId), paidOutsideOf(listedRefunds)))
        yield broken('I20', flaw, orderId);
      if (document.amountSettled !== undefined && !mayBeSettled(facts, orderId))
        yield broken('I20', `shows ${document.amountSettled} as settled by no operator`, orderId);
    }
  },

  function* outsideRefundsAreListed({ orders, payment, changes }) {
    const paid = groupBy(payment.filter(isDashboardRefund), ({ orderId }) => orderId);
    for (const { orderId, listedRefunds, reportedRefunds } of orders.values()) {
      // A resolve takes parts of them. The list must then still add up to `amountRefunded`, by I18.
      if (listedRefunds.some(isResolved)) continue;
      const [wanted, found] = [
        [
          ...(paid.get(orderId) ?? []).map(({ amount }) => `${amount} succeeded`),
          ...(changes.get(orderId)?.failedRefunds ?? [])
            .filter(isDashboardRefund)
            .map(({ amount }) => `${amount} failed`),
        ],
        reportedRefunds
          .filter(({ origin }) => origin === 'provider')
          .map(({ amount, status }) => `${amount} ${status}`),
      ].map((all) => all.toSorted().join(', '));
      if (wanted !== found)
        yield broken(
          'I20',
          `lists the outside refunds [${found ?? ''}], the provider [${wanted ?? ''}]`,
          orderId,
        );
    }
  },

  function* explainAgrees({ explained, orders, payment, changes, byHandKeys }) {
    const moneyOf = providerMoney(payment, [...changes.values()]);
    for (const { orderId, exitCode, out } of explained) {
      // The service logs an operator's direct call even if it rejects it, and `explain` reports its unknown key.
      const isByHand = [...byHandKeys].some((key) => key.startsWith(byHandKeyOf(orderId, '')));
      const mayRepeat = repeatsOf(orders.get(orderId)?.listedRefunds ?? [], payment).length > 0;
      if (exitCode !== 0 && !isByHand && !mayRepeat && excessOf(moneyOf(orderId)).length === 0)
        yield broken('I21', `explain exits with ${exitCode}: ${out.slice(-300)}`, orderId);
    }
  },

  function* auditAgrees({ orders, audits, byHandKeys }) {
    for (const { exitCode, rows, totals, lines, changes, foreignPayments } of audits) {
      const moneyOf = providerMoney(lines, changes);
      const rowsOf = groupBy(rows, ({ orderId }) => orderId);
      let differing = 0;
      for (const { orderId, document, listedRefunds } of orders.values()) {
        const [row, ...more] = rowsOf.get(orderId) ?? [];
        const money = moneyOf(orderId);
        const flaws = document
          ? [...moneyFlaws(document, money, paidOutsideOf(listedRefunds)), ...excessOf(money)]
          : [];
        if (row === undefined || more.length > 0) {
          yield broken(
            'I21',
            `the audit has ${row === undefined ? 0 : more.length + 1} rows`,
            orderId,
          );
          continue;
        }
        if (amountsOf([row]) !== amountsOf([money]))
          yield broken(
            'I21',
            `the audit has ${amountsOf([row])}, the provider ${amountsOf([money])}`,
            orderId,
          );
        // A compensation that was made by hand is a difference too, if the workflow ended it before the resolve.
        const unresolved =
          document?.steps.filter(({ compensationState }) => compensationState !== 'resolved') ?? [];
        const foreignKeys = unresolved
          .map(({ name }) => byHandKeyOf(orderId, name))
          .filter((key) => byHandKeys.has(key));
        const repeats = repeatsOf(listedRefunds, lines);
        const found = row.differences
          .split(' | ')
          .filter((one) => one !== '' && !foreignKeys.some((key) => one.includes(key)))
          .filter((one) => !repeats.some((ids) => ids.every((id) => one.includes(id))));
        if (row.differences !== '') differing += 1;
        if (found.length > 0 !== flaws.length > 0)
          yield broken(
            'I21',
            `the audit found [${row.differences}], the checker [${flaws.join(', ')}]`,
            orderId,
          );
      }
      const strays = rows
        .filter(({ status }) => status === 'no-order')
        .map(({ paymentId }) => paymentId);
      const comparisons = {
        'payments without an order': [strays, foreignPayments].map((ids) =>
          ids.toSorted().join(' '),
        ),
        totals: [totals, [...orders.keys()].map(moneyOf)].map(amountsOf),
        'exit code': [exitCode, differing + foreignPayments.length > 0 ? 5 : 0],
      };
      for (const [what, [found, wanted]] of Object.entries(comparisons)) {
        if (found !== wanted)
          yield broken('I21', `the audit's ${what}: [${found ?? ''}], not [${wanted ?? ''}]`);
      }
    }
  },
];

export function providerMoney(
  lines: readonly PaymentLine[],
  changes: readonly ProviderChanges[],
): (orderId: string) => ProviderMoney {
  const linesOf = groupBy(lines, ({ orderId, kind }) => `${orderId} ${kind}`);
  const disputes = new Map(changes.map(({ orderId, dispute }) => [orderId, dispute]));
  return (orderId) => {
    const total = (kind: string): number =>
      sum((linesOf.get(`${orderId} ${kind}`) ?? []).map(({ amount }) => amount));
    const dispute = disputes.get(orderId) ?? null;
    const disputed = dispute?.hasTakenMoney === true ? dispute.amount : 0;
    return { charged: total('charge'), refunded: total('refund'), disputed, dispute };
  };
}

/**
 * An order that has ended shows the provider's amounts. If it still holds a customer's money, it needs an operator.
 *
 * @param paidOutside what operators have paid for its refunds.
 */
export function moneyFlaws(
  document: OrderDocument,
  money: ProviderMoney,
  paidOutside: number,
): string[] {
  const {
    status,
    amountRefunded,
    amountKept = 0,
    amountSettled = 0,
    attention,
    dispute,
  } = document;
  const held = money.charged - money.refunded - money.disputed - amountSettled;
  // I3 compares what the provider holds with what the operator has paid for the compensation.
  const kept = status === 'cancelled' && !isCompensatedOutside(document) ? Math.max(0, held) : 0;
  const nameOf = (one: typeof dispute): string =>
    one ? `${one.id} ${one.status} ${one.amount}` : 'none';
  const comparisons = {
    amountRefunded: [amountRefunded, money.refunded + paidOutside],
    amountKept: [amountKept, kept],
    // I31 judges `overpaid`. Staff end each `refund-owed` and `restock-due` that the queue shows them.
    attention: [
      `[${attention.filter((one) => one !== OVERPAID).join()}]`,
      kept > 0 ? '[money-kept]' : '[]',
    ],
    dispute: [nameOf(dispute), nameOf(money.dispute)],
  } as const;
  return Object.entries(comparisons).flatMap(([field, [shown, wanted]]) =>
    shown === wanted ? [] : `shows ${field} ${shown}, not ${wanted}`,
  );
}

/** A cardholder can win a dispute over money that was refunded before. No order can prevent that, but the audit must report it. */
const excessOf = ({ charged, refunded, disputed, dispute }: ProviderMoney): string[] =>
  dispute?.status === 'lost' && refunded + disputed > charged
    ? [`has returned ${refunded + disputed} of ${charged}`]
    : [];

/**
 * A resolved refund of 10 is paid under its own key, and staff later refund 5 for something else. The audit cannot
 * know that the 5 is other money, and may report it.
 *
 * @returns the IDs of each such pair.
 */
const repeatsOf = (refunds: readonly RefundDocument[], lines: readonly PaymentLine[]): string[][] =>
  refunds.filter(isResolved).flatMap(({ orderId, refundId }) => {
    const sent = lines.find(({ key }) => key === `${refundId}:refund`);
    return lines
      .filter((one) => one.orderId === orderId && isDashboardRefund(one))
      .filter(({ createdAt }) => sent && createdAt >= sent.createdAt)
      .map(({ key, id = key }) => [refundId, id]);
  });

const mayBeSettled = ({ helped }: Facts, orderId: string): boolean =>
  helped.has(`${orderId} payment`) || helped.has(`${orderId} refund`);

const amountsOf = (all: readonly Omit<ProviderMoney, 'dispute'>[]): string =>
  (['charged', 'refunded', 'disputed'] as const)
    .map((name) => `${sum(all.map((one) => one[name]))} ${name}`)
    .join(', ');
