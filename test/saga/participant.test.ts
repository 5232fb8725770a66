import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import type pg from 'pg';
import { applyOnce, compensateOnce } from '../../src/saga/participant/index.ts';
import { migrate } from '../../src/saga/postgres/index.ts';
import { createDatabase } from '../support/postgres.ts';
import type { TestDatabase } from '../support/postgres.ts';

describe('applyOnce and compensateOnce', () => {
  let database: TestDatabase;
  let key: string;
  const owner = 'trip';
  const move = (tx: pg.ClientBase, cents: number) =>
    tx.query('insert into moves values ($1, $2)', [key, cents]);
  const charge = (db: pg.Pool | pg.ClientBase = database.pool, cents = 5) =>
    applyOnce(db, { key, owner, request: { cents } }, async (tx) => {
      await move(tx, cents);
      return cents > 0 && { cents, receipt: randomUUID() };
    });
  const refund = (as = owner) =>
    compensateOnce<{ cents: number }>(
      database.pool,
      { key: `${key}:comp`, owner: as, stepKey: key },
      (tx, { cents }) => move(tx, -cents),
    );
  const moves = async () => {
    const sql = 'select cents from moves where key = $1 order by cents desc';
    return (await database.pool.query<{ cents: number }>(sql, [key])).rows.map((row) => row.cents);
  };

  before(async () => {
    database = await createDatabase('payment');
    key = 'before the migration';
    await assert.rejects(charge(), /not migrated.*Call migrate\(pool\)/);
    await migrate(database.pool);
    await database.pool.query('create table moves (key text, cents integer)');
  });
  beforeEach(() => void (key = randomUUID()));
  after(() => database.drop());

  it('give concurrent repeats one effect, one result and one compensation', async () => {
    const charges = await Promise.all([charge(), charge(), charge()]);
    await Promise.all([refund(), refund(), refund()]);

    const receipts = charges.map((one) => one.status === 'done' && one.result.receipt);
    assert.equal(typeof receipts[0], 'string');
    assert.equal(new Set(receipts).size, 1);
    assert.deepEqual(await charge(), { status: 'voided' });
    assert.deepEqual(await moves(), [5, -5]);
  });

  it('block a step that arrives after its compensation', async () => {
    assert.equal((await refund()).status, 'voided');
    assert.deepEqual(await charge(), { status: 'voided' });
    assert.deepEqual(await moves(), []);
  });

  it('store a rejection without its writes, and tell another request from a repeat', async () => {
    assert.deepEqual(await charge(database.pool, -1), { status: 'rejected' });
    assert.deepEqual(await charge(database.pool, -1), { status: 'rejected' });
    assert.deepEqual(await charge(), { status: 'key-reused' });
    assert.deepEqual(await moves(), []);
  });

  it('leave the key free after a call for the wrong owner', async () => {
    await charge();

    await assert.rejects(refund('another'), /owner-mismatch/);

    assert.equal((await refund()).status, 'compensated');
  });

  it('join an open transaction, and store nothing on a client without one', async () => {
    const client = await database.pool.connect();
    try {
      await assert.rejects(charge(client), /transaction blocks/);
      await client.query('begin');
      await charge(client);
      await client.query('rollback');
    } finally {
      client.release();
    }

    await charge();

    assert.deepEqual(await moves(), [5]);
  });

  it('name a missing key', async () => {
    key = '';

    await assert.rejects(charge(), /`key` must be a string that is not empty/);
  });
});
