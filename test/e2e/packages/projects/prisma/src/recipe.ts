import assert from 'node:assert/strict';
import { applyOnce, compensateOnce } from '@order-saga/core/participant';
import { migrate } from '@order-saga/core/postgres';
import postgres from '@prisma/orm-postgres/runtime';
import { contractFromJson } from '@prisma/orm-postgres/static';
import pg from 'pg';
import type { Contract } from './contract.d.ts';
import contractJson from './contract.json' with { type: 'json' };

const contract = contractFromJson<Contract>(contractJson);
const prismaOn = (tx: pg.ClientBase) => postgres({ contract, pg: tx as pg.Client });

const pool = new pg.Pool({ connectionString: process.env['DATABASE_URL'] });
await migrate(pool);
await pool.query('create table orgs (slug text primary key)');
const count = async () => (await pool.query('select from orgs')).rowCount;
const step = { key: 'step', owner: 'me', request: {} };

for (const write of [
  (tx: pg.ClientBase) => prismaOn(tx).orm.public.Org.create({ slug: 'a' }),
  (tx: pg.ClientBase) => prismaOn(tx).transaction((db) => db.orm.public.Org.create({ slug: 'a' })),
]) {
  const failing = applyOnce(pool, step, async (tx) => {
    await write(tx);
    throw new Error('after the write');
  });
  await assert.rejects(failing, /after the write/);
  assert.equal(await count(), 0);
}

const create = () =>
  applyOnce(pool, step, async (tx) => await prismaOn(tx).orm.public.Org.create({ slug: 'a' }));
await Promise.all([create(), create()]);
assert.equal(await count(), 1);

await compensateOnce(pool, { key: 'undo', owner: 'me', stepKey: 'step' }, async (tx) => {
  await prismaOn(tx).orm.public.Org.where({ slug: 'a' }).deleteAndCount();
});
assert.equal(await count(), 0);
await pool.end();
process.stdout.write('All passed\n');
