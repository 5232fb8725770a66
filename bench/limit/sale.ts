/** Places many orders at once, and reports what became of them. */
import { randomUUID } from 'node:crypto';
import { Agent } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { OTHER_TOKEN } from '../burst/layouts.ts';
import { haveAllEnded, placeAll } from '../burst/measure.ts';
import { rowsOf } from '../ledgers.ts';
import { drive, post } from '../load.ts';
import type { OrderRequest, Target } from '../load.ts';
import { fetchOk } from '../services.ts';
import { signal } from '../session.ts';
import type { Ours } from '../systems/ours.ts';
import type { System } from '../systems/system.ts';

const POLL_INTERVAL_MS = 500;

const ORDER = {
  amount: 1000,
  currency: 'JPY',
  paymentMethod: 'pm_ok',
  items: [{ sku: 'DEFAULT', quantity: 1 }],
};

export const anOrder = (userId = 'bench'): OrderRequest => ({
  key: randomUUID(),
  body: JSON.stringify({ userId, ...ORDER }),
  status: 201,
});

export interface Sale {
  readonly seconds: number;
  readonly confirmed: number;
  readonly chargedAndCancelled: number;
}

/** @param meanwhile runs once all orders are accepted. */
export async function sellOnOurs(
  stack: Ours,
  size: number,
  meanwhile: () => Promise<void>,
): Promise<Sale> {
  const begunMs = Date.now();
  const ids = await placeAll(stack, size, anOrder);
  await meanwhile();
  while (!(await haveAllEnded(stack))) await sleep(POLL_INTERVAL_MS, undefined, { signal });
  const ended = await rowsOf<{ id: string; status: string; at: Date }>(
    stack.ordersUrl,
    `select o.order_id as id, o.status, c.completed_at as at
     from orders o join claims c on c.resource_id = o.order_id where o.order_id = any($1)`,
    [ids],
  );
  const seconds = (Math.max(...ended.map(({ at }) => at.getTime())) - begunMs) / 1_000;
  const cancelled = ended.filter(({ status }) => status !== 'confirmed').map(({ id }) => id);
  return saleOf(stack, size, seconds, cancelled);
}

/** A peer responds when its order has ended. One that has not by `maxSeconds`, or that fails, is not confirmed. */
export async function sellOnPeer(system: System, size: number, maxSeconds: number): Promise<Sale> {
  const agent = new Agent({ keepAlive: true });
  const end = (): void => agent.destroy();
  const timer = setTimeout(end, maxSeconds * 1_000);
  signal.addEventListener('abort', end);
  const begunMs = Date.now();
  const placed = await Promise.allSettled(
    Array.from({ length: size }, () => post(system, agent, anOrder())),
  );
  const seconds = (Date.now() - begunMs) / 1_000;
  clearTimeout(timer);
  signal.removeEventListener('abort', end);
  end();
  signal.throwIfAborted();
  const responses = placed.flatMap((one) => (one.status === 'fulfilled' ? [one.value] : []));
  const cancelled = responses
    .filter(({ status }) => status !== 201)
    .flatMap(({ body }) => (JSON.parse(body) as { orderId?: string }).orderId ?? []);
  const confirmed = responses.filter(({ status }) => status === 201).length;
  return { ...(await saleOf(system, size, seconds, cancelled)), confirmed };
}

async function saleOf(
  { paymentUrl }: System,
  size: number,
  seconds: number,
  cancelled: readonly string[],
): Promise<Sale> {
  const charged = await rowsOf(
    paymentUrl,
    `select order_id from charges where kind = 'charge' and order_id = any($1)
     union select order_id from provider_payments where charged_at is not null and order_id = any($1)`,
    [cancelled],
  );
  return { seconds, confirmed: size - cancelled.length, chargedAndCancelled: charged.length };
}

/** @returns how long they took to be confirmed, and one's id. */
export async function placeSome(
  target: Target,
  count: number,
): Promise<{ seconds: number; orderId: string }> {
  const load = { inFlight: count, seconds: 600, maxRequests: count, next: anOrder, signal };
  const { seconds, responses } = await drive(target, load);
  return { seconds, ...(JSON.parse(responses[0]?.body ?? '') as { orderId: string }) };
}

export const timeOtherTenant = async ({ url }: Target): Promise<number> =>
  (await placeSome({ url, token: OTHER_TOKEN }, 1)).seconds;

export async function timeRefund({ url, token }: Target, orderId: string): Promise<number> {
  const begunMs = Date.now();
  const headers = {
    authorization: `Bearer ${token}`,
    'content-type': 'application/json',
    'idempotency-key': randomUUID(),
    prefer: 'wait=60',
  };
  const request = { method: 'POST', headers, body: JSON.stringify({ amount: 100 }), signal };
  const body = await fetchOk(`${url}/orders/${orderId}/refunds`, request);
  if ((JSON.parse(body) as { status: string }).status !== 'succeeded') {
    throw new Error(`The refund has not succeeded: ${body}`);
  }
  return (Date.now() - begunMs) / 1_000;
}
