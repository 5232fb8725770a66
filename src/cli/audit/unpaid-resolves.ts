/** Finds the resolves through the provider that nobody has paid there. The order counts their money as returned. */
import { isLive, totalOf } from '../../domain/money-facts.js';
import { formatMoney } from '../../domain/money.js';
import { sameIn, totalByOperator } from '../../domain/resolve-covers.js';
import { termsOf } from '../../domain/resolve-terms.js';
import { toOwnRefund } from '../../orders/store/refund-rows.js';
import type { Evidence } from '../explain/evidence.js';
import { ASK, currentRecord, resolvedOf } from '../explain/return-contradictions.js';
import type { Resolved } from '../explain/return-contradictions.js';
import { netOf } from './finding.js';
import type { Amounts } from './finding.js';

export function unpaidResolves(evidence: Evidence, atProvider: Amounts): string[] {
  const all = resolvedOf(evidence, currentRecord(evidence));
  const due = all.filter(isDue);
  const isPaid =
    netOf(atProvider) <= 0 || unlinkedRefunds(evidence, atProvider, all) >= totalByOperator(due);
  if (isPaid) return [];
  return due.map(({ name, byOperator }) => {
    const amount = formatMoney(byOperator, evidence.order.input.currency);
    return `${name} was resolved through the provider, which shows no refund of its ${amount}: ${ASK}`;
  });
}

/** A resolve without terms does not say which way its money goes. */
function isDue({ resolve, byOperator, isRepeatable }: Resolved): boolean {
  const terms = termsOf(resolve);
  return terms !== undefined && !terms.paidOutside && isRepeatable && byOperator > 0;
}

/** Adds up the refunds that may be an operator's payment, although no resolve is linked with them. */
function unlinkedRefunds(
  { charge: { view }, refunds }: Evidence,
  { refunded }: Amounts,
  all: readonly Resolved[],
): number {
  if (view === undefined) {
    const byCalls = refunds.map(toOwnRefund).filter((one) => isLive(one) && one.state === 'done');
    return refunded - totalOf(byCalls);
  }
  return totalOf(
    view.providerRefunds
      .filter((one) => isLive(one) && one.refundKey === null)
      .filter((one) => !all.some(({ linked }) => linked === one))
      .filter((one) =>
        all.some((it) => isDue(it) && !sameIn(termsOf(it.resolve)?.view ?? null, one)),
      ),
  );
}
