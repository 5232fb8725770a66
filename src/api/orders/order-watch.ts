import { createHash } from 'node:crypto';
import type { FastifyBaseLogger } from 'fastify';
import { documentOfRow } from '../../orders/documents.ts';
import type { TemporalUi } from '../../orders/documents.ts';
import type { OrderChanges } from '../../orders/store/order-changes.ts';
import type { OrderRow } from '../../orders/store/order-rows.ts';
import { isFinal } from '../../saga/model/index.ts';
import type { OutcomeFeed } from '../../saga/postgres/index.ts';

/** The polling interval. It feels immediate to a person, and costs one query for all watched orders. */
const POLL_MS = 500;

/** One state of an order's document, as it is sent. */
export interface OrderEvent {
  /** A hash of the document, so the same state has the same ID in every API process. */
  readonly id: string;
  readonly text: string;
  readonly isFinal: boolean;
}

interface Viewer {
  /** Receives each new state. Nothing follows a final one. */
  readonly show: (event: OrderEvent) => void;
  /** Ends the viewer if the order's row was deleted because it was never used. */
  readonly end: () => void;
}

export interface OrderWatch {
  /** Returns the order's current state, and sends each later state to the viewer until `close` is called. */
  readonly open: (row: OrderRow, viewer: Viewer) => Watching;
}

interface Watching {
  readonly event: OrderEvent;
  readonly close: () => void;
}

export interface OrderWatchDependencies {
  readonly changes: OrderChanges;
  readonly outcomes: OutcomeFeed;
  readonly documents: TemporalUi;
  readonly logger: FastifyBaseLogger;
}

interface Watched {
  row: OrderRow;
  event: OrderEvent;
  readonly viewers: Set<Viewer>;
  readonly forget: () => void;
}

/**
 * Watches open orders for any number of viewers.
 *
 * One query polls the rows of all watched orders, and none runs while there are no viewers. The outcome feed triggers a
 * poll as soon as an order ends.
 */
export function createOrderWatch(dependencies: OrderWatchDependencies): OrderWatch {
  const { changes, outcomes, documents, logger } = dependencies;
  const watched = new Map<string, Watched>();
  let timer: NodeJS.Timeout | undefined;
  let isPolling = false;
  let nextPollInMs = POLL_MS;

  return { open: (row, viewer) => join(watched.get(row.id) ?? begin(row), viewer) };

  function begin(row: OrderRow): Watched {
    const isOpen = !isFinal(row.status);
    const order: Watched = {
      row,
      event: eventOf(documents, row),
      viewers: new Set(),
      forget: isOpen ? outcomes.onSaved(row.workflowId, pollNow) : () => undefined,
    };
    if (isOpen) watched.set(row.id, order);
    return order;
  }

  function join(order: Watched, viewer: Viewer): Watching {
    order.viewers.add(viewer);
    schedule();
    return {
      event: order.event,
      close: () => {
        order.viewers.delete(viewer);
        if (order.viewers.size === 0) drop(order);
      },
    };
  }

  function drop(order: Watched): void {
    order.forget();
    const orderId = order.row.id;
    if (watched.get(orderId) === order) watched.delete(orderId);
    if (watched.size > 0) return;
    clearTimeout(timer);
    timer = undefined;
  }

  function pollNow(): void {
    nextPollInMs = 0;
    clearTimeout(timer);
    timer = undefined;
    schedule();
  }

  /** Schedules the next poll, unless one is scheduled or running. */
  function schedule(): void {
    if (isPolling || timer !== undefined || watched.size === 0) return;
    timer = setTimeout(() => void poll(), nextPollInMs);
  }

  /** If a poll fails because Postgres is down, the next one is scheduled as usual. */
  async function poll(): Promise<void> {
    timer = undefined;
    isPolling = true;
    nextPollInMs = POLL_MS;
    try {
      await readChanges();
    } catch (err) {
      logger.warn({ err }, 'could not poll the watched orders');
    } finally {
      isPolling = false;
      schedule();
    }
  }

  async function readChanges(): Promise<void> {
    const changed = await changes.since([...watched.values()].map(({ row }) => row));
    for (const [orderId, row] of changed) {
      const order = watched.get(orderId);
      if (order === undefined) continue;
      if (row === null) {
        for (const viewer of [...order.viewers]) viewer.end();
        drop(order);
        continue;
      }
      order.row = row;
      show(order);
    }
  }

  function show(order: Watched): void {
    const event = eventOf(documents, order.row);
    if (event.id === order.event.id) return;
    order.event = event;
    if (event.isFinal) drop(order);
    for (const viewer of order.viewers) viewer.show(event);
  }
}

function eventOf(documents: TemporalUi, row: OrderRow): OrderEvent {
  const document = documentOfRow(documents, row);
  const json = JSON.stringify(document);
  const id = createHash('sha256').update(json).digest('base64url').slice(0, 16);
  return { id, text: `id: ${id}\ndata: ${json}\n\n`, isFinal: isFinal(document.status) };
}
