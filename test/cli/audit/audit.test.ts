import assert from 'node:assert/strict';
import { readFile, rm } from 'node:fs/promises';
import type { ServerResponse } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { temporaryFolder } from '../../support/cleanup.ts';
import { buildInventoryApp } from '../../../src/services/inventory/app.ts';
import { buildPaymentApp } from '../../../src/services/payment/app.ts';
import { startService } from '../../services/service-harness.ts';
import type { ServiceUnderTest } from '../../services/service-harness.ts';
import { insertOrders } from '../../support/bulk-orders.ts';
import type { BulkOrders } from '../../support/bulk-orders.ts';
import { startServer } from '../../support/local-server.ts';
import type { LocalServer } from '../../support/local-server.ts';
import { createDatabase } from '../../support/postgres.ts';
import type { TestDatabase } from '../../support/postgres.ts';
import { command, jsonOf } from '../command.ts';
import type { CommandResult, Terminal } from '../command.ts';

/** Responds in the payment service's place, or changes its JSON. */
type Gateway = (url: string, response: ServerResponse, json: Record<string, unknown>) => unknown;

describe('audit', () => {
  let orders: TestDatabase;
  let payment: ServiceUnderTest;
  let inventory: ServiceUnderTest;
  let server: LocalServer;
  let gateway: Gateway | undefined;
  let asked: { url: string; atMs: number }[];
  let folder: string;
  /** Each test has a day of its own. */
  let day = '2020-01-01';

  before(async () => {
    orders = await createDatabase('orders');
    payment = await startService('payment', buildPaymentApp);
    inventory = await startService('inventory', buildInventoryApp);
    folder = temporaryFolder('audit');
    server = await startServer(({ url = '' }, response) => {
      asked.push({ url, atMs: performance.now() });
      void payment.send('GET', url).then(({ status, body }) => {
        gateway?.(url, response, body);
        if (!response.headersSent && !response.destroyed)
          response.writeHead(status).end(JSON.stringify(body));
      });
    });
  });
  beforeEach(() => {
    [gateway, asked] = [undefined, []];
    day = new Date(Date.parse(day) + 2 * 86_400_000).toISOString().slice(0, 10);
  });
  after(async () => {
    server.close();
    await Promise.all([
      orders.drop(),
      payment.stop(),
      inventory.stop(),
      rm(folder, { recursive: true }),
    ]);
  });

  function audit(args: readonly string[] = [], terminal?: Terminal): Promise<CommandResult> {
    const env = {
      DATABASE_URL: orders.url,
      PAYMENT_URL: server.url,
      INVENTORY_URL: `http://127.0.0.1:${inventory.port}`,
    };
    return command(env, ['audit', '--from', day, '--to', day, ...args], terminal);
  }

  /** @returns the IDs, oldest first. */
  async function place(count: number, more: Partial<BulkOrders> = {}): Promise<string[]> {
    const bulk = { count, from: `${day}T12:00:00Z`, tenant: 'demo', ...more };
    await insertOrders(
      { orders: orders.pool, payment: payment.pool, inventory: inventory.pool },
      bulk,
    );
    const sql =
      'select order_id as id from orders where tenant = $1 and created_at >= $2 order by created_at limit $3';
    return (await orders.pool.query<{ id: string }>(sql, [bulk.tenant, bulk.from, count])).rows.map(
      ({ id }) => id,
    );
  }
  const rehearse = (orderId: string | undefined, name: string, body: object = {}) =>
    payment.send('POST', `/demo/orders/${orderId ?? ''}/${name}`, body);
  const chargeReads = () => asked.filter(({ url }) => url.startsWith('/charges/'));

  it('adds up each currency, and exits with 0 if all agree', async () => {
    await place(4, { soldOutEvery: 4 });
    await place(2, { tenant: 'other', currency: 'JPY' });

    const [text, json, ofTenant] = [
      await audit(),
      await audit(['--json']),
      await audit(['-t', 'other']),
    ];

    assert.equal(text.exitCode, 0, text.out);
    assert.match(
      text.out,
      /^EUR +4 +€40.00 +€10.00 +€0.00 +€30.00\nJPY +2 +¥2,000 +¥0 +¥0 +¥2,000$/m,
    );
    assert.match(text.err, new RegExp(`Auditing 6 orders of all tenants from ${day} to ${day}`));
    assert.deepEqual(jsonOf(json)['totals'], [
      { currency: 'EUR', orders: 4, charged: 4000, refunded: 1000, disputed: 0, net: 3000 },
      { currency: 'JPY', orders: 2, charged: 2000, refunded: 0, disputed: 0, net: 2000 },
    ]);
    assert.match(
      ofTenant.out,
      /^Orders: 2, with differences: 0, .* without an order: not checked/m,
    );
  });

  it('names each order that differs from a service or the provider, and each payment without an order', async () => {
    const [refunded, disputed, unreserved, lost, lostButRefunded, sound, kept] = await place(7, {
      soldOutEvery: 7,
    });
    await rehearse(refunded, 'refunds', { amount: 200 });
    await rehearse(disputed, 'dispute', { amount: 300 });
    await rehearse(kept, 'refund-result', { status: 'failed' });
    await rehearse(lostButRefunded, 'refunds');
    await inventory.pool.query('delete from reservations where order_id = $1', [unreserved]);
    await orders.pool.query('delete from orders where order_id = any($1)', [
      [lost, lostButRefunded],
    ]);

    const [text, json] = await Promise.all([audit(), audit(['--json'])]);

    assert.deepEqual([text.exitCode, json.exitCode], [5, 5]);
    for (const line of [
      `${refunded}: the order shows amountRefunded 0, and the payment service 200`,
      `${disputed}: the order shows dispute none, and the payment service needs_response of 300`,
      `${kept}: the order shows amountKept 0, and the payment service 1000`,
      `${unreserved}: the order is confirmed with 0 reservations`,
      `${lost}:pay: the provider holds €10.00 of a payment that names the order ${lost}, which does not exist`,
    ])
      assert.ok(text.out.includes(`DIFFERENCE ${line}.\n`), `${line} is not in\n${text.out}`);
    assert.doesNotMatch(text.out, new RegExp(`${sound}|${lostButRefunded}`));
    const { differences, totals, ordersWithDifferences, paymentsWithoutOrder } = jsonOf(json);
    assert.equal((differences as unknown[]).length, text.out.match(/^DIFFERENCE/gm)?.length);
    assert.deepEqual([ordersWithDifferences, paymentsWithoutOrder], [4, 1]);
    assert.deepEqual(totals, [
      { currency: 'EUR', orders: 5, charged: 5000, refunded: 200, disputed: 300, net: 4500 },
    ]);
  });

  it('finds a second payment of an order, a foreign one, and a charge of another amount', async () => {
    const [orderId] = await place(1);
    gateway = (_url, _response, json) => {
      const [own] = (json['payments'] ?? []) as object[];
      if (own === undefined)
        return 'amountCharged' in json && Object.assign(json, { amountCharged: 900 });
      const second = { ...own, paymentId: 'pi_2', chargeKey: null };
      json['payments'] = [
        { ...own, amountCharged: 900 },
        second,
        { ...second, paymentId: 'pi_3', orderId: null },
      ];
    };

    const { out } = await audit();

    assert.match(out, new RegExp(`pi_2: .* names the order ${orderId}, and is not its payment`));
    assert.match(out, /pi_3: .* names no order/);
    assert.match(out, /confirmed for 1000, and the provider has charged 900/);
  });

  it('covers the whole day, and earlier orders that were refunded in it', async () => {
    const start = Date.parse(day);
    const [here, outside, untouched] = await place(3, {
      from: new Date(start - 3).toISOString(),
      gapMs: 1,
    });
    const [first, last, next] = [0, 86_399_999, 86_400_000].map((ms) =>
      new Date(start + ms).toISOString(),
    );
    for (const from of [first!, last!, next!]) await place(1, { from });
    await orders.pool.query(
      `insert into order_refunds (refund_id, order_id, amount_minor, currency, restock, tenant, workflow_id, plan, created_at)
       values ('REF-1', $1, 1, 'EUR', false, 'demo', 'refund', '{refund}', $2)`,
      [here, last],
    );
    const { body: view } = await rehearse(outside, 'refunds', { amount: 1 });
    await orders.pool.query(
      `insert into order_payments (order_id, view, seen_at, follows_compensation, settlements, owed_minor, announced)
       values ($1, jsonb_set($2, '{providerRefunds,0,createdAt}', to_jsonb($3::text)), '{}', false, '[]', 0, '{}')`,
      [outside, view, first],
    );

    const { exitCode, out } = await audit(['--csv', join(folder, 'day.csv')]);

    const csv = await readFile(join(folder, 'day.csv'), 'utf8');
    assert.equal(exitCode, 0, out);
    assert.deepEqual(
      [here, outside, first, last, untouched, next].map((text) => csv.includes(text!)),
      [true, true, true, true, false, false],
    );
  });

  it('covers today’s dispute on an earlier order, whether or not the order has heard of it', async () => {
    const [heard, unheard] = await place(3);
    const { body: feed } = await payment.send('GET', '/changes');
    await orders.pool.query('update payment_feed set cursor = $1', [feed['cursor']]);
    const since = new Date().toISOString();
    await rehearse(unheard, 'dispute', { amount: 300 });
    const { body: view } = await rehearse(heard, 'dispute', { status: 'lost' });
    await orders.pool.query(
      `insert into order_payments (order_id, view, seen_at, follows_compensation, settlements, owed_minor, announced)
       values ($1, $2, '{}', false, '[]', 0, '{}')`,
      [heard, view],
    );

    const { out } = await audit(['--from', since, '--to', '2100-01-01']);
    await orders.pool.query('update payment_feed set cursor = null');

    assert.match(out, /EUR +2 +€20.00 +€0.00 +€13.00/);
    assert.match(out, new RegExp(`${unheard}: the order shows dispute none`));
  });

  it('names each payment that the provider lacks or that cannot be read, and goes on', async () => {
    const ids = await place(5, { soldOutEvery: 1 });
    const [unknown, smaller, unrefunded, unreadable] = ids;
    const changes = { [smaller!]: { amountCharged: 900 }, [unrefunded!]: { amountRefunded: 0 } };
    gateway = (url, response, json) => {
      if (url.startsWith(`/charges/${unreadable}`)) return response.writeHead(500).end();
      json['payments'] &&= (json['payments'] as { orderId: string }[])
        .filter(({ orderId }) => orderId !== unknown)
        .map((one) => ({ ...one, ...changes[one.orderId] }));
    };

    const { exitCode, out } = await audit();

    assert.equal(exitCode, 5);
    assert.match(out, new RegExp(`${unknown}: .* does not know its payment`));
    assert.match(out, new RegExp(`${smaller}: .* the provider has charged 900`));
    assert.match(out, new RegExp(`${unrefunded}: .* the provider has refunded 0`));
    assert.match(out, new RegExp(`${unreadable}: its payment cannot be read: .*500`));
    assert.match(out, /EUR +5 +€39.00[^]*with differences: 4/);
  });

  it('finds a payment that the provider dates after the period', async () => {
    const [orderId] = await place(1, {
      from: new Date(Date.parse(day) + 86_460_000).toISOString(),
    });
    await orders.pool.query(
      `update orders set created_at = created_at - interval '61 s' where order_id = $1`,
      [orderId],
    );

    assert.match((await audit()).out, /Orders: 1, with differences: 0/);
  });

  it('checks every order of several pages once, and reads few charges one by one', async () => {
    await place(620, { gapMs: 70 });

    const ran = await audit(['--json', '--csv', join(folder, 'pages.csv')]);

    const rows = (await readFile(join(folder, 'pages.csv'), 'utf8')).trim().split('\r\n');
    assert.deepEqual(
      [ran.exitCode, jsonOf(ran)['orders'], rows.length, new Set(rows).size],
      [0, 620, 621, 621],
    );
    assert.ok(chargeReads().length < 20, `${chargeReads().length} charges were read`);
  });

  it('works with a payment service that offers only its ledger', async () => {
    await place(2, { soldOutEvery: 2 });
    gateway = (url, response) => url.startsWith('/ledger') || response.writeHead(404).end();

    const ran = await audit();

    assert.equal(ran.exitCode, 0, ran.out);
    assert.match(ran.out, /EUR +2 +€20.00 +€10.00[^]*Payments without an order: not checked/);
  });

  it('writes users’ text as text', async () => {
    const [orderId] = await place(1);
    await orders.pool.query(
      `update orders set reference = '=1+1,"é"', user_id = '@ada' where order_id = $1`,
      [orderId],
    );

    await audit(['--csv', join(folder, 'text.csv')]);

    assert.equal(
      await readFile(join(folder, 'text.csv'), 'utf8'),
      '\ufefforder_id,tenant,reference,user_id,created_at,status,attention,payment_id,currency,amount,charged,refunded,disputed,net,differences\r\n' +
        `${orderId},demo,"'=1+1,""é""",'@ada,${day}T12:00:00.000Z,confirmed,,,EUR,1000,1000,0,0,1000,\r\n`,
    );
  });

  it('waits for Retry-After', async () => {
    await place(1);
    gateway = (_url, response) =>
      asked.length === 1 && response.writeHead(429, { 'retry-after': '1' }).end();

    const ran = await audit();

    assert.equal(ran.exitCode, 0);
    assert.match(ran.err, /Waiting 1 s for payment: .*429/);
    assert.ok(asked[1]!.atMs - asked[0]!.atMs >= 1_000);
  });

  it('limits the reads of charges that have a provider to 8 per second', async () => {
    await place(12, { soldOutEvery: 1 });
    gateway = (url, _response, json) =>
      url.startsWith('/charges/') && Object.assign(json, { paymentId: 'pi_1' });

    await audit();

    // The first six are in flight before any has shown its provider.
    assert.ok(chargeReads()[11]!.atMs - chargeReads()[0]!.atMs >= 5 * 125);
  });

  it('ends its JSON with the error if a service fails after the first difference', async () => {
    const [lost] = await place(2);
    await orders.pool.query('delete from orders where order_id = $1', [lost]);
    gateway = (url, response) => url.startsWith('/ledger') && response.writeHead(401).end();

    const ran = await audit(['--json', '--csv', join(folder, 'failed.csv')]);

    const { differences, error } = jsonOf(ran) as {
      differences: unknown[];
      error: { title: string };
    };
    assert.deepEqual([ran.exitCode, differences.length], [4, 1]);
    assert.match(error.title, /Cannot read from payment: \/ledger.* 401/);
    assert.match(ran.err, /failed.csv is incomplete/);
  });

  it('stops at ctrl-c, also while it waits', async () => {
    const interrupt = new AbortController();
    gateway = (_url, response) => {
      response.writeHead(429, { 'retry-after': '500' }).end(() => interrupt.abort());
    };

    assert.equal((await audit([], { interrupted: interrupt.signal })).exitCode, 130);
  });

  for (const [args, says] of [
    [['--from', 'yesterday'], /--from <date>.*must be a date such as 2026-01-31/],
    [['--to', '2026-02-30'], /--to <date>.*no such day/],
    [['--from', '2026-01-31T09:30'], /must be a date/],
    [['--from', '2026-13-01'], /must be a date/],
    [['--from', '2030-01-01'], /--from is after --to/],
    [['--time-zone', 'Tokyo'], /--time-zone <name>.*such as Asia\/Tokyo/],
    [['--rate', '0'], /--rate <n>.*integer from 1/],
    [['--csv', tmpdir()], /--csv .* cannot be written: EISDIR/],
  ] as const) {
    it(`rejects ${args.join(' ')}`, async () => {
      const { exitCode, out, err } = await audit(args);

      assert.deepEqual([exitCode, out], [2, '']);
      assert.match(err, says);
    });
  }
});
