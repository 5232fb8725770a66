import pg from 'pg';
import type { OrderResponse } from './load.ts';
import type { System } from './systems/system.ts';

/** Checks both services' ledgers against the responses that the clients received. */
export class Ledgers {
  readonly #system: System;
  readonly #confirmed = new Set<string>();
  readonly #compensated = new Set<string>();

  constructor(system: System) {
    this.#system = system;
  }

  /** Records the responses to new orders. Do not pass replays. */
  expect({ responses }: { readonly responses: readonly OrderResponse[] }): void {
    for (const { status, body } of responses) {
      const { orderId } = JSON.parse(body) as { orderId: string };
      const orders = status === 201 ? this.#confirmed : this.#compensated;
      if (orders.has(orderId)) throw new Error(`two keys got the order ${orderId}`);
      orders.add(orderId);
    }
  }

  /**
   * Checks that each confirmed order has one charge and one reservation, that each other order has
   * one refunded charge, and that the ledgers have nothing else.
   *
   * @throws Error that describes the mismatch.
   */
  async check(): Promise<void> {
    const charges = await rowsOf<Line>(this.#system.paymentUrl, CHARGES);
    const reservations = await rowsOf<Line>(this.#system.inventoryUrl, RESERVATIONS);
    const both = [...this.#confirmed, ...this.#compensated];
    equal(
      'charges',
      charges.map(({ id }) => id),
      both,
    );
    equal('refunds', compensated(charges), [...this.#compensated]);
    equal(
      'reservations',
      reservations.map(({ id }) => id),
      [...this.#confirmed],
    );
    equal('releases', compensated(reservations), []);
  }
}

/** The milliseconds from each charge since `since` to its refund. */
export async function refundDelaysSince({ paymentUrl }: System, since: Date): Promise<number[]> {
  const rows = await rowsOf<{ ms: number }>(paymentUrl, REFUND_DELAYS, [since]);
  return rows.map(({ ms }) => ms);
}

interface Line {
  readonly id: string;
  readonly compensated: boolean;
}

const compensated = (lines: readonly Line[]): string[] =>
  lines.filter((line) => line.compensated).map(({ id }) => id);

function equal(what: string, found: readonly string[], expected: readonly string[]): void {
  const [have, want] = [found.toSorted(), expected.toSorted()];
  if (have.length === want.length && have.every((id, index) => id === want[index])) return;
  throw new Error(
    `${what}: ${have.length} in the ledger, ${want.length} according to the responses`,
  );
}

export async function rowsOf<Row extends object>(
  connectionString: string,
  sql: string,
  values: unknown[] = [],
): Promise<readonly Row[]> {
  const client = new pg.Client({ connectionString });
  await client.connect();
  try {
    return (await client.query<Row>(sql, values)).rows;
  } finally {
    await client.end();
  }
}

const CHARGES = `
  select c.order_id as id, r.charge_key is not null as compensated
  from charges c left join refunds r using (charge_key) where c.kind = 'charge'`;

const REFUND_DELAYS = `
  select (extract(epoch from r.created_at - c.created_at) * 1000)::float8 as ms
  from charges c join refunds r using (charge_key) where c.created_at >= $1`;

const RESERVATIONS = `
  select c.order_id as id, r.reservation_key is not null as compensated
  from reservations c left join releases r using (reservation_key) where c.kind = 'reservation'`;
