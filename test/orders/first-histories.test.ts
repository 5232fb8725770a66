import assert from 'node:assert/strict';
import { Client } from '@temporalio/client';
import type { ConnectionLike } from '@temporalio/client';
import { defaultPayloadConverter } from '@temporalio/common';
import { historyFromJSON } from '@temporalio/common/proto-utils';
import { msToTs } from '@temporalio/common/time';
import type { Order } from '../../src/domain/order.ts';
import type { RecordRef } from '../../src/saga/model/index.ts';
import { loadHistory } from '../support/history-files.ts';
import { boundOrders } from '../support/orders.ts';
import { createDatabase } from '../support/postgres.ts';
import type { TestDatabase } from '../support/postgres.ts';

const FOLDER = new URL('../workflows/histories/version-1/', import.meta.url);
const COMPLETED = 2;
const NOT_FOUND = { code: 5, details: 'not found', metadata: { get: () => [] } };

/** A client whose server has only this completed run. */
async function serverWith(name: string) {
  const history = historyFromJSON(await loadHistory(new URL(`${name}.json`, FOLDER)));
  const events = history.events!;
  const { input, workflowType } = events[0]!.workflowExecutionStartedEventAttributes!;
  const start = defaultPayloadConverter.fromPayload<{
    order: Order;
    claim: RecordRef;
    workflowId?: string;
  }>(input!.payloads![0]!);
  const { orderId } = start.order;
  const ownId = start.workflowId ?? `order-${name}`;
  const workflowId = start.workflowId === undefined ? ownId : `repair-${orderId}`;
  const memo = Object.entries({ ...start.claim, resourceId: orderId }).map(
    ([field, value]) => [field, defaultPayloadConverter.toPayload(value)] as const,
  );
  const workflowExecutionInfo = {
    execution: { workflowId, runId: 'run' },
    type: workflowType,
    status: COMPLETED,
    historyLength: { toNumber: () => events.length },
    startTime: msToTs(Date.now()),
    closeTime: msToTs(Date.now()),
    memo: { fields: Object.fromEntries(memo) },
  };
  const workflowService = {
    describeWorkflowExecution: ({ execution }: { execution: { workflowId: string } }) =>
      execution.workflowId === workflowId
        ? Promise.resolve({ workflowExecutionInfo })
        : Promise.reject(Object.assign(new Error('not found'), NOT_FOUND)),
    getWorkflowExecutionHistory: ({ waitNewEvent }: { waitNewEvent?: boolean }) =>
      Promise.resolve({ history: { events: waitNewEvent ? events.slice(-1) : events } }),
    listWorkflowExecutions: () => Promise.resolve({ executions: [] }),
  };
  const connection = {
    workflowService,
    plugins: [],
    withDeadline: (_at: number, call: () => unknown) => call(),
  };
  const client = new Client({ connection: connection as unknown as ConnectionLike });
  return { client, workflowId, ownId, order: start.order };
}

describe('the lost rows of an order whose closed history is of workflow version 1', () => {
  let database: TestDatabase;

  before(async () => {
    database = await createDatabase('orders');
  });
  after(() => database.drop());

  for (const [name, end, compensations, actions] of [
    ['confirmed', 'confirmed', ['none', 'none'], []],
    ['out-of-stock', 'out-of-stock', ['done', 'none'], []],
    ['undone-by-operator-retry', 'out-of-stock', ['done', 'none'], ['retry']],
    ['resolved-by-operator', 'resolved-by-operator', ['resolved', 'none'], ['resolve']],
    ['repair-resolved-by-operator', 'resolved-by-operator', ['resolved', 'done'], ['resolve']],
  ] as const) {
    it(`are rebuilt: ${name}`, async () => {
      const { client, workflowId, ownId, order } = await serverWith(name);
      const orders = boundOrders(database.pool, client, 'orders');

      await orders.restoreRows(workflowId);

      const row = (await orders.options.store.read(order.tenant, order.orderId))!;
      assert.deepEqual(
        [row.input, row.workflowId, row.plan, row.hasResponse, row.reason ?? row.status],
        [order, ownId, ['payment', 'inventory'], true, end],
      );
      assert.deepEqual(
        row.steps?.map(({ compensationState }) => compensationState),
        compensations,
      );
      assert.deepEqual(
        row.steps.flatMap(({ interventions = [] }) => interventions.map(({ action }) => action)),
        actions,
      );
    });
  }
});
