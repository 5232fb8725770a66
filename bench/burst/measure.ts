/** Sends one burst, and reads what became of it from the databases. */
import { Agent } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { rowsOf } from '../ledgers.ts';
import { anOrder, drive, percentile, post } from '../load.ts';
import type { Target } from '../load.ts';
import { signal } from '../session.ts';
import type { Ours } from '../systems/ours.ts';
import { usageOf } from '../usage.ts';
import { OTHER_TOKEN } from './layouts.ts';
import type { BurstStack } from './layouts.ts';

const CONNECTIONS = 100;
const POLL_INTERVAL_MS = 2_000;
const RETRY_MS = 1_000;

export interface Burst {
  readonly acceptedSeconds: number;
  readonly endedSeconds: number;
  readonly confirmed: number;
  readonly chargedAndCancelled: number;
  readonly chargeToConfirmationP95Seconds: number;
  readonly otherTenantSeconds: number;
  /** The peak of the largest worker. */
  readonly workerMb: number;
}

interface Timed {
  readonly id: string;
  readonly at: Date;
}

export async function measureBurst(stack: BurstStack, size: number): Promise<Burst> {
  const begunMs = Date.now();
  let isSent = false;
  const send = async () => {
    try {
      const ids = await placeAll(stack, size);
      const acceptedSeconds = (Date.now() - begunMs) / 1_000;
      return { ids, acceptedSeconds, otherTenantSeconds: await timeOtherTenant(stack) };
    } finally {
      isSent = true;
    }
  };
  const [{ ids, ...times }, workerMb] = await Promise.all([
    send(),
    peakMemoryUntil(stack, async () => isSent && (await haveAllEnded(stack))),
  ]);
  return { ...times, workerMb, ...(await outcomesOf(stack, ids, begunMs)) };
}

/** Waits for no outcome, and repeats a request that gets 503. @returns the orders' ids. */
export async function placeAll(stack: Target, size: number, next = anOrder): Promise<string[]> {
  const agent = new Agent({ keepAlive: true, maxSockets: CONNECTIONS });
  const place = async (): Promise<string> => {
    const request = { ...next(), waitSeconds: 0 };
    for (;;) {
      const { status, body } = await post(stack, agent, request);
      if (status < 300) return (JSON.parse(body) as { orderId: string }).orderId;
      if (status !== 503) throw new Error(`An order returned ${status}: ${body}`);
      await sleep(RETRY_MS, undefined, { signal });
    }
  };
  try {
    return await Promise.all(Array.from({ length: size }, place));
  } finally {
    agent.destroy();
  }
}

async function timeOtherTenant({ url }: BurstStack): Promise<number> {
  const one = { inFlight: 1, seconds: 1, maxRequests: 1, next: anOrder, signal };
  return (await drive({ url, token: OTHER_TOKEN }, one)).seconds;
}

async function peakMemoryUntil(stack: BurstStack, isOver: () => Promise<boolean>): Promise<number> {
  let peakMb = 0;
  while (!(await isOver())) {
    for (const pid of stack.workerPids) peakMb = Math.max(peakMb, (await usageOf([pid])).memoryMb);
    await sleep(POLL_INTERVAL_MS, undefined, { signal });
  }
  return peakMb;
}

export async function haveAllEnded({ ordersUrl }: Ours): Promise<boolean> {
  const open = `select from orders where status not in ('confirmed', 'cancelled') limit 1`;
  return (await rowsOf(ordersUrl, open)).length === 0;
}

async function outcomesOf(stack: BurstStack, ids: readonly string[], begunMs: number) {
  const ended = await rowsOf<Timed & { status: string }>(
    stack.ordersUrl,
    `select o.order_id as id, o.status, c.completed_at as at
     from orders o join claims c on c.resource_id = o.order_id where o.order_id = any($1)`,
    [ids],
  );
  const charges = await rowsOf<Timed>(
    stack.paymentUrl,
    `select order_id as id, created_at as at from charges where kind = 'charge' and order_id = any($1)`,
    [ids],
  );
  const chargedMs = new Map(charges.map(({ id, at }) => [id, at.getTime()]));
  if (chargedMs.size < charges.length) throw new Error('An order was charged twice.');
  const confirmed = ended.filter(({ status }) => status === 'confirmed');
  if (confirmed.some(({ id }) => !chargedMs.has(id))) throw new Error('An order was not charged.');
  const waitsMs = confirmed.map(({ id, at }) => at.getTime() - (chargedMs.get(id) ?? NaN));
  const lastMs = ended.reduce((latest, { at }) => Math.max(latest, at.getTime()), begunMs);
  return {
    endedSeconds: (lastMs - begunMs) / 1_000,
    confirmed: confirmed.length,
    chargedAndCancelled: charges.length - confirmed.length,
    chargeToConfirmationP95Seconds: percentile(waitsMs, 0.95) / 1_000,
  };
}
