import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { readdir } from 'node:fs/promises';
import { connect } from 'node:net';
import type { Socket } from 'node:net';
import { untilMoreRuns, untilScheduled } from '../support/background.ts';
import { ended } from '../support/money.ts';
import { until } from '../support/until.ts';
import { retried } from '../support/wire.ts';
import { assertBoughtOnce, ASYNC, untilOrderExists, ORDER, WAIT } from './orders.ts';
import type { Program } from './program.ts';
import { sharedRig } from './rig.ts';
import type { Rig } from './rig.ts';

describe('faults: idempotency keys race, expire or are abandoned', () => {
  let rig: Rig;

  before(async function () {
    this.timeout(600_000); // builds, downloads and starts on a fresh machine
    rig = await sharedRig();
  });
  afterEach(() => rig.heal());

  describe('with a TTL of one second and a purge every second,', () => {
    let api: Program & { readonly url: string };
    let worker: Program;

    before(async () => {
      const env = {
        TASK_QUEUE: 'short-lived',
        IDEMPOTENCY_TTL_SECONDS: '1',
        PURGE_INTERVAL_SECONDS: '1',
      };
      [api, worker] = await Promise.all([
        rig.another('api', { env }),
        rig.another('worker', { env }),
      ]);
      await Promise.all([api.start(), worker.start()]);
      // A worker creates its schedules after it starts polling.
      await untilScheduled(rig.temporal, 'purgeClaims-short-lived');
    });
    after(async () => {
      await Promise.all([api.kill(), worker.kill()]);
    });

    const purges = async () =>
      (await untilScheduled(rig.temporal, 'purgeClaims-short-lived')).info.numActionsTaken;
    const untilPurged = (times: number) =>
      untilMoreRuns(rig.temporal, 'purgeClaims-short-lived', times);

    it('purges no key of an open order, and replays a purged key while Temporal retains its workflow', async () => {
      const key = randomUUID();
      await rig.payment.faults([{ operation: 'charge', fault: 'hold' }]);
      await rig.post(ORDER, { key, api: api.url, headers: ASYNC });
      const { orderId } = await untilOrderExists(rig, key);
      await untilPurged(3);
      // Check this first, because a request with a purged key recreates the idempotency record.
      assert.equal(await countRecords(key), 1);
      const meanwhile = await rig.post(ORDER, { key, api: api.url });
      const other = await rig.post({ ...ORDER, amount: 1 }, { key, api: api.url });
      await rig.payment.faults([]);
      await rig.payment.release();
      const first = await rig.post(ORDER, { key, api: api.url, headers: WAIT });
      await until(async () => (await countRecords(key)) === 0);

      const again = await rig.post(ORDER, { key, api: api.url });

      assert.deepEqual([meanwhile.status, other.status], [409, 409]);
      assert.equal(other.json['type'], REUSED);
      assert.deepEqual([first.status, first.json['orderId']], [201, orderId]);
      assert.deepEqual([again.status, again.text], [201, first.text]);
      await assertBoughtOnce(rig, orderId);
    }).timeout(240_000);

    it('returns the same bytes to every request that races the purge of its key', async () => {
      const keys = Array.from({ length: 4 }, () => randomUUID());
      const before = await purges();
      const texts = await Promise.all(
        keys.map(async (key) => {
          const seen = new Set<string>();
          const first = await rig.post(ORDER, { key, api: api.url, headers: WAIT });
          seen.add(`${first.status} ${first.text}`);
          while ((await purges()) < before + 5) {
            const pair = await Promise.all(
              [1, 2].map(() => rig.post(ORDER, { key, api: api.url, headers: WAIT })),
            );
            for (const { status, text } of pair) seen.add(`${status} ${text}`);
          }
          await assertBoughtOnce(rig, String(first.json['orderId']));
          return seen;
        }),
      );

      const isError = (line: string): boolean => line.includes('"err":');
      const errors = (await api.log()).split('\n').filter(isError);
      for (const seen of texts) assert.equal(seen.size, 1, [...seen, ...errors].join('\n'));
    }).timeout(240_000);

    async function countRecords(key: string): Promise<number> {
      const { rowCount } = await rig.ordersPool.query(
        `select from claims where key_digest = encode(sha256($1::bytea), 'hex')`,
        [Buffer.from(key)],
      );
      return rowCount ?? 0;
    }
  });

  it('stores nothing for a truncated request, and one order if the client disconnects after a complete one', async () => {
    const whole = (key: string): string => {
      const body = JSON.stringify(ORDER);
      return [
        'POST /orders HTTP/1.1',
        'Host: localhost',
        'Authorization: Bearer demo-token',
        'Content-Type: application/json',
        `Idempotency-Key: ${key}`,
        `Content-Length: ${body.length}`,
        '',
        body,
      ].join('\r\n');
    };
    const broken = [];
    for (const part of [0.2, 0.8, 0.99]) {
      const key = randomUUID();
      broken.push(key);
      const text = whole(key);
      const socket = await dial();
      socket.write(text.slice(0, Math.floor(text.length * part)));
      socket.end();
      await closed(socket);
    }
    const key = randomUUID();
    const socket = await dial();
    socket.write(whole(key));
    const { orderId } = await untilOrderExists(rig, key);
    socket.destroy();

    assert.equal(await ended(rig, orderId), 'confirmed');
    const retry = await rig.post(ORDER, { key });
    assert.deepEqual([retry.status, retry.json['orderId']], [201, orderId]);
    await assertBoughtOnce(rig, orderId);
    const left = await rig.ordersPool.query('select from claims where idempotency_key = any($1)', [
      broken,
    ]);
    assert.equal(left.rowCount, 0);
  }).timeout(240_000);

  it('holds neither a transaction nor a connection for clients that do not read', async () => {
    const order = await rig.post(ORDER, { headers: WAIT });
    // The pool keeps its idle connections for minutes, so those do not count.
    const pooled = `select from pg_stat_activity where application_name like 'order-saga api %' and state = 'idle'`;
    const descriptors = async () =>
      (await readdir(`/proc/${rig.roles.api.pid()}/fd`)).length -
      (await rig.ordersPool.query(pooled)).rows.length;
    const before = await descriptors();
    const get = (path: string): string =>
      `GET ${path} HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer demo-token\r\n\r\n`;
    // Pair a response from the database with a large one, so that the unread data fills every
    // buffer.
    const pair = get(order.headers.get('location') ?? '') + get('/openapi.json');
    const sockets = await Promise.all(
      Array.from({ length: 50 }, async () => {
        const socket = await dial();
        socket.pause();
        socket.write(pair.repeat(20));
        return socket;
      }),
    );

    const bought = await retried(() => rig.post(ORDER, { headers: WAIT }));
    const { rows } = await rig.ordersPool.query<{ state: string }>(
      `select state from pg_stat_activity
       where application_name like 'order-saga api %' and state like 'idle in transaction%'`,
    );
    for (const socket of sockets) socket.destroy();

    assert.equal(bought.status, 201);
    assert.deepEqual(rows, []);
    await until(async () => (await descriptors()) <= before + 5);
  }).timeout(240_000);

  it('starts each of 40 orders once when clients race the reconciler', async () => {
    const keys = Array.from({ length: 40 }, () => randomUUID());
    await Promise.all([rig.links['api-temporal'].close(), rig.links['worker-temporal'].close()]);
    const rejected = await Promise.all(keys.map((key) => rig.post(ORDER, { key })));
    assert.deepEqual(new Set(rejected.map(({ status }) => status)), new Set([503]));
    await Promise.all([rig.links['api-temporal'].heal(), rig.links['worker-temporal'].heal()]);

    const responses = await Promise.all(
      keys.flatMap((key) =>
        [1, 2].map(() => retried(() => rig.post(ORDER, { key, headers: WAIT }))),
      ),
    );

    for (const [index, { status, json }] of responses.entries()) {
      const orderId = rejected[Math.floor(index / 2)]?.json['orderId'];
      assert.deepEqual([status, json['orderId']], [201, orderId]);
    }
    for (const { json } of rejected) await assertBoughtOnce(rig, String(json['orderId']));
  }).timeout(240_000);

  async function dial(): Promise<Socket> {
    const { hostname, port } = new URL(rig.apiUrl);
    const socket = connect(Number(port), hostname);
    socket.on('error', () => undefined);
    await new Promise<void>((resolve) => socket.once('connect', resolve));
    return socket;
  }
});

const REUSED = '/problems/idempotency-key-reused';

/**
 * Waits until the server closes the socket, which means that it has read the whole partial request.
 */
function closed(socket: Socket): Promise<void> {
  socket.resume();
  return new Promise((resolve) => socket.once('close', () => resolve()));
}
