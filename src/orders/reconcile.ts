import { cancellationSignal, heartbeat, log } from '@temporalio/activity';
import { defaultPayloadConverter } from '@temporalio/common';
import type { Payload } from '@temporalio/common';
import type { Client } from '@temporalio/client';
import type proto from '@temporalio/proto';
import pLimit from 'p-limit';
import { isDamaged, isEngineUnavailable, lookUp } from '../api/idempotency/start-once.js';
import { PLACE_ORDER } from '../domain/place-order.js';
import type { PlaceOrderInput } from '../domain/place-order.js';
import { healedOrders } from './metrics.js';
import { Overloaded } from '../platform/overload.js';
import { isDatabaseUnavailable } from '../platform/postgres/pool.js';
import type { OpenOrder, OpenOrderStore } from '../store/open-orders.js';
import type { Healer } from './heal-order.js';
import { claimOf } from './order-start.js';

/** 500 orders a round: some seconds of work, so that a round ends before the next is due. */
const MAX_ORDERS = 500;

/** 20 at once: a look is one call to Temporal, and a backlog must not crowd out new orders. */
const IN_FLIGHT = 20;

/** 500 workflows a page of the comparison of Temporal's orders with the rows, one statement each. */
const PAGE_SIZE = 500;

/**
 * 60 s: how far behind the newest of the last round the next one goes. Temporal lists a workflow some time after it has
 * started or closed, and its servers' clocks need not agree.
 */
const OVERLAP_MS = 60_000;

/** 1,000 of each list in any case: it costs little, and finds rows that somebody has deleted by mistake. */
const LEAST_COMPARED = 1_000;

/**
 * 10 minutes and 10,000 orders that have their rows: enough where no round has come to its end for long, as a list of
 * days would keep Temporal busy and never be read to its end.
 */
const LONG_MS = 600_000;
const MANY_COMPARED = 10_000;

/** 1,000 claims a statement: short enough not to hold up the entry, which writes the same table. */
const PURGE_BATCH = 1_000;

/** A workflow as Temporal lists it. */
type Listed = proto.temporal.api.workflow.v1.IWorkflowExecutionInfo;

/** One that Temporal knows, and Postgres does not. */
interface LostOrder {
  readonly workflowId: string;
  readonly orderId: string;
}

export interface ReconcilerDependencies {
  readonly client: Client;
  readonly openOrders: OpenOrderStore;
  readonly healer: Healer;
  readonly taskQueue: string;
  /** Orders touched later than this are left to those who touched them. */
  readonly intervalSeconds: number;
}

