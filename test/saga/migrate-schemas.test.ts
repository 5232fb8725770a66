import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { pathToFileURL } from 'node:url';
import pg from 'pg';
import { temporaryFolder } from '../support/cleanup.ts';
import { applyMigrations, migratorOf } from '../../src/saga/internal/index.ts';
import { borrow } from '../../src/saga/postgres/borrow.ts';
import { migrate } from '../../src/saga/postgres/index.ts';
import { createDatabase } from '../support/postgres.ts';
import type { TestDatabase } from '../support/postgres.ts';

describe("the library's migrate, with its tables in the public schema,", () => {
  let database: TestDatabase;
  let versions: readonly number[];

  beforeEach(async () => {
    database = await createDatabase('payment');
    versions = await migrate(database.pool);
    await database.pool.query('create schema "Second"');
  });
  afterEach(() => database.drop());

  async function migrateIn(searchPath: string): Promise<readonly number[]> {
    const options = `-c search_path=${searchPath}`;
    const pool = new pg.Pool({ connectionString: database.url, options });
    // Dropping the database may cut a connection that is still closing.
    pool.on('error', () => undefined);
    return migrate(pool).finally(() => pool.end());
  }

  it('applies each version once in a second schema', async () => {
    const applied = await Promise.all([migrateIn('"Second"'), migrateIn('"Second"')]);

    assert.deepEqual(
      applied.flat().sort((a, b) => a - b),
      versions,
    );
    await database.pool.query('select from "Second".saga_instances');
  });

  for (const [what, path, cause] of [
    ['is missing', './none', /ENOENT.*none/],
    ['has no SQL file', '.', /has no SQL file/],
  ] as const) {
    it(`fails, and does not report them as up to date, if its folder ${what}`, async () => {
      const migrations = { folder: new URL(path, import.meta.url), table: 'saga_migrations' };

      await assert.rejects(
        borrow(database.pool, (client) =>
          applyMigrations(client, () => Promise.resolve(migrations)),
        ),
        new RegExp(`The migrations cannot be read: .*${cause.source}`),
      );
    });
  }

  it('applies a release’s new files below a fork’s higher one, and is behind until then', async () => {
    const folder = temporaryFolder('migrations');
    const migrations = { folder: pathToFileURL(folder), table: 'forked' };
    const add = (version: number) =>
      writeFileSync(`${folder}/${version}.do.sql`, `create table t${version} ()`);
    const apply = () =>
      borrow(database.pool, (client) => applyMigrations(client, () => Promise.resolve(migrations)));
    const version = () => migratorOf(database.pool, migrations).getDatabaseVersion();
    [1, 9000].forEach(add);
    await apply();

    [2, 3].forEach(add);
    assert.deepEqual([await version(), await apply(), await version()], [1, [2, 3], 9000]);
    [4, 9001].forEach(add);
    assert.deepEqual([await apply(), await apply()], [[4, 9001], []]);
  });

  it('says how to renumber a fork’s file whose number a release has taken', async () => {
    const folder = temporaryFolder('migrations');
    const migrations = { folder: pathToFileURL(folder), table: 'forked' };
    const add = (version: number, table: string) =>
      writeFileSync(`${folder}/${version}.do.sql`, `create table ${table} ()`);
    const apply = () =>
      borrow(database.pool, (client) => applyMigrations(client, () => Promise.resolve(migrations)));
    add(25, 'of_fork');
    await apply();
    add(25, 'of_release');
    add(9000, 'of_fork');
    const advice = 'update forked set version = 9000 where version = 25';

    await assert.rejects(apply(), new RegExp(`Migration 25 .* differs .*${advice}$`));
    await database.pool.query(advice);

    assert.deepEqual(await apply(), [25]);
  });

  it('commits between a fork’s files, also in an empty database', async () => {
    const folder = temporaryFolder('migrations');
    const migrations = { folder: pathToFileURL(folder), table: 'forked' };
    const scripts = {
      1: 'create table tree (id int primary key, parent int references tree initially deferred)',
      9000: 'insert into tree values (1, 1)',
      9001: 'alter table tree add column name text',
    };
    for (const [version, script] of Object.entries(scripts))
      writeFileSync(`${folder}/${version}.do.sql`, script);

    const applied = await borrow(database.pool, (client) =>
      applyMigrations(client, () => Promise.resolve(migrations)),
    );

    assert.deepEqual(applied, [1, 9000, 9001]);
  });

  it('keeps using tables that come later in the search path', async () => {
    assert.deepEqual(await migrateIn('"Second",public'), []);
  });
});
