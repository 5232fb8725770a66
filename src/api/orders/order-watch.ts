import { createHash } from 'node:crypto';
import type { FastifyBaseLogger } from 'fastify';
import { documentOfRow } from '../../orders/documents.js';
import type { TemporalUi } from '../../orders/documents.js';
import type { OrderChanges } from '../../orders/store/order-changes.js';
import type { OrderRow } from '../../orders/store/order-rows.js';
import { isFinal } from '../../saga/common/index.js';
import type { OutcomeFeed } from '../../saga/postgres/index.js';

/** 500 ms between two looks at all watched rows: what a person takes for "at once", for one statement. */
const ROUND_MS = 500;

/** One state of an order's document, as it is sent. */
export interface OrderEvent {
  /** Names the content: the same state has the same id in each API process. */
  readonly id: string;
  readonly text: string;
  readonly isFinal: boolean;
}

interface Viewer {
  /** A newer state; nothing follows a final one. */
  readonly show: (event: OrderEvent) => void;
  /** The order does not exist any more: its row was never used. */
  readonly end: () => void;
}

export interface OrderWatch {
  /** The state of an order now, and every later one shown to the viewer until it ends its interest. */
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
 * Watches open orders for any number of viewers: one look at a time for all of them, none while there are none.
 *
 * An order's end is heard of; what happens before it is found by reading the rows of all watched orders in
 * one statement.
 */
export function createOrderWatch(dependencies: OrderWatchDependencies): OrderWatch {
  const { changes, outcomes, documents, logger } = dependencies;
  const watched = new Map<string, Watched>();
  let timer: NodeJS.Timeout | undefined;
  let isLooking = false;
  let nextRoundInMs = ROUND_MS;

  return { open: (row, viewer) => join(watched.get(row.id) ?? begin(row), viewer) };

  function begin(row: OrderRow): Watched {
    const isOpen = !isFinal(row.status);
    const order: Watched = {
      row,
      event: eventOf(documents, row),
      viewers: new Set(),
      forget: isOpen ? outcomes.onSaved(row.workflowId, hurry) : () => undefined,
    };
    if (isOpen) watched.set(row.id, order);
    return order;
  }

  function join(order: Watched, viewer: Viewer): Watching {
    order.viewers.add(viewer);
    plan();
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

  function hurry(): void {
    nextRoundInMs = 0;
    clearTimeout(timer);
    timer = undefined;
    plan();
  }

  /** Plans the next round, where none is planned or under way. */
  function plan(): void {
    if (isLooking || timer !== undefined || watched.size === 0) return;
    timer = setTimeout(() => void look(), nextRoundInMs);
  }

  /** One round. One that fails, as Postgres is away, is followed by the next like any other. */
  async function look(): Promise<void> {
    timer = undefined;
    isLooking = true;
    nextRoundInMs = ROUND_MS;
    try {
      await lookAtRows();
    } catch (err) {
      logger.warn({ err }, 'could not look at the orders that are watched');
    } finally {
      isLooking = false;
      plan();
    }
  }

  async function lookAtRows(): Promise<void> {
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
