import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { batchedRead } from '../../src/saga/postgres/batched-read.ts';
import { createDatabase } from '../support/postgres.ts';
import type { TestDatabase } from '../support/postgres.ts';

describe('a batched read', () => {
  let database: TestDatabase;

  before(async () => {
    database = await createDatabase('orders');
    await database.pool.query(
      `create table pets as select * from (values ('ada', 'rex', 3), ('bob', 'rex', 7), ('ada', 'a,"b}', 1)) as pets (owner, name, age)`,
    );
  });
  after(() => database.drop());
  afterEach(() => mock.restoreAll());

  const reader = () => {
    const select = 'select age from pets where owner = k.owner and name = k.name';
    const read = batchedRead<'owner' | 'name', { age: number }>(
      database.pool,
      ['owner', 'name'],
      select,
    );
    return async (owner: string, name: string) => (await read({ owner, name }))?.age;
  };

  it('gives each caller its own row from one statement, whatever the others ask for', async () => {
    const query = mock.method(database.pool, 'query');
    const ageOf = reader();

    const ages = await Promise.all([
      ageOf('bob', 'rex'),
      ageOf('eve', 'rex'),
      ageOf('ada', 'nul\0'),
      ageOf('ada', 'a,"b}'),
      ageOf('ada', 'rex'),
      ageOf('bob', 'rex'),
    ]);

    assert.deepEqual(ages, [7, undefined, undefined, 1, 3, 7]);
    assert.equal(query.mock.callCount(), 1);
  });

  it('reads again each time', async () => {
    const ageOf = reader();
    assert.equal(await ageOf('eve', 'tom'), undefined);

    await database.pool.query(`insert into pets values ('eve', 'tom', 2)`);

    assert.equal(await ageOf('eve', 'tom'), 2);
  });
});
