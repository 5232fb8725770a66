/** Steady orders against 429s that slowing down cannot cure. */
import { Agent } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { ApiError } from '../../test/support/fake-stripe/account.ts';
import { placeAll } from '../burst/measure.ts';
import { percentile, post } from '../load.ts';
import type { OrderRequest, Target } from '../load.ts';
import { say, signal } from '../session.ts';
import { SALE_SETTINGS } from '../burst/layouts.ts';
import { startOurs } from '../systems/ours.ts';
import type { SystemContext } from '../systems/system.ts';
import { anOrder, placeSome } from './sale.ts';
import { startShopService, startStripe } from './services.ts';

const WARM_UP_ORDERS = 80;
const ORDERS_PER_SECOND = 2;
/** An order that takes longer counts as not confirmed. */
const WAIT_SECONDS = 15;
const REJECTED_SHARE = 0.3;
const BOT = 'limited-customer';

interface Timed {
  readonly isConfirmed: boolean;
  readonly elapsedMs: number;
}

/** A fraud check returns 429 for one customer, who has placed 40 orders. */
export async function limitedCustomer(context: SystemContext): Promise<void> {
  const url = await startShopService(context, ({ userId }) => userId === BOT);
  const stack = await startOurs(context, { ...SALE_SETTINGS, ORDER_CHECKS: `fraud=${url}/fraud` });
  await compareHealthyOrders(stack, () =>
    placeSteadily(stack, 40, () => ({ ...anOrder(BOT), waitSeconds: 0 })),
  );
}

/** Stripe returns `lock_timeout` for each confirm of five payments. */
export async function lockedPayments(context: SystemContext): Promise<void> {
  const { stripe, env } = await startStripe(context);
  const stack = await startOurs(context, { ...SALE_SETTINGS, ...env });
  const locked = new Set<string>();
  const count = 5;
  await compareHealthyOrders(stack, async () => {
    stripe.reject('confirm', new ApiError(429, 'Locked.', { code: 'lock_timeout' }), (path) => {
      if (locked.size < count) locked.add(path);
      return locked.has(path);
    });
    await placeAll(stack, count, anOrder);
    while (locked.size < count) await sleep(100, undefined, { signal });
  });
}

/** Another program uses up part of Stripe's allowance, and does not yield. */
export async function sharedAllowance(context: SystemContext): Promise<void> {
  const { stripe, env } = await startStripe(context);
  const stack = await startOurs(context, { ...SALE_SETTINGS, ...env });
  await placeSome(stack, WARM_UP_ORDERS);
  stripe.setRandomFaults({ seed: 1, rate: REJECTED_SHARE, kinds: ['rate-limit'] });
  say(`  ${summaryOf(await placeSteadily(stack, 120))}`);
}

async function compareHealthyOrders(stack: Target, disturb: () => Promise<unknown>): Promise<void> {
  await placeSome(stack, WARM_UP_ORDERS);
  const alone = await placeSteadily(stack, 40);
  await disturb();
  const beside = await placeSteadily(stack, 40);
  say(`  alone: ${summaryOf(alone)}`);
  say(`  beside the limited orders: ${summaryOf(beside)}`);
  say(`  p95 ÷ p95 alone: ${(p95Of(beside) / p95Of(alone)).toFixed(2)}`);
}

/** Sends each order at its time, whether or not the earlier ones have ended. */
async function placeSteadily(
  target: Target,
  count: number,
  next: () => OrderRequest = anOrder,
): Promise<Timed[]> {
  const agent = new Agent({ keepAlive: true });
  const place = async (index: number): Promise<Timed> => {
    await sleep((index * 1_000) / ORDERS_PER_SECOND, undefined, {
      signal: AbortSignal.any([signal]),
    });
    const sentMs = performance.now();
    const { status } = await post(target, agent, { waitSeconds: WAIT_SECONDS, ...next() });
    return { isConfirmed: status === 201, elapsedMs: performance.now() - sentMs };
  };
  try {
    return await Promise.all(Array.from({ length: count }, (_, index) => place(index)));
  } finally {
    agent.destroy();
  }
}

const p95Of = (orders: readonly Timed[]): number =>
  percentile(
    orders.map(({ elapsedMs }) => elapsedMs),
    0.95,
  );

function summaryOf(orders: readonly Timed[]): string {
  const confirmed = orders.filter(({ isConfirmed }) => isConfirmed).length;
  return `${confirmed} of ${orders.length} confirmed within ${WAIT_SECONDS} s; p95 ${p95Of(orders).toFixed(0)} ms`;
}
