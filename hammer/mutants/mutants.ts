import { ADAPTER_MUTANTS } from './adapter-mutants.js';
import { DECISION_MUTANTS } from './decision-mutants.js';
import type { Mutant } from './mutant.js';
import { OPERATOR_MUTANTS } from './operator-mutants.js';
import { HELD_CALL_MUTANTS } from './held-call-mutants.js';
import { OUTDATED_RUN_MUTANTS } from './outdated-run-mutants.js';
import { RECORD_MUTANTS } from './record-mutants.js';
import { REFUND_MUTANTS } from './refund-mutants.js';
import { SAGA_MUTANTS } from './saga-mutants.js';

/** The mistakes that the design must exclude. None of their code is in the product. */
export const MUTANTS: readonly Mutant[] = [
  ...SAGA_MUTANTS,
  ...REFUND_MUTANTS,
  ...OPERATOR_MUTANTS,
  ...HELD_CALL_MUTANTS,
  ...OUTDATED_RUN_MUTANTS,
  ...RECORD_MUTANTS,
  ...DECISION_MUTANTS,
  ...ADAPTER_MUTANTS,
];
