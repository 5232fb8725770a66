import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { Client } from '@temporalio/client';
import type { WorkflowHandle } from '@temporalio/client';
import type { PayloadCodec } from '@temporalio/common';
import { NativeConnection, Worker } from '@temporalio/worker';
import type { WorkerOptions } from '@temporalio/worker';
import { ORDER_PROGRESS } from '../../src/domain/place-order.js';
import { placeOrder } from '../../src/workflows/place-order.js';
import { anInput, workflowIdOf } from '../support/orders.js';
import { replay } from '../support/replay.js';
import { sharedTemporal } from '../support/temporal.js';
import { until } from '../support/until.js';
import { workflowBundle } from '../support/workflow-bundle.js';
import { createWorld } from '../support/world.js';
import type { Behaviour, Operation } from '../support/world.js';

interface Asked {
  readonly payment: Behaviour;
  readonly inventory: Behaviour;
  /** The first call of the workflow task that the question comes with. */
  readonly during: Operation;
}

describe('an order that is asked how it stands while its calls are made', () => {
  let connection: NativeConnection;
  before(async () => {
    const { address } = await sharedTemporal();
    connection = await NativeConnection.connect({ address });
  });
  after(() => connection.close());

  it('can be replayed where a cancel comes before it has heard of its first calls', () =>
    check({ payment: 'done', inventory: 'done', during: 'charge' }));

  it('can be replayed where it had to ask for the charge again', () =>
    check({ payment: 'done-later', inventory: 'done', during: 'reserve' }));

  it('can be replayed where it had to ask for the goods again', () =>
    check({ payment: 'done', inventory: 'done-later', during: 'save' }));

  async function check({ during, ...services }: Asked): Promise<void> {
    const client = new Client({ connection });
    const input = anInput();
    const workflowId = workflowIdOf(input.order);
    const taskQueue = randomUUID();
    const [retrying, released, answering, saved] = [signal(), signal(), signal(), signal()];
    const world = createWorld();
    world.prepare(input.order.orderId, {
      ...services,
      onCall: async ({ operation, isLocal }) => {
        if (!isLocal) {
          retrying.give();
          await released.given;
        } else if (operation === during) await answering.given;
      },
    });
    // The answer to a query is held here until the calls are made and the cancel is in the history.
    const codec: PayloadCodec = {
      decode: (payloads) => Promise.resolve(payloads),
      encode: async (payloads) => {
        const text = payloads.map(({ data }) => Buffer.from(data ?? []).toString()).join();
        if (text.includes('"decision":"keep"')) saved.give();
        if (text.startsWith('{"status":')) {
          answering.give();
          await saved.given;
          await handle.cancel();
        }
        return payloads;
      },
    };
    const work = async (options: Partial<WorkerOptions>): Promise<Worker> =>
      Worker.create({
        connection,
        taskQueue,
        activities: world.activities,
        dataConverter: { payloadCodecs: [codec] },
        ...options,
      });
    // Without a cache the next task is for whoever comes, and not for this worker.
    const workflows = {
      workflowBundle: await workflowBundle(),
      enableNonLocalActivities: false,
      maxCachedWorkflows: 0,
    };
    const handle = await client.workflow.start(placeOrder, {
      taskQueue,
      workflowId,
      args: [input],
    });

    const activityWorker = await work({});
    const outcome = await activityWorker.runUntil(async () => {
      if (during !== 'charge') {
        const first = await work(workflows);
        await first.runUntil(retrying.given);
        released.give();
        await until(async () => (await typesOf(handle)).includes('activityTaskCompleted'));
      }
      // While no worker takes workflow tasks: so it comes with the next one.
      const asked = handle.query(ORDER_PROGRESS);
      const second = await work(workflows);
      return second.runUntil(async () => {
        await asked;
        return handle.result();
      });
    });

    assert.equal(outcome.status, 'confirmed');
    assert.ok((await typesOf(handle)).includes('workflowExecutionCancelRequested'));
    await replay('untraced', await handle.fetchHistory());
  }
});

async function typesOf(handle: Pick<WorkflowHandle, 'fetchHistory'>) {
  const { events } = await handle.fetchHistory();
  return (events ?? []).map((event) =>
    Object.keys(event)
      .find((key) => key.endsWith('EventAttributes'))
      ?.replace('EventAttributes', ''),
  );
}

function signal() {
  let give = (): void => undefined;
  const given = new Promise<void>((resolve) => {
    give = resolve;
  });
  return { given, give };
}
