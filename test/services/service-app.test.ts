import assert from 'node:assert/strict';
import { pino } from 'pino';
import { freePort } from '../../src/platform/http/free-port.ts';
import { buildInventoryApp } from '../../src/services/inventory/app.ts';
import { buildPaymentApp } from '../../src/services/payment/app.ts';
import { createDatabase, openPool } from '../support/postgres.ts';
import { until } from '../support/until.ts';
import { slugOf, startService } from './service-harness.ts';

for (const [name, build] of [
  ['payment', buildPaymentApp],
  ['inventory', buildInventoryApp],
] as const) {
  describe(`${name} service with a token`, () => {
    let service: Awaited<ReturnType<typeof startService>>;

    before(async () => {
      service = await startService(name, build, { token: 'secret' });
    });
    after(() => service.stop());

    for (const [what, authorization] of Object.entries({
      'no credential': undefined,
      'another token': 'Bearer secre',
      'a longer token': 'Bearer secret2',
      'another scheme': 'Basic secret',
      'an empty one': 'Bearer ',
    })) {
      it(`rejects ${what} on every path, known or not`, async () => {
        const headers = authorization === undefined ? {} : { authorization };

        for (const [method, url] of [
          ['POST', '/charges'],
          ['POST', '/reservations'],
          ['PUT', '/stock/S'],
          ['GET', '/ledger'],
          ['GET', '/calls'],
          ['PUT', '/faults'],
          ['GET', '/no-such-thing'],
        ] as const) {
          const response = await service.send(
            method,
            url,
            method === 'GET' ? undefined : {},
            headers,
          );
          assert.deepEqual([response.status, slugOf(response)], [401, 'unauthorized'], url);
          assert.equal(response.headers['www-authenticate'], 'Bearer');
        }
        const { body } = await service.send('GET', '/calls', undefined, {
          authorization: 'Bearer secret',
        });
        assert.deepEqual(body, []);
      });
    }

    it('accepts the token, and needs none for probes and problem pages', async () => {
      const ledger = await service.send('GET', '/ledger', undefined, {
        authorization: 'bearer secret',
      });
      const page = await fetch(`http://127.0.0.1:${service.port}/ledger`, {
        headers: { origin: 'http://elsewhere.example' },
      });
      assert.equal(page.status, 403, 'a browser must not be able to call a service');
      assert.match(await page.text(), /without an Origin/);
      const open = [
        await service.send('GET', '/healthz'),
        await service.send('GET', '/readyz'),
        await service.send('GET', '/problems/unauthorized'),
      ];

      assert.deepEqual([ledger.status, ledger.body], [200, []]);
      assert.deepEqual(
        open.map(({ status }) => status),
        [200, 200, 200],
      );
    });
  });

  describe(`${name} service without its database`, () => {
    const withoutDatabase = async (faults = false, token?: string) => {
      const port = await freePort();
      const pool = openPool(`postgres://postgres@127.0.0.1:${port}/none`, { max: 2 });
      const logger = pino({ level: 'silent' });
      return { pool, app: build({ logger, pool, token, faults }) };
    };

    it('accepts a public host name only without faults or with a token', async () => {
      const statuses: number[] = [];
      for (const [faults, token] of [[true], [false], [true, 'secret']] as const) {
        const { app, pool } = await withoutDatabase(faults, token);
        const headers = { host: 'evil.example:3001' };
        statuses.push((await app.inject({ url: '/healthz', headers })).statusCode);
        await app.close();
        await pool.end();
      }

      assert.deepEqual(statuses, [403, 200, 200]);
    });

    it('is alive but not ready, and returns 503 with Retry-After', async () => {
      const { app, pool } = await withoutDatabase();
      const headers = { 'idempotency-key': 'k' };
      const calls =
        name === 'payment'
          ? [
              {
                url: '/charges',
                payload: { orderId: 'o', amount: 1, currency: 'JPY', paymentMethod: 'pm_ok' },
              },
              { url: '/refunds', payload: { orderId: 'o', chargeKey: 'c' } },
            ]
          : [
              {
                url: '/reservations',
                payload: { orderId: 'o', items: [{ sku: 'S', quantity: 1 }] },
              },
              { url: '/releases', payload: { orderId: 'o', reservationKey: 'r' } },
            ];

      const alive = await app.inject('/healthz');
      const ready = await app.inject('/readyz');
      const responses = await Promise.all(
        calls.map((call) => app.inject({ method: 'POST', headers, ...call })),
      );

      assert.equal(alive.statusCode, 200);
      for (const response of [ready, ...responses]) {
        assert.equal(response.statusCode, 503);
        assert.equal(response.json<{ type: string }>().type, '/problems/store-unavailable');
        assert.equal(response.headers['retry-after'], '1');
      }
      await app.close();
      await pool.end();
    });
  });

  describe(`${name} service whose database stays silent`, () => {
    it('says that it is not ready, without waiting for a connection', async () => {
      const pool = { query: () => new Promise(() => {}) } as never;
      const app = build({
        logger: pino({ level: 'silent' }),
        pool,
        token: undefined,
        faults: false,
      });

      assert.equal((await app.inject('/readyz')).statusCode, 503);

      await app.close();
    });
  });

  describe(`${name} service whose database is read-only`, () => {
    it('is not ready, and recovers with the first call once it is writable', async () => {
      const database = await createDatabase(name);
      const pool = openPool(database.url, { max: 1 });
      const logger = pino({ level: 'silent' });
      const app = build({ logger, pool, token: undefined, faults: false });
      const compensate = () =>
        app.inject({
          method: 'POST',
          headers: { 'idempotency-key': 'u' },
          ...(name === 'payment'
            ? { url: '/refunds', payload: { orderId: 'o', chargeKey: 'k' } }
            : { url: '/releases', payload: { orderId: 'o', reservationKey: 'k' } }),
        });
      await database.makeReadOnly(true);

      const responses = [await app.inject('/readyz'), await compensate()];
      await database.makeReadOnly(false);
      responses.push(await compensate(), await app.inject('/readyz'));

      assert.deepEqual(
        responses.map(({ statusCode }) => statusCode),
        [503, 503, 200, 200],
      );
      await app.close();
      await pool.end();
      await database.drop();
    });
  });

  describe(`${name} service whose connections are cut`, () => {
    it('returns 503 or the correct result, and recovers', async () => {
      const service = await startService(name, build);
      const [forward, compensate, bodyOf] =
        name === 'payment'
          ? [
              '/charges',
              '/refunds',
              (orderId: string) => ({
                orderId,
                amount: 5,
                currency: 'JPY',
                paymentMethod: 'pm_ok',
              }),
            ]
          : [
              '/reservations',
              '/releases',
              (orderId: string) => ({ orderId, items: [{ sku: 'S', quantity: 1 }] }),
            ];
      const stepKeyField = name === 'payment' ? 'chargeKey' : 'reservationKey';
      if (name === 'inventory') await service.send('PUT', '/stock/S', { onHand: 1_000 });
      let cuts = 0;
      const end = new AbortController();
      const cutting = (async () => {
        while (!end.signal.aborted) {
          const { rowCount } = await service.pool
            .query(
              `select pg_terminate_backend(pid) from pg_stat_activity
               where datname = current_database() and pid <> pg_backend_pid()`,
            )
            .catch(() => ({ rowCount: 0 }));
          cuts += rowCount ?? 0;
          // The pause grows, or no call would finish between two cuts on a slow machine.
          await new Promise((resolve) => setTimeout(resolve, 10 + cuts));
        }
      })();

      const statuses = new Set<number>();
      const postUntilDefinite = async (url: string, key: string, body: object): Promise<void> => {
        await until(async () => {
          const { status } = await service.post(url, key, body);
          statuses.add(status);
          return status < 500;
        });
      };
      await Promise.all(
        Array.from({ length: 40 }, async (_, i) => {
          const orderId = `o${i}`;
          await postUntilDefinite(forward, `${orderId}:f`, bodyOf(orderId));
          await postUntilDefinite(compensate, `${orderId}:u`, {
            orderId,
            [stepKeyField]: `${orderId}:f`,
          });
        }),
      ).finally(() => end.abort());
      await cutting;

      // Use a new pool: the service's may still hold a connection that was cut.
      const own = openPool(service.databaseUrl, { max: 1 });
      const { rows } = await own.query<{ compensated: number }>(
        `select count(*)::integer as compensated from ${name === 'payment' ? 'refunds' : 'releases'}`,
      );
      await own.end();
      assert.ok(cuts > 0);
      assert.ok(
        [...statuses].every((status) => [200, 201, 503].includes(status)),
        [...statuses].join(),
      );
      assert.deepEqual(rows, [{ compensated: 40 }]);
      if (name === 'inventory') {
        assert.equal((await service.send('GET', '/stock/S')).body['reserved'], 0);
      }
      await service.stop();
    });
  });
}
