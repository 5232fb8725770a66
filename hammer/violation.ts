import type { Facts } from './facts.js';

/** The invariants, as docs/faults.md numbers them; `API` is what the contract says of answers beyond them. */
export type Invariant =
  `I${1 | 2 | 3 | 4 | 5 | 6 | 7 | 8 | 9 | 10 | 11 | 12 | 13 | 14 | 15 | 16 | 17 | 18 | 19}` | 'API';

export interface Violation {
  readonly invariant: Invariant;
  readonly what: string;
  readonly orderIds: readonly string[];
}

export type Rule = (facts: Facts) => Iterable<Violation>;

export function broken(invariant: Invariant, what: string, ...orderIds: string[]): Violation {
  return { invariant, what, orderIds };
}
