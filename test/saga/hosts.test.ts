import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import type { Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { Client } from '@temporalio/client';
import express from 'express';
import Fastify from 'fastify';
import { Hono } from 'hono';
import { TemporalTimeout } from '../../src/saga/client/temporal/errors.ts';
import { idempotentStart } from '../../src/saga/fastify/index.ts';
import { startTourRig } from '../support/tour-rig.ts';
import type { TourRig } from '../support/tour-rig.ts';
import type { Tour } from '../support/tour-workflows.ts';

type Body = Omit<Tour, 'id'>;
const tenant = 'me';
const route = '/shops/:shop/tours';

/** The recipes of docs/library.md. */
describe('a saga on any server', () => {
  let rig: TourRig;
  let server: Server;
  const fastify = Fastify();
  const hono = new Hono();
  const hosts: Record<string, (path: string, init: RequestInit) => Response | Promise<Response>> =
    {};

  before(async () => {
    rig = await startTourRig();
    const { tours } = rig;
    server = express()
      .post(route, express.json(), async (req, res) => {
        const { status, headers, body } = await tours.submit(
          {
            tenant,
            key: req.get('idempotency-key'),
            prefer: req.get('prefer'),
            route,
            query: { ...req.query, ...req.params },
            body: req.body,
          },
          (id) => ({ id, ...(req.body as Body) }),
        );
        res.writeHead(status, headers).end(body);
      })
      .listen(0, '127.0.0.1');
    await once(server, 'listening');
    hono.post(route, async ({ req }) => {
      const tour = await req.json<Body>();
      const { body, ...init } = await tours.submit(
        {
          tenant,
          key: req.header('idempotency-key'),
          prefer: req.header('prefer'),
          route,
          query: { ...req.query(), ...req.param() },
          body: tour,
          signal: req.raw.signal,
        },
        (id) => ({ id, ...tour }),
      );
      return new Response(body, init);
    });
    await fastify.register(idempotentStart, { tenantOf: () => tenant });
    fastify.post<{ Body: Body }>(route, (request, reply) =>
      reply.startOnce(tours, (id) => ({ id, ...request.body })),
    );
    fastify.post('/scoped', async (request, reply) => {
      const owner = { tenant: 'another', scope: 'tours' };
      void reply.header('was-accepted', String(await request.isRepeat(tours, owner)));
      return reply.startOnce(tours, (id) => ({ id }), owner);
    });
    const fastifyUrl = await fastify.listen({ port: 0, host: '127.0.0.1' });
    const { port } = server.address() as AddressInfo;
    hosts['Express'] = (path, init) => fetch(`http://127.0.0.1:${port}${path}`, init);
    hosts['Hono'] = (path, init) => hono.request(path, init);
    hosts['Fastify'] = (path, init) => fetch(fastifyUrl + path, init);
  });
  after(async () => {
    server.close();
    await fastify.close();
    await rig.stop();
  });

  async function post(
    host: string,
    key: string | undefined,
    body: Body = {},
    more = {},
    path = '/shops/s1/tours?lang=de',
  ) {
    const headers = {
      'content-type': 'application/json',
      ...(key && { 'idempotency-key': key }),
      ...more,
    };
    const response = await hosts[host]!(path, {
      method: 'POST',
      headers,
      body: JSON.stringify(body),
    });
    const text = await response.text();
    const json = JSON.parse(text) as { id: string; code?: string; message?: string };
    return { status: response.status, headers: response.headers, text, json };
  }

  for (const host of ['Express', 'Hono', 'Fastify']) {
    it(`starts on ${host}, and replays the same bytes on the others`, async () => {
      const key = randomUUID();

      const first = await post(host, key, { guests: ['a'] });

      assert.deepEqual([first.status, first.headers.get('idempotent-replayed')], [201, null]);
      for (const other of Object.keys(hosts)) {
        const again = await post(other, `"${key}"`, { guests: ['a'] });
        assert.deepEqual(
          [again.text, again.headers.get('idempotent-replayed')],
          [first.text, 'true'],
        );
        assert.equal(
          (await post(other, key, { guests: ['a'] }, {}, '/shops/s2/tours?lang=de')).status,
          409,
        );
      }
    });

    it(`answers 202 on ${host} when a step waits, and 409 to a repeat`, async () => {
      const send = (more = {}) => post(host, `waits-${host}`, { needsApproval: true }, more);

      const [first, repeat, waited] = [
        await send(),
        await send(),
        await send({ prefer: 'wait=60' }),
      ];

      assert.deepEqual(
        [first.status, first.json],
        [202, { id: first.json.id, status: 'processing' }],
      );
      assert.deepEqual([repeat.status, repeat.json.code], [409, 'request-in-progress']);
      assert.deepEqual([waited.status, waited.headers.get('preference-applied')], [202, 'wait=60']);
    });
  }

  for (const [key, body, code, message] of [
    [undefined, {}, 'idempotency-key-missing', /Send an Idempotency-Key/],
    ['a, b', {}, 'idempotency-key-invalid', /Send one Idempotency-Key/],
    ['twice', { guests: ['a', 'a'] }, 'invalid-items', /"ticket" has the item "a" twice/],
    ['empty', { guests: ['a', ''] }, 'invalid-items', /the id of item 2/],
    ['long', { guests: ['é'.repeat(22)] }, 'invalid-items', /128 characters.*item 1 has 132/],
    [
      'many',
      { guests: Array.from({ length: 101 }, (_, n) => `${n}`) },
      'invalid-items',
      /100 items, not 101/,
    ],
  ] as const) {
    it(`rejects a request with the same 400 everywhere, and stores nothing: ${message.source}`, async () => {
      for (const host of Object.keys(hosts)) {
        const { status, json } = await post(host, key, body);

        assert.deepEqual([status, json.code], [400, code]);
        assert.match(json.message ?? '', message);
      }
      const stored = await rig.pool.query('select from saga_requests where idempotency_key = $1', [
        key,
      ]);
      assert.equal(stored.rowCount, 0);
    });
  }

  it('starts once for a message that a queue delivers again, also after an outage of Temporal', async () => {
    const down = Object.create(rig.client.connection) as Client['connection'];
    down.withDeadline = () => Promise.reject(new TemporalTimeout(0));
    const message = {
      tenant,
      key: 'message-1',
      route: 'tour-requests',
      body: {},
      prefer: 'respond-async',
    };
    const consume = (tours = rig.tours) => tours.submit(message, (id) => ({ id }));
    assert.equal(await rig.tours.isRepeat(message), false);

    const failed = await consume(rig.bind({ client: new Client({ connection: down }) }));
    const deliveries = await Promise.all([consume(), consume(), consume()]);

    assert.deepEqual([failed.status, failed.problem], [503, 'engine-unavailable']);
    for (const { id, problem } of deliveries)
      assert.deepEqual([id, problem], [failed.id, undefined]);
    assert.equal(await rig.tours.isRepeat(message), true);
  });

  it('ends a wait when its signal aborts', async () => {
    const signal = AbortSignal.timeout(50);
    const submission = { tenant, key: 'gone', route, body: {}, waitSeconds: 3_600, signal };

    assert.equal(
      (await rig.tours.submit(submission, (id) => ({ id, twist: 'pauses' }))).status,
      202,
    );
  });

  it('names what a submission lacks', async () => {
    await assert.rejects(
      rig.tours.submit({ tenant: '', key: 'k', route, body: {} }, (id) => ({ id })),
      /submit needs `tenant`/,
    );
  });

  it('recognizes a repeat under the route’s own tenant and scope', async () => {
    const send = async () =>
      (await post('Fastify', 'scoped', {}, {}, '/scoped')).headers.get('was-accepted');

    assert.deepEqual([await send(), await send()], ['false', 'true']);
  });
});
