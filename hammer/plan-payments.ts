import type { Random } from '../test/support/random.ts';

export interface PlannedCustomer {
  /** An abandoned payment stays pending until its deadline. */
  readonly result: 'approve' | 'decline' | 'abandon';
  /** What the customer's decision races. */
  readonly races: 'nothing' | 'deadline' | 'cancel';
  /** When the customer decides, counted from the deadline, from the cancel, or else from seeing the action. */
  readonly offsetMs: number;
}

/** One idempotency key of a refund. */
export interface PlannedRefund {
  /** A share of the order's amount. Without it, the request asks for the remainder. 0 returns only goods. */
  readonly share?: number;
  readonly restock: boolean;
  /** How many units it returns. Without it, a restock returns all that are still out. */
  readonly units?: number;
  /** How many requests are sent at once under the key. */
  readonly copies: number;
  /** Whether the client repeats the request until its response is final. */
  readonly persists: boolean;
}

export interface PlannedRefunds {
  /** Somebody first refunds one minor unit at the provider, which a refund of the remainder must count. */
  readonly hasDashboardRefund: boolean;
  /** The refunds of one round are sent in parallel. */
  readonly rounds: readonly (readonly PlannedRefund[])[];
}

export function planCustomer(random: Random): PlannedCustomer {
  const soon = { races: 'nothing', offsetMs: random.between(0, 1_500) } as const;
  return random.pick<PlannedCustomer>([
    { ...soon, result: 'approve' },
    { ...soon, result: 'approve' },
    { ...soon, result: 'decline' },
    { ...soon, result: 'abandon' },
    // The workflow's last call and its compensation come a little after the deadline or the cancel.
    { result: 'approve', races: 'deadline', offsetMs: random.between(-200, 900) },
    { result: 'approve', races: 'cancel', offsetMs: random.between(-100, 400) },
  ]);
}

/** The units of an order that gets refunds. */
export const RETURNABLE_UNITS = 3;

export function planRefunds(random: Random): PlannedRefunds {
  const one = (share?: number, restock = false): PlannedRefund => ({
    ...(share !== undefined && { share }),
    restock,
    copies: random.pick([1, 1, 2, 3]),
    persists: !random.chance(0.15),
  });
  const oneUnit = (): PlannedRefund => ({ ...one(random.pick([0, 0.1, 0.1]), true), units: 1 });
  const remainder = [one(undefined, random.chance(0.6))];
  const part = [one(random.between(5, 60) / 100)];
  const hasDashboardRefund = random.chance(0.18);
  if (hasDashboardRefund) return { hasDashboardRefund, rounds: [remainder, part] };
  const rounds = random.pick([
    [remainder],
    [part],
    [part, remainder],
    // Three of the five fit.
    [Array.from({ length: 5 }, () => one(0.3))],
    [[one(), one(), one(0.5)]],
    [[oneUnit()], remainder],
    [Array.from({ length: RETURNABLE_UNITS + 2 }, oneUnit)],
    [[oneUnit(), one(0.5, true), oneUnit()]],
    // The goods arrive after the full refund.
    [[one()], [one(undefined, true), one(0, true)]],
  ]);
  return { hasDashboardRefund, rounds };
}
