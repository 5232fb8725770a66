import assert from 'node:assert/strict';
import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { temporaryFolder } from '../../support/cleanup.ts';
import { command } from '../../cli/command.ts';
import { ROOT } from '../../support/build.ts';
import { createDatabase } from '../../support/postgres.ts';
import type { TestDatabase } from '../../support/postgres.ts';
import { startExample } from './example-service.ts';
import type { ExampleService } from './example-service.ts';

const conformance = (kind: string, url: string, ...options: string[]) =>
  command({}, ['conformance', kind, '--url', url, ...options]);

describe('examples/fraud-check', () => {
  let service: ExampleService;
  before(async () => {
    service = await startExample('fraud-check', 'FRAUD_PORT');
  });
  after(() => service.stop());

  it('passes conformance', async () => {
    const refused = ['--refused-body', '{"amount":100001}'];

    const { out } = await conformance('check', `${service.url}/check`, ...refused);

    assert.match(out, /^6 kept, 0 broken$/m);
  });

  it('scores an order up to its limit, and rejects a larger one', async () => {
    assert.deepEqual(await service.post('/check', 'a', { amount: 100_000 }), [
      200,
      { stepKey: 'a', details: { score: 100 } },
    ]);
    assert.deepEqual(await service.post('/check', 'b', { amount: 100_001 }), [
      422,
      { type: '/problems/order-rejected', status: 422, code: 'too-risky' },
    ]);
  });
});

describe('examples/loyalty-points', () => {
  let service: ExampleService;
  let folder: string;
  before(async () => {
    folder = temporaryFolder('points');
    const POINTS_LEDGER = join(folder, 'points.jsonl');
    service = await startExample('loyalty-points', 'POINTS_PORT', { POINTS_LEDGER });
  });
  after(async () => {
    await service.stop();
    await rm(folder, { recursive: true });
  });

  it('passes conformance as an entry of ORDER_STEPS', async () => {
    const options = ['--ledger', '/ledger', '--refused-body', '{"userId":null}'];

    const { out } = await conformance('custom', `${service.url}/awards`, ...options);

    assert.match(out, /^14 kept, 0 broken/m);
    assert.doesNotMatch(out, /no ledger/);
  });

  it('reports the points as details', async () => {
    assert.deepEqual(await service.post('/awards', 'a', { orderId: 'A', amount: 4_550 }), [
      201,
      { stepKey: 'a', details: { points: 45 } },
    ]);
  });

  it('rejects an order whose user was lost before its first call', async () => {
    const [status] = await service.post('/awards', 'b', {
      orderId: 'B',
      amount: 100,
      userId: null,
    });

    assert.equal(status, 422);
  });

  it('passes conformance as the tutorial’s step', async () => {
    const options = ['--ledger', '/ledger', '--step-path', '/awards', '--undone', 'revoked'];
    options.push('--step-body', '{"points":10}', '--other-body', '{"points":20}');
    options.push('--undo-path', '/revocations', '--key-member', 'awardKey');

    assert.match((await conformance('step', service.url, ...options)).out, /^11 kept, 0 broken/m);
  });
});

describe('examples/stock-table', () => {
  const BOOK = ['--step-body', '{"items":[{"sku":"BOOK","quantity":1}]}'];
  let service: ExampleService;
  let database: TestDatabase;
  before(async () => {
    database = await createDatabase('payment');
    for (const file of ['products.sql', 'schema.sql']) {
      await database.pool.query(await readFile(join(ROOT, 'examples/stock-table', file), 'utf8'));
    }
    service = await startExample('stock-table', 'STOCK_PORT', { STOCK_DATABASE_URL: database.url });
  });
  after(async () => {
    await service.stop();
    await database.drop();
  });

  async function stockOf(sku: string): Promise<number | undefined> {
    const select = 'select stock from products where sku = $1';
    return (await database.pool.query<{ stock: number }>(select, [sku])).rows[0]?.stock;
  }

  it('passes conformance, which leaves the stock as it was', async () => {
    const { out } = await conformance('inventory', service.url, ...BOOK);

    assert.match(out, /^12 kept, 0 broken$/m);
    assert.doesNotMatch(out, /not checked/);
    assert.equal(await stockOf('BOOK'), 100);
  });

  it('does not oversell or deadlock when orders race', async () => {
    await database.pool.query("insert into products values ('PEN', 5), ('INK', 9)");
    const both = ['PEN', 'INK'].map((sku) => ({ sku, quantity: 1 }));

    const responses = await Promise.all(
      Array.from({ length: 20 }, (_, index) => {
        const items = index % 2 === 0 ? both : both.toReversed();
        return service.post('/reservations', `${index}:inv`, { orderId: `O-${index}`, items });
      }),
    );

    const count = (wanted: number) => responses.filter(([status]) => status === wanted).length;
    assert.deepEqual([count(201), count(422)], [5, 15]);
    assert.deepEqual([await stockOf('PEN'), await stockOf('INK')], [0, 4]);
  });

  it('has conformance name a missing SKU once', async () => {
    const { exitCode, out } = await conformance('inventory', service.url);

    assert.equal(exitCode, 1);
    assert.match(out, /^BROKEN step .*\n.*DEFAULT.*--step-body/);
    assert.match(out, /^0 kept, 1 broken, 11 not tried$/m);
  });

  it('has conformance name a missing ledger once, and check the rest', async () => {
    const { exitCode, out } = await conformance(
      'inventory',
      service.url,
      ...BOOK,
      '--ledger',
      '/none',
    );

    assert.equal(exitCode, 1);
    assert.match(out, /^BROKEN ledger .*\n.*404.*--ledger ''.*\n(ok .*\n){12}12 kept, 1 broken\n$/);
  });
});
