import { termsOf, unpaidResolvesOf } from '../../domain/account/index.ts';
import { rulesOutRefunds } from '../../domain/dispute.ts';
import { formatMoney } from '../../domain/money.ts';
import type { Amounts } from '../../domain/payment-view.ts';
import type { Evidence } from '../evidence/evidence.ts';
import { ASK, currentAllocation } from '../evidence/return-contradictions.ts';

/** Describes the resolves through the provider that nobody has paid there. */
export function unpaidResolves(evidence: Evidence, atProvider: Amounts): string[] {
  return unpaidResolvesOf(currentAllocation(evidence), atProvider).map((one) => {
    const amount = formatMoney(one.byOperator, evidence.order.input.currency);
    return rulesOutRefunds(termsOf(one.resolve)?.view?.dispute)
      ? `${one.name} was resolved during a dispute, and nothing records that the other ${amount} were paid outside the provider: ${ASK}`
      : `${one.name} was resolved through the provider, which shows no refund of its ${amount}: ${ASK}`;
  });
}
