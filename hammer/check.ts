import { LEDGER_RULES } from './check-ledgers.js';
import { ORDER_RULES } from './check-orders.js';
import { REFUND_RULES } from './check-refunds.js';
import { WEBHOOK_RULES } from './check-webhooks.js';
import { factsOf } from './facts.js';
import type { Journal } from './journal.js';
import type { Violation } from './violation.js';

const RULES = [...LEDGER_RULES, ...ORDER_RULES, ...REFUND_RULES, ...WEBHOOK_RULES];

/**
 * Judges a run by what clients saw, by the ledgers and by whether its histories replay. It reads no table of the
 * product and shares no code with it: what the product believes of itself is no evidence.
 */
export function check(journal: Journal): readonly Violation[] {
  const facts = factsOf(journal);
  return RULES.flatMap((rule) => [...rule(facts)]);
}
