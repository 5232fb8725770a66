/** Finds the work that a change of `TASK_QUEUE` has left behind. A workflow stays on the queue on which it began. */
import type { Client } from '@temporalio/client';
import { defaultPayloadConverter } from '@temporalio/common';
import type pg from 'pg';
import { ORDER_ID_ATTRIBUTE } from '../../domain/order.ts';
import { withOpenWork } from '../../orders/store/open-work.ts';
import type { Config } from '../../platform/config/config.ts';
import { isRecent, pollersOf } from '../../platform/temporal/pollers.ts';
import { withinTimeLimit } from '../../saga/internal/temporal.ts';
import { shellWord } from '../../util/shell-word.ts';
import { orderSaga } from '../../workflows/order-saga.ts';
import { refundSaga } from '../../workflows/refund-saga.ts';
import { TIMEOUT_MS } from './api-checks.ts';
import { check, fail, ok, warn } from './check.ts';
import type { Check, Result } from './check.ts';
import type { Databases } from './databases.ts';

const PAGE_SIZE = 1_000;

const WORKFLOW_TYPES = [
  ...[orderSaga, refundSaga].flatMap(({ workflow, repair }) => [workflow, repair]),
  'deliverWebhook',
];

interface OpenWorkflow {
  readonly taskQueue: string;
  readonly orderId: string;
}

/** One line for each other task queue with open work of this database, or one line that says that there is none. */
export async function queueChecks(
  client: Client,
  config: Config,
  databases: Databases,
): Promise<readonly Check[]> {
  let queues: ReadonlyMap<string, readonly string[]> = new Map();
  const todo = 'See "schema of orders" and "version of Temporal".';
  const read = await check('task queues', todo, async () => {
    queues = await databases.readOrders((_reader, pool) => ownWork(client, pool, config.taskQueue));
    return ok(`all open work is on ${config.taskQueue}`);
  });
  if (queues.size === 0) return [read];
  return Promise.all(
    [...queues].map(([queue, orderIds]) =>
      check(`task queue ${queue}`, todo, () => resultOf(client, queue, orderIds)),
    ),
  );
}

async function resultOf(
  client: Client,
  queue: string,
  orderIds: readonly string[],
): Promise<Result> {
  const pollers = await withinTimeLimit(client.connection, TIMEOUT_MS, () =>
    pollersOf(client, client.options.namespace, queue),
  );
  const work = `orders, refunds or webhook retries that are open there: ${orderIds.length}, such as for ${orderIds[0] ?? ''}`;
  const setting = `TASK_QUEUE=${shellWord(queue)}`;
  if (!pollers.some((poller) => isRecent(poller) && poller.getsNewOrders)) {
    return fail(
      `has no worker; ${work}`,
      `Run one more worker, with ${setting}, until this line is gone. Until then, that work is stopped, and a customer may have paid.`,
    );
  }
  // A worker that has just stopped still counts as recent.
  return warn(
    `is not TASK_QUEUE; ${work}`,
    `Make sure that a worker runs with ${setting} until this line is gone.`,
  );
}

/** The order ID of each such workflow, by task queue. Another deployment's orders are not in this database. */
async function ownWork(
  client: Client,
  pool: pg.Pool,
  ownQueue: string,
): Promise<ReadonlyMap<string, readonly string[]>> {
  const queues = new Map<string, string[]>();
  for await (const page of openElsewhere(client, ownQueue)) {
    const ours = await withOpenWork(
      pool,
      page.map(({ orderId }) => orderId),
    );
    for (const { taskQueue, orderId } of page.filter((one) => ours.has(one.orderId))) {
      const orderIds = queues.get(taskQueue) ?? [];
      orderIds.push(orderId);
      queues.set(taskQueue, orderIds);
    }
  }
  return queues;
}

/** The SDK's own list decodes each memo, which fails if another deployment has encrypted it. */
async function* openElsewhere(client: Client, ownQueue: string): AsyncGenerator<OpenWorkflow[]> {
  const { namespace } = client.options;
  const types = WORKFLOW_TYPES.map((type) => JSON.stringify(type)).join(', ');
  const query = `ExecutionStatus = 'Running' and WorkflowType in (${types}) and TaskQueue != ${JSON.stringify(ownQueue)}`;
  let nextPageToken: Uint8Array = new Uint8Array();
  do {
    const request = { namespace, query, pageSize: PAGE_SIZE, nextPageToken };
    const page = await withinTimeLimit(client.connection, TIMEOUT_MS, () =>
      client.workflowService.listWorkflowExecutions(request),
    );
    yield page.executions.flatMap(({ taskQueue, searchAttributes }) => {
      const attribute = searchAttributes?.indexedFields?.[ORDER_ID_ATTRIBUTE];
      if (!taskQueue || !attribute) return [];
      return [{ taskQueue, orderId: String(defaultPayloadConverter.fromPayload(attribute)) }];
    });
    nextPageToken = page.nextPageToken;
  } while (nextPageToken.length > 0);
}