/** What the Schedules run: the round over orders that may be stuck, and the purge. */
export function createMaintenance(dependencies: ReconcilerDependencies) {
  const { client, openOrders, healer, taskQueue, intervalSeconds } = dependencies;
  return { reconcile, purge };

  async function reconcile(): Promise<Record<string, number>> {
    const counts: Record<string, number> = {};
    const count = (what: string): void => {
      counts[what] = (counts[what] ?? 0) + 1;
      if (what !== 'running' && what !== 'ended') healedOrders.inc({ what });
    };
    const untouched = await openOrders.takeUntouched(intervalSeconds, MAX_ORDERS);
    await pLimit(IN_FLIGHT).map(untouched, async (order) => count(await healOne(order)));
    await restoreLostRows(count);
    return counts;
  }

  /** One order that can't be healed now does not keep the others from it. */
  async function healOne(order: OpenOrder): Promise<string> {
    goOn();
    const { orderId } = order.order;
    try {
      const healed = await healer.heal(order);
      if (healed === 'orphaned') {
        log.error('an open order has neither a claim nor a workflow: look at its ledgers', {
          orderId,
        });
      } else if (healed !== 'running' && healed !== 'ended') {
        log.warn('drove an order on', { orderId, healed });
      }
      return healed;
    } catch (error) {
      log.warn('could not drive an order on; the next round tries again', { orderId, error });
      return 'failed';
    }
  }

  /** Postgres behind Temporal: rows that a restored backup does not have are written from the workflows. */
  async function restoreLostRows(count: (what: string) => void): Promise<void> {
    const queue = `${client.options.namespace}/${taskQueue}`;
    const comparedUntil = await openOrders.comparedUntil(queue);
    // Of another task queue are the orders of another stack, which has its rows.
    const ours = `WorkflowType = '${PLACE_ORDER}' and TaskQueue = '${taskQueue}'`;
    let newestMs = 0;
    let hasLost = false;
    // Apart, as Temporal lists open ones first: thousands that wait for a person must not hide what has closed.
    for (const status of ["= 'Running'", "!= 'Running'"]) {
      const list = await compare(`${ours} and ExecutionStatus ${status}`, comparedUntil);
      newestMs = Math.max(newestMs, list.newestMs);
      hasLost ||= list.lost.length > 0;
      // The oldest first: a round that is cut short leaves the newest, by which the next one sees that there is more.
      while (list.lost.length > 0) {
        goOn();
        await Promise.all(list.lost.splice(-IN_FLIGHT).map((order) => restoreOne(order, count)));
      }
    }
    if (newestMs === 0) return;
    // Where rows were lost, some may yet be listed, or have failed now: the next rounds look at them again.
    const until = new Date(hasLost ? newestMs - LONG_MS : newestMs);
    await openOrders.setComparedUntil(queue, until, comparedUntil);
  }

  /** Reads a list, newest first, page by page, and finds what has no row. */
  async function compare(query: string, comparedUntil = new Date(0)) {
    // From the newest order, not from now: the clock of Temporal need not agree with ours.
    let newestMs = 0;
    let compared = 0;
    const lost: LostOrder[] = [];
    for await (const page of pagesOf(client, query)) {
      const found = await missingOf(page);
      lost.push(...found);
      compared += page.length;
      const closedMs = page.map(({ closeTime, startTime }) => toMs(closeTime ?? startTime));
      newestMs = Math.max(newestMs, ...closedMs);
      const oldestMs = closedMs.at(-1) ?? Infinity;
      const isKnown = oldestMs < comparedUntil.getTime() - OVERLAP_MS;
      const isEnough = isKnown
        ? compared >= LEAST_COMPARED
        : compared >= MANY_COMPARED && oldestMs < newestMs - LONG_MS;
      if (found.length === 0 && isEnough) break;
    }
    return { lost, newestMs };
  }

  async function missingOf(page: readonly Listed[]): Promise<readonly LostOrder[]> {
    goOn();
    const seen = page.flatMap(({ execution, memo }) => {
      const workflowId = execution?.workflowId;
      const tenant = textIn(memo?.fields?.['tenant']);
      const orderId = textIn(memo?.fields?.['resourceId']);
      return workflowId && tenant && orderId ? [{ workflowId, tenant, orderId }] : [];
    });
    const missing = await openOrders.missing(seen);
    return seen.filter(({ orderId }) => missing.has(orderId));
  }

  /** @throws where a server is away, which ends the round; what can't be read of one order keeps no other from it. */
  async function restoreOne(
    { workflowId, orderId }: LostOrder,
    count: (what: string) => void,
  ): Promise<void> {
    try {
      await restoreRows(workflowId);
      log.warn('wrote the lost rows of an order', { orderId });
      count('restored');
    } catch (error) {
      const isAway =
        (isEngineUnavailable(error) && !isDamaged(error)) || isDatabaseUnavailable(error);
      if (isAway || error instanceof Overloaded) throw error;
      log.error('can not write the lost rows of an order', { orderId, error });
      count('failed');
    }
  }

  async function restoreRows(workflowId: string): Promise<void> {
    const found = await lookUp(client, workflowId);
    if (found.kind === 'unknown') return;
    const { order } = await inputOf(client, workflowId);
    if (found.kind === 'completed') {
      await healer.saveOutcome({ order, workflowId }, found);
      return;
    }
    // A closed one is repaired by a later round, which finds its row.
    await openOrders.restore(order, workflowId, claimOf(found.memo));
  }

  async function purge(): Promise<number> {
    let purged = 0;
    for (;;) {
      goOn();
      const batch = await openOrders.purgeClaims(PURGE_BATCH);
      purged += batch;
      if (batch < PURGE_BATCH) return purged;
    }
  }
}

/** Reports life. @throws CancelledFailure where Temporal has given this run up: the next one may be under way. */
function goOn(): void {
  heartbeat();
  cancellationSignal().throwIfAborted();
}

/**
 * A list page by page, as it was sent: the SDK's own decodes all that is said of each workflow, which took longer than
 * all the rest of a round.
 */
async function* pagesOf(client: Client, query: string): AsyncGenerator<readonly Listed[]> {
  let nextPageToken: Uint8Array = new Uint8Array();
  do {
    const { namespace } = client.options;
    const list = { namespace, query, pageSize: PAGE_SIZE, nextPageToken };
    const page = await client.workflowService.listWorkflowExecutions(list);
    yield page.executions;
    nextPageToken = page.nextPageToken;
  } while (nextPageToken.length > 0);
}

const toMs = (time: Listed['startTime']): number =>
  Number(time?.seconds ?? 0) * 1_000 + (time?.nanos ?? 0) / 1e6;

function textIn(payload: Payload | undefined): string | undefined {
  const value = payload && defaultPayloadConverter.fromPayload<unknown>(payload);
  return typeof value === 'string' ? value : undefined;
}

/** The input of a workflow, from the first event of its history. */
async function inputOf(client: Client, workflowId: string): Promise<PlaceOrderInput> {
  const { history } = await client.workflowService.getWorkflowExecutionHistory({
    namespace: client.options.namespace,
    execution: { workflowId },
    maximumPageSize: 1,
  });
  const payload =
    history?.events?.[0]?.workflowExecutionStartedEventAttributes?.input?.payloads?.[0];
  if (payload === undefined) throw new Error(`The history of ${workflowId} has no input.`);
  return defaultPayloadConverter.fromPayload<PlaceOrderInput>(payload);
}
