import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { Client, WorkflowNotFoundError } from '@temporalio/client';
import { defineSearchAttributeKey } from '@temporalio/common';
import { NativeConnection, Worker } from '@temporalio/worker';
import { parseConfig } from '../../src/platform/config/config.ts';
import { createLogger } from '../../src/platform/process/logger.ts';
import { createDeliveries } from '../../src/webhooks/deliveries.ts';
import type { Delivery } from '../../src/webhooks/deliveries.ts';
import { createEndpoints, EVENT_TYPES } from '../../src/webhooks/endpoints.ts';
import { workflowIdOf } from '../../src/webhooks/retries.ts';
import { createWebhookWorker } from '../../src/webhooks/worker.ts';
import { createDatabase } from '../support/postgres.ts';
import type { TestDatabase } from '../support/postgres.ts';
import { sharedTemporal } from '../support/temporal.ts';
import { timeSkippingConnection } from '../support/time-skipping.ts';
import { until } from '../support/until.ts';
import { workflowBundle } from '../support/workflow-bundle.ts';
import { insertOrder, startReceiver, verify, withStatus } from './support.ts';
import type { Receiver, Respond } from './support.ts';

const HOUR_MS = 3_600_000;
const CREDENTIALS = btoa('private-user:private-password');

describe('a webhook delivery, with time skipping,', () => {
  const taskQueue = `test-${randomUUID()}`;
  const logLines: string[] = [];
  const receivers: Receiver[] = [];
  let database: TestDatabase;
  let client: Client;
  let tenant: string;
  let stop: () => Promise<void>;

  before(async () => {
    const { address } = await sharedTemporal();
    database = await createDatabase('orders');
    client = new Client({ connection: await timeSkippingConnection(address) });
    const config = { ...parseConfig({}), taskQueue, webhookAllowPrivate: true };
    const logger = createLogger('test', 'debug', { write: (line) => void logLines.push(line) });
    const { activities, run } = createWebhookWorker(config, logger, database.pool, client);
    const connection = await NativeConnection.connect({ address });
    const worker = await Worker.create({
      connection,
      taskQueue,
      activities,
      workflowBundle: await workflowBundle(),
    });
    const stopping = new AbortController();
    // Two dispatchers, as with two workers.
    const running = Promise.all([worker.run(), run(stopping.signal), run(stopping.signal)]);
    stop = async () => {
      stopping.abort();
      worker.shutdown();
      await running;
      await Promise.all([connection.close(), client.connection.close(), database.drop()]);
    };
  });
  beforeEach(() => {
    tenant = randomUUID();
  });
  afterEach(async () => {
    await database.pool.query(`update webhook_endpoints set status = 'deleted'`);
    for (const receiver of receivers.splice(0)) receiver.close();
  });
  after(() => stop());

  async function subscribe(respond?: Respond) {
    const receiver = await startReceiver(respond);
    receivers.push(receiver);
    const url = `${receiver.url}/private-path`;
    return {
      ...receiver,
      ...(await createEndpoints(database.pool).create(tenant, url, EVENT_TYPES, CREDENTIALS))!,
    };
  }
  const order = (columns?: object) => insertOrder(database.pool, tenant, columns);
  const deliveriesOf = (orderId: string) =>
    createDeliveries(database.pool).ofOrder(tenant, orderId);
  async function ended(orderId: string): Promise<Delivery> {
    await until(async () => (await deliveriesOf(orderId))[0]?.status !== 'pending');
    return (await deliveriesOf(orderId))[0]!;
  }
  const workflowOf = ({ id, endpointId }: Delivery, round = 1) =>
    client.workflow.getHandle(workflowIdOf({ deliveryId: id, endpointId, round }));
  /** By the workflow's clock, until its last attempt began. */
  async function lastAttemptAfterMs(delivery: Delivery): Promise<number> {
    await workflowOf(delivery).result();
    const events = (await workflowOf(delivery).fetchHistory()).events ?? [];
    const attempt = events.find((event) => event.activityTaskStartedEventAttributes);
    return 1_000 * (Number(attempt?.eventTime?.seconds) - Number(events[0]?.eventTime?.seconds));
  }

  it('is retried for three days with one id and one body, and can then be resent', async () => {
    let status = 500;
    const endpoint = await subscribe((response) => response.writeHead(status).end());
    const orderId = await order();

    const failed = await ended(orderId);

    assert.deepEqual([failed.status, failed.lastStatusCode], ['failed', 500]);
    assert.equal(failed.attempts, endpoint.received.length);
    assert.ok(failed.attempts > 25 && failed.attempts < 40, String(failed.attempts));
    const hours = (await lastAttemptAfterMs(failed)) / HOUR_MS;
    assert.ok(hours >= 72 && hours <= 76, String(hours));

    status = 200;
    await createDeliveries(database.pool).resend(tenant, endpoint.id, failed.id);
    const resent = await ended(orderId);

    assert.deepEqual(
      [resent.status, resent.attempts, resent.lastError],
      ['succeeded', failed.attempts + 1, null],
    );
    for (const request of endpoint.received) {
      assert.equal(verify(endpoint.secret, request).data['orderId'], orderId);
      assert.deepEqual(
        [request.headers['webhook-id'], request.body],
        [failed.eventId, endpoint.received[0]?.body],
      );
    }
  });

  it('starts no workflow if it is accepted at once, also when it is resent', async () => {
    const endpoint = await subscribe();
    const orderId = await order();

    const { id } = await ended(orderId);
    await createDeliveries(database.pool).resend(tenant, endpoint.id, id);
    const delivery = await ended(orderId);

    assert.deepEqual([delivery.status, delivery.attempts], ['succeeded', 2]);
    for (const round of [1, 2])
      await assert.rejects(workflowOf(delivery, round).describe(), WorkflowNotFoundError);
  });

  it('waits as long as Retry-After asks', async () => {
    await subscribe((response, count) =>
      response.writeHead(count === 1 ? 429 : 200, { 'retry-after': '3600' }).end(),
    );

    const delivery = await ended(await order());

    assert.deepEqual([delivery.status, delivery.attempts], ['succeeded', 2]);
    assert.ok((await lastAttemptAfterMs(delivery)) >= HOUR_MS);
  });

  it('keeps the URL, the secret and the shop’s data out of Temporal and the log', async () => {
    const { secret, received } = await subscribe((response, count) =>
      response.writeHead(count === 1 ? 500 : 200).end('private-response'),
    );

    const delivery = await ended(
      await order({ reference: 'private-ref', metadata: { a: 'private-value' } }),
    );

    await workflowOf(delivery).result();
    const history = JSON.stringify(await workflowOf(delivery).fetchHistory());
    const payloads = [...history.matchAll(/"data":"([^"]+)"/g)]
      .map(([, data = '']) => atob(data))
      .join();
    assert.ok(payloads.includes(delivery.id) && logLines.join().includes(delivery.id));
    assert.equal(received[0]?.headers['authorization'], `Basic ${CREDENTIALS}`);
    for (const hidden of ['private-', '127.0.0.1', secret, CREDENTIALS]) {
      assert.ok(![history, payloads, ...logLines].join().includes(hidden), hidden);
    }
  });

  it('gives the workflow the order’s ID as a search attribute, and a summary', async () => {
    await subscribe((response, count) => response.writeHead(count === 1 ? 500 : 200).end());
    const orderId = await order();

    const described = await workflowOf(await ended(orderId)).describe();

    const key = defineSearchAttributeKey('OrderId', 'KEYWORD');
    assert.equal(described.typedSearchAttributes.get(key), orderId);
    assert.equal(await described.staticSummary(), `${orderId}: webhook order.confirmed`);
  });

  it('disables the endpoint on 410 until a resend, and stores its events for a recovery', async () => {
    const endpoint = await subscribe((response, count) =>
      response.writeHead(count === 1 ? 410 : 200).end(),
    );
    const orderId = await order();

    const delivery = await ended(orderId);

    assert.deepEqual([delivery.status, delivery.attempts], ['failed', 1]);
    assert.equal(
      (await createEndpoints(database.pool).read(tenant, endpoint.id))?.status,
      'disabled',
    );
    const missed = await ended(await order());
    assert.deepEqual(
      [missed.status, missed.attempts, missed.lastError],
      ['failed', 0, 'The endpoint was disabled.'],
    );

    await createDeliveries(database.pool).resend(tenant, endpoint.id, delivery.id);
    assert.equal((await ended(orderId)).status, 'succeeded');
    assert.equal((await ended(await order())).status, 'succeeded');

    await createDeliveries(database.pool).recover(tenant, endpoint.id, new Date(0));
    assert.equal((await ended(missed.orderId)).status, 'succeeded');
    assert.deepEqual(
      endpoint.received.slice(3).map(({ headers }) => headers['webhook-id']),
      [missed.eventId],
    );
  });

  it('is started again if its workflow is terminated', async () => {
    const endpoint = await subscribe(
      (response, count) => count !== 2 && response.writeHead(count === 1 ? 500 : 200).end(),
    );
    const orderId = await order();
    await until(() => endpoint.received.length === 2);

    await workflowOf((await deliveriesOf(orderId))[0]!).terminate();
    await database.pool.query('update webhook_deliveries set overdue_at = now()');

    assert.equal((await ended(orderId)).status, 'succeeded');
    assert.equal(
      endpoint.received[2]?.headers['webhook-id'],
      endpoint.received[0]?.headers['webhook-id'],
    );
  });

  it('fails if its workflow is cancelled', async () => {
    let cancelling: Promise<unknown> | undefined;
    const endpoint = await subscribe((response, count) => {
      if (count === 1) return withStatus(500)(response, count);
      cancelling ??= deliveriesOf(orderId).then(([delivery]) => workflowOf(delivery!).cancel());
      return cancelling.then(() => withStatus(500)(response, count));
    });
    const orderId = await order();

    assert.equal((await ended(orderId)).status, 'failed');
    assert.equal(endpoint.received.length, 2);
  });

  it('reaches a healthy endpoint while another hangs with thousands of deliveries', async () => {
    const hanging = await subscribe(() => undefined);
    await Promise.all(Array.from({ length: 2_000 }, () => order()));
    await until(() => hanging.received.length >= 10);
    const healthy = await subscribe();

    await Promise.all(Array.from({ length: 30 }, () => order()));
    await until(() => healthy.received.length >= 30);

    const { rows } = await database.pool.query<{ open: number }>(
      `select count(*)::int as open from webhook_deliveries
       where endpoint_id = $1 and overdue_at is not null and attempts = 0`,
      [hanging.id],
    );
    assert.ok(rows[0]!.open <= 20, 'each dispatcher opens at most ten');
    assert.equal(new Set(healthy.received.map(({ headers }) => headers['webhook-id'])).size, 30);
  });
});
