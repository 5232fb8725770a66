/**
 * Places orders with empty tables, with many finished orders, and while as many expired idempotency records are purged.
 * It also compares the searches with those of a small shop.
 */
import { anOrder, drive, formatSpeed, ratios, speedOf, WARM_UP } from '../load.ts';
import type { Speed } from '../load.ts';
import { say, signal } from '../session.ts';
import { addHistory, addRecords } from './history.ts';
import { compareSearches, FEW_ROWS } from './searches.ts';
import { withStack } from './stack.ts';
import type { Stack } from './stack.ts';

const IN_FLIGHT = 8;
const SECONDS = 15;

export async function compareSpeed(
  stack: Stack,
  orders: number,
  serverUrl: string | undefined,
): Promise<void> {
  await drive(stack, { ...WARM_UP, signal });
  const empty = await measure(stack);
  say(`empty tables: ${formatSpeed(empty)}`);

  await fill(stack, 'kept', orders, '1 day');
  const full = await measure(stack);
  say(`${orders} finished orders: ${formatSpeed(full)}`);
  say(`  to empty tables: ${ratios(full, empty)}`);

  await withStack(serverUrl, async (few) => {
    await fill(few, 'kept', FEW_ROWS, '1 day');
    await compareSearches(few, stack, orders);
  });

  await fill(stack, 'expired', orders, '0 seconds');
  const before = await expired(stack);
  const purging = await measure(stack);
  const after = await expired(stack);
  say(`purge of ${before - after} idempotency records meanwhile: ${formatSpeed(purging)}`);
  say(`  to no purge: ${ratios(purging, full)}`);
  while ((await expired(stack)) > 0) signal.throwIfAborted();
  say('all expired idempotency records are purged');
}

async function measure(stack: Stack): Promise<Speed> {
  return speedOf(
    await drive(stack, { inFlight: IN_FLIGHT, seconds: SECONDS, next: anOrder, signal }),
  );
}

async function fill(
  { databases }: Stack,
  batch: string,
  orders: number,
  ttl: string,
): Promise<void> {
  say(`filling in ${orders} orders …`);
  await addHistory(databases, { batch, first: 1, last: orders, end: new Date() });
  await addRecords(databases, batch, ttl);
}

async function expired({ databases }: Stack): Promise<number> {
  const { rows } = await databases.orders.query<{ count: number }>(
    'select count(*)::int as count from claims where expires_at <= now()',
  );
  return rows[0]?.count ?? NaN;
}
