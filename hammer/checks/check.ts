import type { Journal } from '../journal.ts';
import { DEBT_RULES } from './debts.ts';
import { DECISION_RULES } from './decisions.ts';
import { factsOf } from './facts.ts';
import { HELD_CALL_RULES } from './held-calls.ts';
import { LEDGER_RULES } from './ledgers.ts';
import { MONEY_RULES } from './money.ts';
import { ORDER_RULES } from './orders.ts';
import { REFUND_RULES } from './refunds.ts';
import { SHOP_STEP_RULES } from './shop-steps.ts';
import type { Violation } from './violation.ts';
import { WEBHOOK_RULES } from './webhooks.ts';

const RULES = [
  ...LEDGER_RULES,
  ...ORDER_RULES,
  ...REFUND_RULES,
  ...WEBHOOK_RULES,
  ...MONEY_RULES,
  ...HELD_CALL_RULES,
  ...DEBT_RULES,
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
