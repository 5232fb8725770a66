/** A stack that `bench:pending` fills with pending payments. It watches the database, because a GET would wake an order. */
import { Agent } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { Client, Connection } from '@temporalio/client';
import pg from 'pg';
import { readActions } from './actions.ts';
import { aPendingOrder, drive, percentile, post, WARM_UP } from './load.ts';
import { median } from './median.ts';
import { say, signal } from './session.ts';
import { startOurs } from './systems/ours.ts';
import type { Ours } from './systems/ours.ts';
import { withSystem } from './systems/system.ts';
import { usageOf } from './usage.ts';

/** The worker has its own process, and no payment expires during the run. */
const SETTINGS = { SPLIT_ROLES: 'on', PAYMENT_ACTION_TIMEOUT_SECONDS: '604800' };
const IN_FLIGHT = 16;
/** Orders that are accepted but not yet pending. More would only time out in Temporal's queues. */
const BATCH = 250;
const STALL_MS = 600_000;
/** The first poll comes after 5 seconds. */
const EARLY_POLL_MS = 8_000;
/** How many orders lose their notification, and how many are terminated. The slowest counts. */
const VICTIMS = 5;

const IS_PENDING = `status = 'processing' and steps @? '$[*] ? (exists(@.waitingSince) && !exists(@.endedAt))'`;

type Shop = ReturnType<typeof shopOf>;

export function withShop<T>(
  settings: Readonly<Record<string, string>>,
  use: (shop: Shop) => Promise<T>,
): Promise<T> {
  return withSystem(
    (context) => startOurs(context, { ...SETTINGS, ...settings }),
    { say, signal },
    async (system) => {
      const database = new pg.Client({ connectionString: system.ordersUrl });
      await database.connect();
      return use(shopOf(system, database)).finally(() => database.end());
    },
  );
}

function shopOf(system: Ours, database: pg.Client) {
  const cpuMs = async (): Promise<number> => (await usageOf(system.pids)).cpuMs;
  const actions = async (): Promise<number> =>
    Object.values(await readActions(system.temporalMetricsUrl ?? '')).reduce((a, b) => a + b, 0);
  const count = async (where: string, ...values: unknown[]): Promise<number> =>
    (
      await database.query<{ n: number }>(
        `select count(*)::int as n from orders where ${where}`,
        values,
      )
    ).rows[0]?.n ?? 0;

  return {
    warmUp: (seconds: number) => drive(system, { ...WARM_UP, seconds, signal }),

    async p50Ms(seconds: number): Promise<number> {
      const load = { inFlight: 1, seconds, next: WARM_UP.next, signal };
      return percentile((await drive(system, load)).milliseconds, 0.5);
    },

    /** @returns the CPU that it took, with the first poll of each payment. */
    async growTo(target: number): Promise<number> {
      const before = await cpuMs();
      const notYetPending = "status = 'processing' and steps is null";
      for (let left = target - (await count(IS_PENDING)); left > 0; left -= BATCH) {
        if (Math.ceil(left / BATCH) % 4 === 0) say(`  ${left} left to place`);
        await place(system, Math.min(left, BATCH));
        await until(async () => (await count(notYetPending)) <= BATCH / 2);
      }
      await until(async () => (await count(IS_PENDING)) >= target);
      await sleep(EARLY_POLL_MS, undefined, { signal });
      return (await cpuMs()) - before;
    },

    /** CPU of all processes. Memory is the worker's median, because the garbage collector makes samples differ. */
    async watch(seconds: number) {
      const before = { actions: await actions(), cpuMs: await cpuMs(), atMs: performance.now() };
      const samples: number[] = [];
      while (performance.now() - before.atMs < seconds * 1_000) {
        await sleep(1_000, undefined, { signal });
        samples.push((await usageOf(system.parts?.worker ?? [])).memoryMb);
      }
      if (samples.includes(0)) throw new Error('The worker has ended.');
      const elapsedMs = performance.now() - before.atMs;
      return {
        cores: ((await cpuMs()) - before.cpuMs) / elapsedMs,
        actionsPerSecond: ((await actions()) - before.actions) / (elapsedMs / 1_000),
        memoryMb: median(samples),
      };
    },

    loseNotifications: () =>
      secondsUntil('confirmed', async ({ orderId }) => {
        const url = `${system.services.paymentUrl}/demo/orders/${orderId}/payment-result`;
        const response = await fetch(url, {
          method: 'POST',
          headers: { 'content-type': 'application/json' },
          body: JSON.stringify({ status: 'succeeded', notify: false }),
        });
        if (!response.ok) throw new Error(`${url} returned ${response.status}.`);
      }),

    async terminate(): Promise<string> {
      const connection = await Connection.connect({ address: system.temporalAddress });
      const { workflow } = new Client({ connection });
      return secondsUntil('cancelled', ({ workflowId }) =>
        workflow.getHandle(workflowId).terminate(),
      ).finally(() => connection.close());
    },

    /** Per order, from its start to the end of its compensation. */
    async actionsOfAbandoned(orders: number): Promise<number> {
      const before = await actions();
      await place(system, orders);
      await until(
        async () => (await count("reason = 'payment-expired' and status = 'cancelled'")) === orders,
      );
      // A workflow's last task follows the write of its outcome.
      await sleep(2_000, undefined, { signal });
      return ((await actions()) - before) / orders;
    },
  };

  /** Acts on a few pending orders, and waits until all have the status. */
  async function secondsUntil(
    status: string,
    act: (order: Readonly<Record<'orderId' | 'workflowId', string>>) => Promise<unknown>,
  ): Promise<string> {
    const { rows } = await database.query<Record<'orderId' | 'workflowId', string>>(
      `select order_id as "orderId", workflow_id as "workflowId" from orders where ${IS_PENDING}
       order by random() limit ${VICTIMS}`,
    );
    const begun = performance.now();
    await Promise.all(rows.map(act));
    const ids = rows.map(({ orderId }) => orderId);
    await until(
      async () => (await count('order_id = any($1) and status = $2', ids, status)) === VICTIMS,
    );
    return ((performance.now() - begun) / 1_000).toFixed(1);
  }
}

async function place(system: Ours, count: number): Promise<void> {
  const agent = new Agent({ keepAlive: true });
  let left = count;
  const client = async (): Promise<void> => {
    while (left > 0) {
      left -= 1;
      const orderRequest = aPendingOrder();
      await until(async () => {
        const { status, body } = await post(system, agent, orderRequest);
        if (status === orderRequest.status || status === 503) return status !== 503;
        throw new Error(`returned ${status}: ${body}`);
      });
    }
  };
  try {
    await Promise.all(Array.from({ length: IN_FLIGHT }, client));
  } finally {
    left = 0;
    agent.destroy();
  }
}

async function until(condition: () => Promise<boolean>): Promise<void> {
  const deadline = Date.now() + STALL_MS;
  signal.throwIfAborted();
  while (!(await condition())) {
    if (Date.now() > deadline) throw new Error(`Timed out waiting for ${condition.toString()}`);
    await sleep(500, undefined, { signal });
  }
}
