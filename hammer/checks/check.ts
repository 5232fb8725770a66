import type { Journal } from '../journal.js';
import { DECISION_RULES } from './decisions.js';
import { factsOf } from './facts.js';
import { HELD_CALL_RULES } from './held-calls.js';
import { LEDGER_RULES } from './ledgers.js';
import { MONEY_RULES } from './money.js';
import { ORDER_RULES } from './orders.js';
import { REFUND_RULES } from './refunds.js';
import { SHOP_STEP_RULES } from './shop-steps.js';
import type { Violation } from './violation.js';
import { WEBHOOK_RULES } from './webhooks.js';

const RULES = [
  ...LEDGER_RULES,
  ...ORDER_RULES,
  ...REFUND_RULES,
  ...WEBHOOK_RULES,
  ...MONEY_RULES,
  ...HELD_CALL_RULES,
  ...SHOP_STEP_RULES,
  ...DECISION_RULES,
];

/**
 * Checks a run against the clients' responses, the ledgers and the history replays. The checker
 * reads none of the product's tables and shares no code with it, so a bug cannot hide itself.
 */
export function check(journal: Journal): readonly Violation[] {
  const facts = factsOf(journal);
  return RULES.flatMap((rule) => [...rule(facts)]);
}
