/** Polls the outbox and makes first attempts. Temporal sees only the deliveries that must be retried. */
import { setTimeout as sleep } from 'node:timers/promises';
import { attempt } from './attempt.ts';
import type { Sender } from './attempt.ts';
import type { TakenDelivery } from './queue.ts';
import type { StartRetries } from './retries.ts';
import { SLOTS_WHILE_FAILING } from './slots.ts';

/** A poll that fills an endpoint's slots suggests a backlog. The pause doubles while polls find nothing. */
const BACKLOG_POLL_MS = 25;
const POLL_MS = 100;
const MAX_POLL_MS = 500;
const AFTER_ERROR_MS = 5_000;

export interface Dispatcher extends Sender {
  readonly startRetries: StartRetries;
  /** How long a stop waits for attempts in flight. The queue hands the rest out again when they are overdue. */
  readonly graceMs: number;
}

export async function dispatch(dispatcher: Dispatcher, signal: AbortSignal): Promise<void> {
  const warn = (err: unknown): void =>
    dispatcher.logger.warn({ err }, 'cannot start webhook deliveries now');
  const inFlight = new Set<Promise<void>>();
  let pauseMs = MAX_POLL_MS;
  while (!signal.aborted) {
    try {
      const deliveries = await dispatcher.queue.take();
      for (const delivery of deliveries) {
        const delivering = deliver(dispatcher, delivery).catch(warn);
        inFlight.add(delivering);
        void delivering.then(() => inFlight.delete(delivering));
      }
      if (deliveries.length === 0) pauseMs = Math.min(2 * pauseMs, MAX_POLL_MS);
      else pauseMs = deliveries.length < SLOTS_WHILE_FAILING ? POLL_MS : BACKLOG_POLL_MS;
    } catch (error) {
      warn(error);
      pauseMs = AFTER_ERROR_MS;
    }
    await sleep(pauseMs, undefined, { signal }).catch(() => undefined);
  }
  await Promise.race([Promise.all(inFlight), sleep(dispatcher.graceMs, undefined, { ref: false })]);
}

async function deliver(dispatcher: Dispatcher, taken: TakenDelivery): Promise<void> {
  const { queue, takeSlot, startRetries } = dispatcher;
  const { deliveryId, endpointId, round } = taken;
  if (!taken.isEnabled) return;
  if (taken.roundAttempts > 0) return startRetries(taken, 0);
  const freeSlot = takeSlot(endpointId, taken.isFailing, 'dispatcher');
  if (freeSlot === undefined) return queue.postpone(taken);
  try {
    const result = await attempt(dispatcher, { deliveryId, endpointId, round }, taken).finally(
      freeSlot,
    );
    if (typeof result !== 'string') await startRetries(taken, result.retryInMs);
  } catch (error) {
    // The workflow retries our own failures too, and gives up if they last.
    await startRetries(taken, 0);
    throw error;
  }
}
