/** Measures what an order leaves in Postgres permanently, with real orders. */
import { randomUUID } from 'node:crypto';
import type pg from 'pg';
import { anOrder, drive } from '../load.ts';
import type { OrderRequest } from '../load.ts';
import { say, signal } from '../session.ts';
import type { Stack } from './stack.ts';

const ORDERS = 2_000;

function aShopOrder(): OrderRequest {
  const id = randomUUID();
  const body = {
    userId: `${id.slice(0, 8)}@example.com`,
    reference: `#${id.slice(9, 18)}`,
    metadata: { channel: 'web', cartId: id },
    amount: 1000,
  };
  return { ...anOrder(), body: JSON.stringify(body) };
}

export async function measureSize(stack: Stack): Promise<void> {
  const databases = Object.entries(stack.databases);
  const before = await Promise.all(databases.map(([, database]) => bytesOf(database)));
  const load = { inFlight: 16, seconds: 600, maxRequests: ORDERS, next: aShopOrder, signal };
  const { length: orders } = (await drive(stack, load)).responses;
  say(`stored after ${orders} orders, in GB per million:`);
  for (const [index, [name, database]] of databases.entries()) {
    const bytes = (await bytesOf(database)) - (before[index] ?? NaN);
    say(`  ${name}: ${(bytes / orders / 1_000).toFixed(1)}`);
  }
}

/** The tables with their indexes and their free space, except for the idempotency records, which expire. */
async function bytesOf(database: pg.Client): Promise<number> {
  await database.query('vacuum');
  const { rows } = await database.query<{ bytes: number }>(
    `select sum(pg_total_relation_size(relid))::float8 as bytes from pg_stat_user_tables where relname <> 'claims'`,
  );
  return rows[0]?.bytes ?? NaN;
}
