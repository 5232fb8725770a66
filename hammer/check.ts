import { LEDGER_RULES } from './check-ledgers.js';
import { MONEY_RULES } from './check-money.js';
import { ORDER_RULES } from './check-orders.js';
import { REFUND_RULES } from './check-refunds.js';
import { WEBHOOK_RULES } from './check-webhooks.js';
import { factsOf } from './facts.js';
import type { Journal } from './journal.js';
import type { Violation } from './violation.js';

const RULES = [...LEDGER_RULES, ...ORDER_RULES, ...REFUND_RULES, ...WEBHOOK_RULES, ...MONEY_RULES];

/**
 * Checks a run against the clients' responses, the ledgers and the history replays. The checker
 * reads none of the product's tables and shares no code with it, so a bug cannot hide itself.
 */
export function check(journal: Journal): readonly Violation[] {
  const facts = factsOf(journal);
  return RULES.flatMap((rule) => [...rule(facts)]);
}
