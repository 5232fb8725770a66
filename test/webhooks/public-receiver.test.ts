import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:https';
import type { Server } from 'node:https';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import type { Client } from '@temporalio/client';
import { parseConfig } from '../../src/platform/config/config.ts';
import { createDeliveries } from '../../src/webhooks/deliveries.ts';
import { createEndpoints, EVENT_TYPES } from '../../src/webhooks/endpoints.ts';
import { createWebhookWorker } from '../../src/webhooks/worker.ts';
import { selfSigned } from '../support/certificate.ts';
import { SILENT } from '../support/orders.ts';
import { createDatabase } from '../support/postgres.ts';
import type { TestDatabase } from '../support/postgres.ts';
import { until } from '../support/until.ts';
import { startStandInInternet } from './stand-in-internet.ts';
import { insertOrder, verify } from './support.ts';
import type { Received } from './support.ts';

const PUBLIC = '11.0.0.1';
const ZONE = {
  'shop.example': [PUBLIC],
  'other.example': [PUBLIC],
  'split.example': [PUBLIC, '127.0.0.1'],
};

describe('a webhook to an https URL, with the default guard against private addresses,', () => {
  const received: Received[] = [];
  const stopping = new AbortController();
  let database: TestDatabase;
  let internet: Awaited<ReturnType<typeof startStandInInternet>>;
  let receiver: Server;
  let running: Promise<void>;

  before(async () => {
    const { key, cert } = await selfSigned('shop.example');
    database = await createDatabase('orders');
    internet = await startStandInInternet(ZONE, [cert]);
    receiver = createServer({ key, cert }, (request, response) => {
      void text(request).then((body) => {
        received.push({ headers: request.headers as Received['headers'], body });
        response.end();
      });
    });
    await once(receiver.listen(0, '127.0.0.1'), 'listening');
    // These tests end with the first attempt, so no retry starts.
    const client = { options: {}, connection: { withDeadline: () => Promise.resolve() } };
    const worker = createWebhookWorker(
      parseConfig({}),
      SILENT,
      database.pool,
      client as unknown as Client,
    );
    running = worker.run(stopping.signal);
  });
  beforeEach(() => {
    received.length = 0;
    internet.dialed.length = 0;
  });
  after(async () => {
    stopping.abort();
    await running;
    internet.stop();
    receiver.close();
    await database.drop();
  });

  /** Confirms an order of a tenant whose endpoint has this host, and waits for the first attempt. */
  async function deliverTo(host: string) {
    const tenant = randomUUID();
    const url = `https://${host}:${(receiver.address() as AddressInfo).port}/hook`;
    const endpoint = await createEndpoints(database.pool).create(tenant, url, EVENT_TYPES);
    const orderId = await insertOrder(database.pool, tenant);
    const read = async () => (await createDeliveries(database.pool).ofOrder(tenant, orderId))[0]!;
    await until(async () => (await read()).attempts > 0);
    return { ...(await read()), secret: endpoint!.secret };
  }

  it('arrives signed, at the address that was checked', async () => {
    const { status, secret, orderId } = await deliverTo('shop.example');

    assert.deepEqual([status, received.length], ['succeeded', 1]);
    assert.equal(verify(secret, received[0]!).data['orderId'], orderId);
    assert.match(received[0]!.headers['host']!, /^shop\.example:/);
    assert.deepEqual(internet.dialed, [[{ address: PUBLIC, family: 4 }]]);
  });

  for (const [what, host, error, connections] of [
    [
      'whose certificate is for another name',
      'other.example',
      'The connection failed: ERR_TLS_CERT_ALTNAME_INVALID.',
      1,
    ],
    [
      'that also has a private address',
      'split.example',
      'The URL points to a private, loopback or link-local address.',
      0,
    ],
    ['that does not resolve', 'unknown.example', 'The host name does not resolve.', 0],
  ] as const) {
    it(`is not sent to a host ${what}, and says why`, async () => {
      const { status, lastError } = await deliverTo(host);

      assert.deepEqual([status, lastError], ['pending', error]);
      assert.deepEqual([received, internet.dialed.length], [[], connections]);
    });
  }
});
