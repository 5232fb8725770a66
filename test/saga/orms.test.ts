import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { drizzle } from 'drizzle-orm/node-postgres';
import { pgTable, text } from 'drizzle-orm/pg-core';
import { Kysely, PostgresDialect } from 'kysely';
import pg from 'pg';
import { applyOnce, compensateOnce } from '../../src/saga/participant/index.ts';
import { inTransaction, migrate } from '../../src/saga/postgres/index.ts';
import { createDatabase } from '../support/postgres.ts';
import type { TestDatabase } from '../support/postgres.ts';

interface Tables {
  orgs: { slug: string };
}
const orgs = pgTable('orgs', { slug: text().primaryKey() });

// The two recipes of docs/library.md.
const drizzleOn = (tx: pg.ClientBase) => drizzle(tx as pg.PoolClient);
const kyselyOn = (tx: pg.ClientBase) => {
  const pool = {
    connect: () => Promise.resolve(tx as pg.PoolClient),
    end: () => Promise.resolve(),
    options: {},
  };
  return new Kysely<Tables>({ dialect: new PostgresDialect({ pool }) });
};

/** Each inserts a row in a transaction of its own. */
const INSERTS: Record<string, (tx: pg.ClientBase, slug: string) => Promise<unknown>> = {
  Drizzle: (tx, slug) => drizzleOn(tx).transaction((db) => db.insert(orgs).values({ slug })),
  Kysely: (tx, slug) =>
    kyselyOn(tx)
      .transaction()
      .execute((db) => db.insertInto('orgs').values({ slug }).execute()),
};

describe('a callback in one of the library’s transactions', () => {
  let database: TestDatabase;
  /** Drizzle would take the app's own `PooledClient` for a pool, by its name. */
  let pool: pg.Pool;
  let key: string;
  const apply = <T>(act: (tx: pg.ClientBase) => Promise<T>, db: pg.Pool | pg.ClientBase = pool) =>
    applyOnce(db, { key, owner: 'me', request: {} }, act);
  const compensate = (act: (tx: pg.ClientBase) => Promise<unknown>) =>
    compensateOnce(pool, { key: `${key}:comp`, owner: 'me', stepKey: key }, act);
  const isStored = async () =>
    (await pool.query('select from orgs where slug = $1', [key])).rowCount === 1;
  const insertTaken = (tx: pg.ClientBase) => tx.query(`insert into orgs values ('taken')`);
  const succeed = () => Promise.resolve(true);

  before(async () => {
    database = await createDatabase('payment');
    pool = new pg.Pool({ connectionString: database.url });
    await migrate(pool);
    await pool.query(
      `create table orgs (slug text primary key); insert into orgs values ('taken')`,
    );
  });
  beforeEach(() => void (key = randomUUID()));
  after(async () => {
    await pool.end();
    await database.drop();
  });

  for (const [orm, insert] of Object.entries(INSERTS)) {
    it(`stays rejected after a transaction of ${orm} has committed`, async () => {
      const first = await apply((tx) => insert(tx, key).then(() => false));

      assert.deepEqual(
        [first.status, (await apply(succeed)).status, await isStored()],
        ['rejected', 'rejected', false],
      );
    });

    it(`goes on after a transaction of ${orm} has rolled back`, async () => {
      await apply((tx) =>
        insert(tx, 'taken')
          .catch(() => insert(tx, key))
          .then(() => 'second choice'),
      );

      assert.deepEqual(
        [await apply(succeed), await isStored()],
        [{ status: 'done', result: 'second choice', isFirst: false }, true],
      );
    });

    it(`stores no compensation that fails after a transaction of ${orm}`, async () => {
      await apply(succeed);

      await assert.rejects(
        compensate((tx) => insert(tx, key).then(() => assert.fail('crash'))),
        /crash/,
      );

      assert.deepEqual(
        [await isStored(), (await compensate(succeed)).status],
        [false, 'compensated'],
      );
    });
  }

  it('stores nothing if a rollback may have reversed an overlapping transaction', async () => {
    const overlap = (isSecondFailing: boolean) => async (tx: pg.ClientBase) => {
      await Promise.allSettled([
        drizzleOn(tx).transaction((db) => db.insert(orgs).values({ slug: key })),
        drizzleOn(tx).transaction(async (db) => {
          await db.select().from(orgs);
          if (isSecondFailing) db.rollback();
        }),
      ]);
    };

    await assert.rejects(apply(overlap(true)), /one after another/);

    assert.deepEqual([(await apply(overlap(false))).status, await isStored()], ['done', true]);
  });

  it('stores nothing if it returns while its transaction is still running', async () => {
    const rejectsEarly = (tx: pg.ClientBase) =>
      Promise.all([
        drizzleOn(tx).transaction(async (db) => {
          await db.select().from(orgs);
          await db.insert(orgs).values({ slug: key });
        }),
        tx.query('select').then(() => assert.fail('sold out')),
      ]).catch(() => false);

    await assert.rejects(apply(rejectsEarly), /one after another/);

    assert.equal(await isStored(), false);
  });

  it('covers an ORM that got the client earlier', async () => {
    const { status } = await inTransaction(pool, (tx) => {
      const db = drizzleOn(tx);
      return apply(() => db.transaction(() => Promise.resolve(false)), tx);
    });

    assert.deepEqual([status, (await apply(succeed)).status], ['rejected', 'rejected']);
  });

  it('rejects at once after a caught unique violation', async () => {
    assert.deepEqual(await apply((tx) => insertTaken(tx).catch(() => false)), {
      status: 'rejected',
    });
  });

  it('never reports a success after any other caught error', async () => {
    const swallow = (tx: pg.ClientBase) => insertTaken(tx).catch(() => true);

    await assert.rejects(apply(swallow), /callback of applyOnce has caught a query's error/);
    await apply(succeed);
    await assert.rejects(compensate(swallow), /callback of compensateOnce has caught/);
    await assert.rejects(inTransaction(pool, swallow), /Nothing was committed/);
  });

  for (const sql of [
    'commit',
    '/* c */ ROLLBACK;',
    "select '--'; end",
    'begin isolation level serializable',
  ]) {
    it(`cannot send ${sql}`, async () => {
      await assert.rejects(
        apply((tx) => tx.query(sql)),
        /cannot send/,
      );

      assert.deepEqual(await apply(succeed), { status: 'done', result: true, isFirst: true });
    });
  }

  it('can send those words as text, and use savepoints', async () => {
    const sql = `do $a$ begin perform 1; end $a$; select '; commit', e'\\'; end'; savepoint a; rollback to a -- ; end`;

    assert.equal((await apply((tx) => tx.query(sql).then(succeed))).status, 'done');
  });

  for (const [end, isAccepted, isKept] of [
    ['commit', true, true],
    ['commit', false, false],
    ['rollback', true, false],
  ] as const) {
    it(`can send begin and ${end} in one query, and then return ${String(isAccepted)}`, async () => {
      const name = `${end}_${String(isAccepted)}`;
      const sql = `begin; create function ${name}() returns text begin atomic select ';'; end; ${end};`;

      const { status } = await apply((tx) => tx.query(sql).then(() => isAccepted));

      const { rowCount } = await pool.query('select from pg_proc where proname = $1', [name]);
      assert.deepEqual([status, rowCount === 1], [isAccepted ? 'done' : 'rejected', isKept]);
    });
  }

  it('names the mistake of passing an ORM in place of the pool', () =>
    assert.rejects(apply(succeed, drizzle(pool) as never), /not an ORM's object/));
});
