/** Reads the payments that the payment service lists as changed, so that a lost notification is only a delay. */
import type { FastifyBaseLogger } from 'fastify';
import { isOrderId } from '../../domain/order-id.ts';
import type { DueRead, PaymentStore } from '../../orders/store/payments.ts';
import type { Service } from '../../platform/config/config.ts';
import { readChanges } from '../../platform/downstream/charges.ts';
import type { Leases } from '../../saga/internal/index.ts';
import { keepDoing } from '../../util/keep-doing.ts';
import type { PaymentUpdates } from './payment-updates.ts';

/** The service answers from its own database, and limits how often it asks its provider. */
export const FEED_SECONDS = 5;

/** Reads at a time. Each holds one of the worker's connections briefly, and costs calls at the provider. */
const BATCH = 3;

/** After a restore, the reconciler may rebuild an order later. One that stays unknown is another deployment's. */
const UNKNOWN_ORDER_SECONDS = 86_400;

export interface ChangeFeed {
  readonly payment: Service;
  readonly store: PaymentStore;
  readonly updates: Pick<PaymentUpdates, 'refresh'>;
  readonly leases: Leases;
  readonly everySeconds: number;
  readonly logger: FastifyBaseLogger;
}

/** Runs a round at each interval in one of the workers, until the signal aborts. It never rejects. */
export function followChanges(feed: ChangeFeed, signal: AbortSignal): Promise<void> {
  const { leases, everySeconds, logger } = feed;
  const intervalMs = everySeconds * 1_000;
  return keepDoing(
    async () => {
      const { isTaken } = await leases.take('payment-sweep', everySeconds);
      if (isTaken) await readChangesOnce(feed, signal);
    },
    { intervalMs, retryMs: intervalMs },
    (err) => logger.warn({ err }, 'cannot read the changes of payments now'),
    signal,
  );
}

/** Rounds are safe to overlap. A payment that cannot be read holds up neither the cursor nor the other payments. */
export async function readChangesOnce(feed: ChangeFeed, signal: AbortSignal): Promise<void> {
  let hasBacklog: boolean;
  do {
    try {
      await readPages(feed, signal);
    } finally {
      await Promise.all([feed.store.requestOutdated(), feed.store.correctFutureRefunds()]);
      hasBacklog = await readDue(feed, signal);
    }
  } while (hasBacklog);
}

/**
 * Makes due reads for at most one interval. Operators request reads too, so the feed cannot wait for an empty queue.
 *
 * @returns true if the time was up first.
 */
async function readDue(feed: ChangeFeed, signal: AbortSignal): Promise<boolean> {
  const end = performance.now() + feed.everySeconds * 1_000;
  while (!signal.aborted) {
    const due = await feed.store.takeDue(BATCH);
    const results = await Promise.all(due.map((one) => read(feed, one)));
    // If all have failed, the service is probably down.
    if (!results.includes(true)) break;
    if (performance.now() >= end) return true;
  }
  return false;
}

async function readPages({ payment, store }: ChangeFeed, signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    const from = await store.cursor();
    const { changes, cursor, hasMore } = await readChanges(payment, from);
    const orderIds = changes.map(({ orderId }) => orderId).filter(isOrderId);
    if (!(await store.advance(from, cursor, orderIds)) || !hasMore || cursor === from) return;
  }
}

/** @returns false if the payment could not be read, or its order not be woken. */
async function read({ store, updates }: ChangeFeed, due: DueRead): Promise<boolean> {
  const order = (await store.read(due.orderId))?.order;
  if (order !== undefined && !(await updates.refresh(order, true, { isStrict: true })))
    return false;
  if (order !== undefined || due.ageSeconds > UNKNOWN_ORDER_SECONDS) await store.finish(due);
  return true;
}
