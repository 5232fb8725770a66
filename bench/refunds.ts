/** `npm run bench -- refunds [COUNTS…]`: what one order's refunds cost as their number grows, on the demo services. */
import { randomUUID } from 'node:crypto';
import pg from 'pg';
import { createRefundStore } from '../src/orders/store/refunds.js';
import { startStack } from '../test/support/stack.js';
import type { WireResponse } from '../test/support/stack.js';
import { median } from './median.js';

const SAMPLES = 5;
const READERS = 8;

const counts = process.argv.length > 2 ? process.argv.slice(2).map(Number) : [5, 50, 500];
if (
  !counts.every(
    (count, index) => Number.isInteger(count) && count >= (counts[index - 1] ?? 0) + SAMPLES,
  )
) {
  throw new Error(
    `Each argument must be a number of refunds, at least ${SAMPLES} more than the last.`,
  );
}

const stack = await startStack({});
try {
  const { json } = expecting(201, await stack.post({ userId: 'ada', amount: 1_000_000 }));
  const orderId = String(json['orderId']);
  const refundMs: number[] = [];
  for (const count of counts) {
    while (refundMs.length < count) refundMs.push(await timeOf(() => refund(orderId)));
    await report(orderId, refundMs);
  }
} finally {
  await stack.stop();
}

async function refund(orderId: string): Promise<void> {
  const request = { headers: { 'idempotency-key': randomUUID() }, body: { amount: 1 } };
  expecting(201, await stack.send(`/orders/${orderId}/refunds`, request));
}

async function report(orderId: string, refundMs: readonly number[]): Promise<void> {
  const list = async (): Promise<void> => {
    expecting(200, await stack.get(`/orders/${orderId}/refunds`));
  };
  const listMs: number[] = [];
  while (listMs.length < SAMPLES) listMs.push(await timeOf(list));
  const crowdMs = await timeOf(() => Promise.all(Array.from({ length: READERS }, list)));
  const figures = [
    `one more in ${median(refundMs.slice(-SAMPLES)).toFixed(0)} ms`,
    `their list in ${median(listMs).toFixed(0)} ms`,
    `${READERS} lists at once in ${crowdMs.toFixed(0)} ms`,
    `${((await bytesOfRows(orderId)) / 1_000).toFixed(0)} kB from Postgres`,
  ];
  process.stdout.write(`${refundMs.length} refunds: ${figures.join(', ')}\n`);
}

/** What Postgres sends for one read of the order's refunds. */
async function bytesOfRows(orderId: string): Promise<number> {
  const pool = new pg.Pool(stack.ordersPool.options);
  let bytes = 0;
  pool.on('connect', (client) => {
    (client as pg.Client).connection.stream.on('data', (chunk: Buffer) => (bytes += chunk.length));
  });
  try {
    const { rows } = await stack.ordersPool.query<{ tenant: string }>('select tenant from orders');
    await createRefundStore(pool).ofOrder(rows[0]?.tenant ?? '', orderId);
    return bytes;
  } finally {
    await pool.end();
  }
}

async function timeOf(work: () => Promise<unknown>): Promise<number> {
  const begun = performance.now();
  await work();
  return performance.now() - begun;
}

function expecting(status: number, response: WireResponse): WireResponse {
  if (response.status === status) return response;
  throw new Error(
    `Expected ${status}, and got ${response.status}: ${JSON.stringify(response.json)}`,
  );
}
