/** `npm run bench -- refunds [COUNTS…]`: what one order's refunds cost as their number grows, on the demo services. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import pg from 'pg';
import { refundKeyOf } from '../src/orders/store/refund-rows.ts';
import { createRefundStore } from '../src/orders/store/refunds.ts';
import { stepKeys } from '../src/saga/model/index.ts';
import { orderSaga } from '../src/workflows/order-saga.ts';
import { startStack } from '../test/support/stack.ts';
import type { WireResponse } from '../test/support/stack.ts';
import { median } from './median.ts';

const SAMPLES = 5;
const READERS = 8;

const COPY_REFUND = `
  insert into order_refunds
  select copy.* from (select * from order_refunds order by created_at limit 1) first,
    jsonb_populate_record(null::order_refunds, replace(to_jsonb(first)::text, first.refund_id, $1)::jsonb) copy`;

const counts = process.argv.length > 2 ? process.argv.slice(2).map(Number) : [10, 50, 500];
if (
  !counts.every(
    (count, index) => Number.isInteger(count) && count >= (counts[index - 1] ?? 1) + SAMPLES,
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
  // The first refund warms the stack up, and is the one that is copied.
  await refund(orderId);
  let made = 1;
  for (const count of counts) {
    for (; made < count - SAMPLES; made += 1) await copyRefund(orderId);
    const refundMs: number[] = [];
    for (; made < count; made += 1) refundMs.push(await timeOf(() => refund(orderId)));
    await report(orderId, count, refundMs);
  }
} finally {
  await stack.stop();
}

async function refund(orderId: string): Promise<void> {
  const request = { headers: { 'idempotency-key': randomUUID() }, body: { amount: 1 } };
  expecting(201, await stack.send(`/orders/${orderId}/refunds`, request));
}

/** Makes a refund at the payment service and stores its row, without the time that a workflow takes. */
async function copyRefund(orderId: string): Promise<void> {
  const refundId = `REF-${randomUUID().replaceAll('-', '')}`;
  const { key: chargeKey } = stepKeys(orderSaga, orderId, 'payment');
  const service = `http://127.0.0.1:${stack.env['PAYMENT_PORT'] ?? ''}`;
  const response = await fetch(`${service}/charges/${encodeURIComponent(chargeKey)}/refunds`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', 'idempotency-key': refundKeyOf(refundId) },
    body: JSON.stringify({ orderId, amount: 1 }),
  });
  assert.equal(response.status, 201, await response.text());
  await stack.ordersPool.query(COPY_REFUND, [refundId]);
}

async function report(orderId: string, count: number, refundMs: readonly number[]): Promise<void> {
  const list = async (): Promise<void> => {
    const { json } = expecting(200, await stack.get(`/orders/${orderId}/refunds`));
    assert.equal((json['refunds'] as unknown[]).length, count);
  };
  const listMs: number[] = [];
  while (listMs.length < SAMPLES) listMs.push(await timeOf(list));
  const crowdMs = await timeOf(() => Promise.all(Array.from({ length: READERS }, list)));
  const figures = [
    `one more in ${median(refundMs).toFixed(0)} ms`,
    `their list in ${median(listMs).toFixed(0)} ms`,
    `${READERS} lists at once in ${crowdMs.toFixed(0)} ms`,
    `${((await bytesOfRows(orderId)) / 1_000).toFixed(0)} kB from Postgres`,
  ];
  process.stdout.write(`${count} refunds: ${figures.join(', ')}\n`);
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
