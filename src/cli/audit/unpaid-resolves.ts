/** Finds the resolves through the provider that nobody has paid there. The order counts their money as returned. */
import { rulesOutRefunds } from '../../domain/dispute.js';
import { dashboardRefundsSince, isLive, totalOf } from '../../domain/money-facts.js';
import type { PaymentRecord } from '../../domain/money-facts.js';
import { formatMoney } from '../../domain/money.js';
import type { PaymentView } from '../../domain/payment-contract.js';
import { sameIn, totalByOperator } from '../../domain/resolve-covers.js';
import { termsOf } from '../../domain/resolve-terms.js';
import { toOwnRefund } from '../../orders/store/refund-rows.js';
import type { Evidence } from '../explain/evidence.js';
import { ASK, currentRecord, resolvedOf } from '../explain/return-contradictions.js';
import type { Resolved } from '../explain/return-contradictions.js';
import { netOf } from './finding.js';
import type { Amounts } from './finding.js';

export function unpaidResolves(evidence: Evidence, atProvider: Amounts): string[] {
  const record = currentRecord(evidence);
  const all = resolvedOf(evidence, record);
  const due = all.filter(isDue);
  const refunded = record
    ? unlinkedRefunds(record, all)
    : atProvider.refunded - refundedByCalls(evidence);
  // A resolve's amount already leaves out a dispute that it knew of.
  const disputed = due.some(wasDisputed) ? 0 : atProvider.disputed;
  if (netOf(atProvider) <= 0 || refunded + disputed >= totalByOperator(due)) return [];
  return due.map((one) => {
    const amount = formatMoney(one.byOperator, evidence.order.input.currency);
    return wasDisputed(one)
      ? `${one.name} was resolved during a dispute, and nothing records that the other ${amount} were paid outside the provider: ${ASK}`
      : `${one.name} was resolved through the provider, which shows no refund of its ${amount}: ${ASK}`;
  });
}

/** A resolve without terms does not say which way its money goes. */
function isDue({ resolve, byOperator, isRepeatable }: Resolved): boolean {
  const terms = termsOf(resolve);
  return terms !== undefined && !terms.paidOutside && isRepeatable && byOperator > 0;
}

const viewOf = ({ resolve }: Resolved): PaymentView | null => termsOf(resolve)?.view ?? null;

const wasDisputed = (one: Resolved): boolean => rulesOutRefunds(viewOf(one)?.dispute);

const refundedByCalls = ({ refunds }: Evidence): number =>
  totalOf(refunds.map(toOwnRefund).filter((one) => isLive(one) && one.state === 'done'));

/** Adds up the refunds that may be an operator's payment, although no resolve is linked with them. */
function unlinkedRefunds(record: PaymentRecord, all: readonly Resolved[]): number {
  const candidates = all
    .filter(isDue)
    .flatMap((due) =>
      dashboardRefundsSince(record, due.requestedAt).filter((one) => !sameIn(viewOf(due), one)),
    )
    .filter((one) => isLive(one) && !all.some(({ linked }) => linked === one));
  return totalOf([...new Set(candidates)]);
}
