/** The phases after the faults: heal, let everything end by itself, and repeat every key. */
import { setTimeout as sleep } from 'node:timers/promises';
import { isFinal } from './clients.ts';
import type { ClientOrder, Clients } from './clients.ts';
import { inParallel } from './collect.ts';
import { ask } from '../test/support/send.ts';
import type { Recorder } from './journal.ts';
import type { Product } from './product.ts';
import { readOrder, readRefunds } from './refund-operator.ts';
import { tryUntil } from '../test/support/until.ts';

/** How long orders get to end without their clients. Backoffs and timeouts are only seconds. */
const RECOVERY_MS = 180_000;

/** The time for retrying all keys of one kind until they are final. Each key adds `REPLAY_KEY_MS`. */
const REPLAY_MS = 120_000;
const REPLAY_KEY_MS = 120;

/** Clears leftover faults. Each fault cleans up after itself, but that request can get lost. */
export async function heal(
  product: Product,
  ...controls: readonly { set: (faults: []) => Promise<boolean>; release: () => Promise<number> }[]
): Promise<void> {
  product.stripe?.heal();
  for (const control of controls) {
    if (!(await tryUntil(() => control.set([]), 30_000)))
      throw new Error('a service did not recover');
    await control.release();
  }
  for (const api of product.apis) {
    const isReady = async (): Promise<boolean> => (await ask(`${api}/readyz`)) !== undefined;
    if (!(await tryUntil(isReady, 60_000, 200))) throw new Error(`${api} is not ready again`);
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
  await tryUntil(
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
  // The operator is still running, so an order in `needs_attention` has only just become stuck.
  for (const [orderId, status] of open) {
    if (status !== 'needs_attention') recorder.record({ type: 'unfinished', orderId, status });
  }
}

/** Like orders, refunds must end without their clients, unless they need an operator. */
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
  await tryUntil(haveEnded, RECOVERY_MS, 500);
  for (const orderId of open) recorder.record({ type: 'unfinished', orderId, status: 'refunding' });
}

export async function replayAll(clients: Clients): Promise<void> {
  const begun = clients.orders.filter((order) => order.begun);
  const deadline = replayDeadline(begun.length);
  /** @returns whether the other body got the final response. */
  const untilFinal = async (order: ClientOrder, first: boolean): Promise<boolean> => {
    let other = first;
    do {
      const sent = await clients.replay(order, other);
      if (sent.kind === 'ok' && isFinal(sent.wire)) break;
      const isRejected = sent.kind === 'ok' && sent.wire.body.includes('idempotency-key-reused');
      // The other body arrived first, so it owns the key.
      if (isRejected) other = !other;
      else await sleep(500);
    } while (performance.now() < deadline);
    return other;
  };
  await inParallel(begun, async (order) => {
    const other = await untilFinal(order, false);
    // The rejected body must still be rejected.
    if (order.planned.deliveries.some(({ hasOtherBody }) => hasOtherBody === true)) {
      await clients.replay(order, !other);
      await untilFinal(order, other);
    }
  });
  // An order that never ends has used up its deadline, which must not make healthy refunds look unfinished.
  const refundKeys = [...clients.refunds.keys.values()].flat();
  const refundDeadline = replayDeadline(refundKeys.length);
  await inParallel(refundKeys, (key) =>
    clients.refunds.replay(key, Math.max(0, refundDeadline - performance.now())),
  );
}

const replayDeadline = (keys: number): number =>
  performance.now() + REPLAY_MS + keys * REPLAY_KEY_MS;
