import { ACCOUNT_MUTANTS } from './account-mutants.ts';
import { ADAPTER_MUTANTS } from './adapter-mutants.ts';
import { DECISION_MUTANTS } from './decision-mutants.ts';
import type { Mutant } from './mutant.ts';
import { OPERATOR_MUTANTS } from './operator-mutants.ts';
import { HELD_CALL_MUTANTS } from './held-call-mutants.ts';
import { OUTDATED_RUN_MUTANTS } from './outdated-run-mutants.ts';
import { PIVOT_MUTANTS } from './pivot-mutants.ts';
import { RECORD_MUTANTS } from './record-mutants.ts';
import { REFUND_MUTANTS } from './refund-mutants.ts';
import { SAGA_MUTANTS } from './saga-mutants.ts';

/** The mistakes that the design must exclude. None of their code is in the product. */
export const MUTANTS: readonly Mutant[] = [
  ...SAGA_MUTANTS,
  ...REFUND_MUTANTS,
  ...OPERATOR_MUTANTS,
  ...HELD_CALL_MUTANTS,
  ...ACCOUNT_MUTANTS,
  ...OUTDATED_RUN_MUTANTS,
  ...RECORD_MUTANTS,
  ...DECISION_MUTANTS,
  ...ADAPTER_MUTANTS,
  ...PIVOT_MUTANTS,
];
