import assert from 'node:assert/strict';
import { applyOnce, compensateOnce } from '@order-saga/core/participant';
import { migrate } from '@order-saga/core/postgres';
import { PrismaPg } from '@prisma/adapter-pg';
import pg from 'pg';
import { PrismaClient } from './generated/client.js';

const prismaOn = (tx: pg.ClientBase) => {
  const pool = new pg.Pool();
  Object.assign(pool, { query: tx.query.bind(tx), connect: () => Promise.resolve(tx) });
  return new PrismaClient({ adapter: new PrismaPg(pool) });
};

const pool = new pg.Pool({ connectionString: process.env['DATABASE_URL'] });
await migrate(pool);
await pool.query('create table orgs (slug text primary key)');
const count = async () => (await pool.query('select from orgs')).rowCount;
const step = { key: 'step', owner: 'me', request: {} };

for (const write of [
  (tx: pg.ClientBase) => prismaOn(tx).orgs.create({ data: { slug: 'a' } }),
  (tx: pg.ClientBase) => prismaOn(tx).$transaction((db) => db.orgs.create({ data: { slug: 'a' } })),
]) {
  const failing = applyOnce(pool, step, async (tx) => {
    await write(tx);
    throw new Error('after the write');
  });
  await assert.rejects(failing, /after the write/);
  assert.equal(await count(), 0);
}

const create = () =>
  applyOnce(pool, step, async (tx) => await prismaOn(tx).orgs.create({ data: { slug: 'a' } }));
await Promise.all([create(), create()]);
assert.equal(await count(), 1);

await compensateOnce(pool, { key: 'undo', owner: 'me', stepKey: 'step' }, async (tx) => {
  await prismaOn(tx).orgs.delete({ where: { slug: 'a' } });
});
assert.equal(await count(), 0);
await pool.end();
process.stdout.write('All passed\n');
