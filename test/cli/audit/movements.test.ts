import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parse } from 'csv-parse/sync';
import type { AnyRefund } from '../../../src/domain/account/index.ts';
import { createMovementStore } from '../../../src/orders/store/movement-store.ts';
import { refundIdOf } from '../../../src/orders/store/refund-rows.ts';
import { migrate } from '../../../src/platform/postgres/migrate.ts';
import { insertOrderRows } from '../../support/bulk-orders.ts';
import { temporaryFolder } from '../../support/cleanup.ts';
import { downgrade } from '../../support/older-schema.ts';
import { LIMITS } from '../../support/orders.ts';
import { createDatabase } from '../../support/postgres.ts';
import type { TestDatabase } from '../../support/postgres.ts';
import { command, jsonOf } from '../command.ts';

const JANUARY = ['--from', '2020-01-01', '--to', '2020-01-31'];
const FEBRUARY = ['--from', '2020-02-01', '--to', '2020-02-29'];
const UNTIL_TODAY = ['--from', '2020-02-01'];

const SCHEMA_OF_0_8_0 = '33';
const SCHEMA_WITHOUT_CHANGE_TIMES = '31';

describe('audit --movements', () => {
  let database: TestDatabase;
  let file: string;

  beforeEach(async () => {
    database = await createDatabase('orders');
    file = join(temporaryFolder('movements'), 'movements.csv');
  });
  afterEach(() => database.drop());

  const run = (...args: string[]) => command({ DATABASE_URL: database.url }, ['audit', ...args]);

  async function exported(...args: string[]) {
    const result = await run('--movements', file, ...args);
    assert.equal(result.exitCode, 0, result.err);
    const text = await readFile(file, 'utf8');
    const rows = parse<Record<string, string>>(text, { bom: true, columns: true });
    const lines = rows.map(({ kind, amount, provider_id }) =>
      [kind, amount, provider_id].join(' '),
    );
    return { ...result, text, rows, lines };
  }

  /** Orders of 1000 minor units. @returns the ID of the first. */
  async function place(from: string, count = 1, more = {}): Promise<string> {
    await insertOrderRows(database.pool, { count, from, ...more });
    const sql = 'select order_id as id from orders where created_at = $1';
    return (await database.pool.query<{ id: string }>(sql, [from])).rows[0]!.id;
  }

  /** Stores a read of the payment, as a worker of any release does. */
  async function read(orderId: string, fields: object, seenAt: object = {}): Promise<void> {
    const view = {
      version: 1,
      amountCharged: 1_000,
      providerRefunds: [],
      dispute: null,
      ...fields,
    };
    await database.pool.query(
      `insert into order_payments (order_id, view, seen_at, follows_compensation, settlements, owed_minor, announced)
       values ($1, $2, $3, false, '[]', 0, '{}') on conflict (order_id) do update set view = $2, seen_at = order_payments.seen_at || $3`,
      [orderId, view, seenAt],
    );
  }

  const refund = (status: string) => ({
    id: 're_1',
    refundKey: null,
    isCompensation: false,
    amount: 400,
    status,
    createdAt: '2020-01-31T12:00:00Z',
  });
  const dispute = (id: string, status: string, amount: number) => ({
    dispute: { id, status, amount, reason: null },
  });

  it('leaves a closed month as it was, and books what follows in the next', async () => {
    const orderId = await place('2020-01-20T00:00:00Z', 3);
    await read(orderId, { providerRefunds: [refund('pending')] });
    const closed = await exported(...JANUARY);

    await place('2020-02-03T00:00:00Z', 1, { currency: 'JPY' });
    await read(
      orderId,
      { providerRefunds: [refund('failed')] },
      { 're_1:succeeded': '2020-02-01T00:00:00.000Z', 're_1:failed': '2020-02-10T00:00:00.000Z' },
    );
    await database.pool.query('update orders set settled_refunds = $2 where order_id = $1', [
      orderId,
      JSON.stringify([{ refundId: 'REF-1', amount: 400, at: '2020-02-11T00:00:00.000Z' }]),
    ]);

    assert.deepEqual(await exported(...JANUARY), closed);
    assert.match(closed.out, /^EUR +€30\.00( +€0\.00){4} +€30\.00 +€0\.00 +€30\.00$/m);
    const february = await exported(...FEBRUARY, '--json');
    assert.deepEqual(february.lines, [
      'refund -400 re_1',
      'refund-failed 400 re_1',
      'outside -400 ',
      'charge 1000 ',
    ]);
    assert.deepEqual(february.rows[0], {
      date: '2020-02-01T00:00:00.000Z',
      provider_date: '2020-01-31T12:00:00.000Z',
      order_id: orderId,
      reference: '',
      kind: 'refund',
      provider_id: 're_1',
      currency: 'EUR',
      amount: '-400',
      refund_id: refundIdOf(orderId, refund('failed') as AnyRefund),
    });
    const none = { charge: 0, refund: 0, 'refund-failed': 0, dispute: 0, 'dispute-returned': 0 };
    assert.deepEqual(jsonOf(february)['totals'], [
      {
        ...none,
        currency: 'EUR',
        refund: -400,
        'refund-failed': 400,
        net: 0,
        outside: -400,
        total: -400,
      },
      { ...none, currency: 'JPY', charge: 1_000, net: 1_000, outside: 0, total: 1_000 },
    ]);
  });

  it('keeps each of two disputes, although the payment shows only the last', async () => {
    const orderId = await place('2020-01-20T00:00:00Z');

    await read(orderId, dispute('dp_1', 'needs_response', 600));
    await read(orderId, dispute('dp_1', 'won', 600));
    await read(orderId, dispute('dp_2', 'lost', 300));

    assert.deepEqual((await exported(...UNTIL_TODAY)).lines, [
      'dispute -600 dp_1',
      'dispute-returned 600 dp_1',
      'dispute -300 dp_2',
    ]);
  });

  it('gives the provider’s date only to the first sum that each dispute has taken', async () => {
    const orderId = await place('2020-01-20T00:00:00Z');
    const disputeWithdrawals = [
      { disputeId: 'dp_2', createdAt: '2020-03-01T00:00:00.000Z' },
      { disputeId: 'dp_1', createdAt: '2020-02-01T00:00:00.000Z' },
    ];

    await read(orderId, dispute('dp_1', 'warning_needs_response', 600));
    await read(orderId, dispute('dp_1', 'needs_response', 600));
    await read(orderId, dispute('dp_1', 'needs_response', 700));
    await read(orderId, dispute('dp_1', 'won', 700));
    await read(orderId, { ...dispute('dp_2', 'lost', 300), disputeWithdrawals });

    const { rows } = await exported(...UNTIL_TODAY);
    assert.deepEqual(
      rows.map(({ amount, provider_date: date = '' }) => `${amount} ${date.slice(0, 10)}`),
      ['-600 2020-02-01', '-100 ', '700 ', '-300 2020-03-01'],
    );
  });

  it('dates the disputes that were stored before its migration', async () => {
    await downgrade(database.pool, SCHEMA_OF_0_8_0);
    const [won, untimed] = [
      await place('2020-01-01T00:00:00Z'),
      await place('2020-01-02T00:00:00Z'),
    ];
    await read(won, dispute('dp_1', 'won', 600), {
      'dp_1:needs_response': '2020-01-10T00:00:00.000Z',
      'dp_1:won': '2020-02-10T00:00:00.000Z',
    });
    await read(untimed, dispute('dp_2', 'lost', 300));
    await database.pool.query(
      `update order_payments set dispute_changed_at = '{2020-02-20T00:00Z}'`,
    );

    await migrate('orders', database.url);

    const { rows } = await exported('--from', '2020-01-03');
    assert.deepEqual(
      rows.map(({ date = '', amount }) => `${date.slice(0, 10)} ${amount}`),
      ['2020-01-10 -600', '2020-02-10 600', '2020-02-20 -300'],
    );
  });

  const redactAll = () => database.pool.query('select redact_order(order_id) from orders');
  const refundInFebruary = (orderId: string) =>
    read(
      orderId,
      { providerRefunds: [refund('succeeded')] },
      { 're_1:succeeded': '2020-02-01T00:00:00.000Z' },
    );

  it('reads no order for its redaction, and keeps the movements of redacted orders', async () => {
    await refundInFebruary(await place('2020-01-10T00:00:00Z', 20));
    const disputed = await place('2020-01-11T00:00:00Z');
    const february = {
      from: new Date('2020-02-01'),
      to: new Date('2020-03-01'),
      tenant: undefined,
    };

    await redactAll();

    assert.equal(await createMovementStore(database.pool, LIMITS).count(february), 1);
    await read(disputed, dispute('dp_1', 'lost', 300));
    assert.equal((await exported(...JANUARY)).lines.length, 21);
    assert.deepEqual((await exported(...UNTIL_TODAY)).lines.sort(), [
      'dispute -300 dp_1',
      'refund -400 re_1',
    ]);
  });

  it('finds the refund of an order whose only stored change is its redaction', async () => {
    await downgrade(database.pool, SCHEMA_WITHOUT_CHANGE_TIMES);
    await refundInFebruary(await place('2020-01-10T00:00:00Z'));
    await redactAll();

    await migrate('orders', database.url);

    assert.deepEqual((await exported(...FEBRUARY)).lines, ['refund -400 re_1']);
  });

  it('finds a charge that ends just after midnight, and a refund that only a worker has noted', async () => {
    const late = await place('2020-01-31T23:59:59.900Z');
    const open = await place('2020-01-10T00:00:00Z');
    const payment = { name: 'payment', state: 'done', compensationState: 'none' };
    const noted = {
      compensationState: 'done',
      compensationEndedAt: '2020-02-02T00:00:00.000Z',
      details: { outcome: 'refunded' },
    };
    await database.pool.query('update orders set steps = $2 where order_id = $1', [
      late,
      JSON.stringify([{ ...payment, endedAt: '2020-02-01T00:00:00.100Z' }]),
    ]);
    await database.pool.query(
      `update orders set status = 'needs_attention', decision = 'undo', reason = 'out-of-stock', steps = $2, step_notes = $3 where order_id = $1`,
      [open, JSON.stringify([{ ...payment, compensationState: 'stuck' }]), { payment: noted }],
    );

    assert.deepEqual((await exported(...JANUARY)).lines, ['charge 1000 ']);
    assert.deepEqual((await exported(...FEBRUARY)).lines, ['refund -1000 ', 'charge 1000 ']);
  });

  const charged = { name: 'payment', state: 'done', endedAt: '2020-01-30T00:00:00.000Z' };
  const reopen = (fields: string, value: unknown) =>
    database.pool.query(`update orders set status = 'processing', decision = null, ${fields}`, [
      JSON.stringify(value),
    ]);

  for (const [column, value] of Object.entries({
    steps: [charged],
    step_notes: { payment: charged },
  })) {
    it(`keeps the date of a charge in ${column} when a reset runs the step again`, async () => {
      await place('2020-01-29T00:00:00Z');
      await reopen(`${column} = $1`, value);
      const closed = await exported(...JANUARY);

      for (const again of [{ state: 'running' }, { endedAt: '2020-02-02T00:00:00.000Z' }]) {
        await reopen('step_notes = null, steps = $1', [{ ...charged, ...again }]);

        assert.deepEqual((await exported(...JANUARY)).rows, closed.rows);
      }
      assert.deepEqual([closed.lines, (await exported(...FEBRUARY)).lines], [['charge 1000 '], []]);
    });
  }

  it('dates a partial capture by its discovery, and says what the file may lack', async () => {
    const orderId = await place('2020-01-29T00:00:00Z');
    await reopen(`plan = '{payment,capture}', steps = $1`, [
      charged,
      { name: 'capture', state: 'pending' },
    ]);

    await database.pool.query('update orders set captured_minor = 600');

    const { lines, err } = await exported(...UNTIL_TODAY);
    assert.deepEqual([(await exported(...JANUARY)).lines, lines], [[], ['charge 600 ']]);
    assert.match(err, new RegExp(`a part of ${orderId}.*may lack its refunds`));
    assert.match(err, /the file lacks disputes/);
    await database.pool.query(`update payment_feed set cursor = '1'`);
    assert.doesNotMatch((await exported(...JANUARY)).err, /lack/);
  });

  it('writes each order of a tenant once, across pages', async () => {
    await place('2020-01-05T00:00:00Z', 1_000, { tenant: 'acme', gapMs: 0 });
    await place('2020-01-06T00:00:00Z');

    const { rows } = await exported(...JANUARY, '--tenant', 'acme');

    assert.deepEqual(
      [rows.length, new Set(rows.map((row) => row['order_id'])).size],
      [1_000, 1_000],
    );
  });

  it('takes the period in a time zone, and writes the times in it', async () => {
    await place('2020-01-31T20:00:00Z');

    const dates = async (zone: string, period: string[]) =>
      (await exported(...period, '--time-zone', zone)).rows.map(({ date }) => date);

    assert.deepEqual(await dates('Asia/Tokyo', JANUARY), []);
    assert.deepEqual(await dates('Asia/Tokyo', FEBRUARY), ['2020-02-01T05:00:00.000+09:00']);
    assert.deepEqual(await dates('America/St_Johns', JANUARY), ['2020-01-31T16:30:00.000-03:30']);
  });

  it('keeps a reference from running as a formula, and an empty month has its heading', async () => {
    await place('2020-01-20T00:00:00Z');
    await database.pool.query(`update orders set reference = '=1+1;@A1'`);

    assert.equal((await exported(...JANUARY)).rows[0]?.['reference'], `'=1+1;'@A1`);
    assert.equal(
      (await exported(...FEBRUARY)).text,
      '\ufeffdate,provider_date,order_id,reference,kind,provider_id,currency,amount,refund_id\r\n',
    );
  });

  it('names a file that cannot be written, and an option that it would ignore', async () => {
    const missing = await run('--movements', join(file, 'no-folder.csv'));
    const both = await run('--movements', file, '--csv', file);

    assert.deepEqual([missing.exitCode, both.exitCode], [2, 2]);
    assert.match(missing.err, /--movements \S+ cannot be written/);
    assert.match(both.err, /--movements.*cannot be used with.*--csv/);
  });
});
