import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { Client, Connection } from '@temporalio/client';
import type { DataConverter, PayloadCodec } from '@temporalio/common';
import type { WorkerOptions } from '@temporalio/worker';
import { NativeConnection, Worker } from '@temporalio/worker';
import { parseConfig } from '../../src/platform/config/config.ts';
import { dataConverterOf } from '../../src/platform/temporal/encryption.ts';
import { registerSearchAttributes } from '../../src/platform/temporal/search-attributes.ts';
import { expectBug } from '../support/bugs.ts';
import { DONE, endOf, eventsOf, progressOf, taskFailureOf } from '../support/order-runs.ts';
import { anInput, anOrder, boundOrders, memoOf } from '../support/orders.ts';
import { sharedTemporal } from '../support/temporal.ts';
import { until } from '../support/until.ts';
import { workerOptions } from '../support/workflow-worker.ts';
import { createWorld, operationsOf } from '../support/world.ts';
import type { Scenario, World } from '../support/world.ts';

const converterOf = (keys: string) =>
  dataConverterOf(parseConfig({ PAYLOAD_ENCRYPTION_KEYS: keys }).encryptionKeys);
const WITH_KEY = converterOf(`k1:${Buffer.alloc(32, 1).toString('base64')}`);

/**
 * Asks for a delay past the deadline, so that the first failure is the last. Real retries would race the deadline's
 * timer, and Temporal may then report a timeout without the failure.
 */
function withoutKeyUntilDeadline(): DataConverter {
  const converter = converterOf('');
  const [codec] = converter.payloadCodecs!;
  const decode: PayloadCodec['decode'] = async (payloads) => {
    try {
      return await codec!.decode(payloads);
    } catch (error) {
      throw Object.assign(error as Error, { nextRetryDelay: '1 hour' });
    }
  };
  return {
    ...converter,
    payloadCodecs: [{ encode: (payloads) => codec!.encode(payloads), decode }],
  };
}

describe('an encrypted order', () => {
  let world: World;
  let connection: Connection;
  let native: NativeConnection;
  let client: Client;

  before(() => expectBug(/PAYLOAD_ENCRYPTION_KEYS lacks/));
  before(async () => {
    world = await createWorld();
    connection = await Connection.connect(await sharedTemporal());
    native = await NativeConnection.connect(await sharedTemporal());
    await registerSearchAttributes(connection, 'default');
    client = new Client({ connection, dataConverter: WITH_KEY });
  });
  after(() => Promise.all([connection.close(), native.close(), world.drop()]));

  async function place(scenario: Scenario = DONE) {
    const taskQueue = randomUUID();
    const input = anInput(anOrder());
    const seen = await world.prepare(input, scenario);
    const { workflowId } = input;
    await client.workflow.start('placeOrder', {
      taskQueue,
      workflowId,
      args: [input],
      memo: memoOf(input),
      // A task that has failed twice is retried only after this timeout.
      workflowTaskTimeout: '3s',
    });
    const options = await workerOptions(boundOrders(world.pool, client, taskQueue), world);
    const runUntil = async <T>(more: Partial<WorkerOptions>, act: () => Promise<T>) =>
      (
        await Worker.create({
          ...options,
          connection: native,
          dataConverter: WITH_KEY,
          maxCachedWorkflows: 0,
          ...more,
        })
      ).runUntil(act);
    return { handle: client.workflow.getHandle(workflowId), seen, runUntil };
  }

  it('waits with a clear error while its worker lacks the key', async () => {
    const { handle, runUntil } = await place();

    const message = await runUntil({ dataConverter: converterOf('') }, () => taskFailureOf(handle));

    const failed = (await eventsOf(handle)).find((one) => one.workflowTaskFailedEventAttributes);
    assert.match(message, /PAYLOAD_ENCRYPTION_KEYS lacks the key "k1"/);
    assert.equal(
      failed?.workflowTaskFailedEventAttributes?.failure?.applicationFailureInfo?.type,
      'PayloadUnreadable',
    );
    assert.equal(await runUntil({}, () => endOf(handle)), 'confirmed');
  });

  it('is not compensated if the key is missing until a step’s deadline', async () => {
    const { handle, seen, runUntil } = await place();
    const has =
      (...fields: string[]) =>
      () =>
        until(async () =>
          (await eventsOf(handle)).some((event) =>
            fields.some((field) => Reflect.get(event, field)),
          ),
        );
    await runUntil(
      { enableNonLocalActivities: false },
      has('activityTaskScheduledEventAttributes'),
    );
    await runUntil(
      { dataConverter: withoutKeyUntilDeadline() },
      has('activityTaskFailedEventAttributes', 'activityTaskTimedOutEventAttributes'),
    );

    const { status, steps } = await runUntil({}, () =>
      endOf(handle).then(() => progressOf(handle)),
    );

    assert.equal(status, 'confirmed');
    assert.equal(operationsOf(seen), 'charge reserve save');
    // An attempt before the unreadable one could have charged, so the payment must not pass for a new one.
    assert.equal(steps[0]?.attempts, 2);
  });

  it('has no failure message in plain text', async () => {
    const { handle, runUntil } = await place({ ...DONE, payment: 'refused' });

    assert.equal(await runUntil({}, () => endOf(handle)), 'payment-declined');

    const failures = (await eventsOf(handle)).flatMap(
      (one) => one.activityTaskFailedEventAttributes?.failure?.message ?? [],
    );
    assert.deepEqual(failures, ['Encoded failure']);
  });
});
