/** The phases after the faults: heal, let everything end by itself, and repeat every key. */
import { setTimeout as sleep } from 'node:timers/promises';
import { isFinal } from './clients.js';
import type { ClientOrder, Clients } from './clients.js';
import { inParallel } from './collect.js';
import { ask } from './http.js';
import type { Recorder } from './journal.js';
import { readOrder } from './operator.js';
import type { Product } from './product.js';
import { readRefunds } from './refund-operator.js';
import { came } from './until.js';

/** 3 minutes after the last fault for orders to end without their clients: backoffs and time-outs are seconds. */
const RECOVERY_MS = 180_000;

/** 2 minutes of asking again with a key until it has an end, and more where there are many keys. */
const REPLAY_MS = 120_000;
const REPLAY_KEY_MS = 120;

/** Each fault has been taken back by who caused it; this is for what got lost on the way, such as an unheard answer. */
export async function heal(
  product: Product,
  ...desks: readonly { set: (faults: []) => Promise<boolean>; release: () => Promise<number> }[]
): Promise<void> {
  product.stripe?.heal();
  for (const desk of desks) {
    if (!(await came(() => desk.set([]), 30_000))) throw new Error('a service does not come back');
    await desk.release();
  }
  for (const api of product.apis) {
    const isReady = async (): Promise<boolean> => (await ask(`${api}/readyz`)) !== undefined;
    if (!(await came(isReady, 60_000, 200))) throw new Error(`${api} is not ready again`);
  }
}

export async function recover(
  product: Product,
  recorder: Recorder,
  clients: Clients,
): Promise<void> {
  const ids = clients.orders
    .filter(({ final }) => final === undefined)
    .flatMap(({ orderIds }) => [...orderIds]);
  const open = new Map(ids.map((orderId) => [orderId, 'unread']));
  await came(
    async () => {
      for (const orderId of open.keys()) {
        const status = (await readOrder(product, orderId))?.status ?? 'unread';
        open.set(orderId, status);
        if (status === 'confirmed' || status === 'cancelled') open.delete(orderId);
      }
      return open.size === 0;
    },
    RECOVERY_MS,
    500,
  );
  // Who waits for a person has been seen by the operator meanwhile; whoever still does has just begun to.
  for (const [orderId, status] of open) {
    if (status !== 'needs_attention') recorder.record({ type: 'unfinished', orderId, status });
  }
}

/** Like orders, refunds must end without their clients. One that needs an operator is in the operator's hands. */
export async function recoverRefunds(
  product: Product,
  recorder: Recorder,
  clients: Clients,
): Promise<void> {
  const open = new Set(clients.refunds.keys.keys());
  const haveEnded = async (): Promise<boolean> => {
    await inParallel([...open], async (orderId) => {
      const refunds = await readRefunds(product, `/orders/${orderId}/refunds`);
      if (refunds?.every((one) => one.status !== 'pending' || one.needsAttention))
        open.delete(orderId);
    });
    return open.size === 0;
  };
  await came(haveEnded, RECOVERY_MS, 500);
  for (const orderId of open) recorder.record({ type: 'unfinished', orderId, status: 'refunding' });
}

export async function replayAll(clients: Clients): Promise<void> {
  const begun = clients.orders.filter((order) => order.begun);
  const deadline = performance.now() + REPLAY_MS + begun.length * REPLAY_KEY_MS;
  /** @returns whether it was the other body that got the end. */
  const untilFinal = async (order: ClientOrder, first: boolean): Promise<boolean> => {
    let other = first;
    do {
      const sent = await clients.replay(order, other);
      if (sent.kind === 'ok' && isFinal(sent.wire)) break;
      const refused = sent.kind === 'ok' && sent.wire.body.includes('idempotency-key-reused');
      // The other body was first: the key is its own.
      if (refused) other = !other;
      else await sleep(500);
    } while (performance.now() < deadline);
    return other;
  };
  await inParallel(begun, async (order) => {
    const other = await untilFinal(order, false);
    // The body that was refused is refused for ever.
    if (order.planned.deliveries.some(({ hasOtherBody }) => hasOtherBody === true)) {
      await clients.replay(order, !other);
      await untilFinal(order, other);
    }
  });
  await inParallel([...clients.refunds.keys.values()].flat(), (key) =>
    clients.refunds.replay(key, Math.max(0, deadline - performance.now())),
  );
}
