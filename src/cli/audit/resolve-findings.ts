import { unpaidResolvesOf, wasDisputed } from '../../domain/account/index.ts';
import { formatMoney } from '../../domain/money.ts';
import type { Amounts } from '../../domain/payment-view.ts';
import { toOwnRefund } from '../../orders/store/refund-rows.ts';
import type { Evidence } from '../evidence/evidence.ts';
import { ASK, currentRecord } from '../evidence/return-contradictions.ts';

/** Describes the resolves through the provider that nobody has paid there. */
export function unpaidResolves(evidence: Evidence, atProvider: Amounts): string[] {
  const own = evidence.refunds.map(toOwnRefund);
  const due = unpaidResolvesOf(evidence.order, own, currentRecord(evidence), atProvider);
  return due.map((one) => {
    const amount = formatMoney(one.byOperator, evidence.order.input.currency);
    return wasDisputed(one)
      ? `${one.name} was resolved during a dispute, and nothing records that the other ${amount} were paid outside the provider: ${ASK}`
      : `${one.name} was resolved through the provider, which shows no refund of its ${amount}: ${ASK}`;
  });
}
