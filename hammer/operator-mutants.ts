import type { TestMutant } from './mutant.js';

export const OPERATOR_MUTANTS: readonly TestMutant[] = [];
