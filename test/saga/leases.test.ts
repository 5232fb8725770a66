import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { createLeases } from '../../src/saga/postgres/leases.js';
import type { Leases } from '../../src/saga/postgres/leases.js';
import { keepLeasedRounds } from '../../src/saga/worker/leased-rounds.js';
import { createDatabase } from '../support/postgres.js';
import type { TestDatabase } from '../support/postgres.js';
import { until } from '../support/until.js';

describe('a lease', () => {
  let database: TestDatabase;
  let leases: Leases;

  before(async () => {
    database = await createDatabase('orders');
    leases = createLeases(database.pool, 'leases');
  });
  after(() => database.drop());

  const expireIn = (name: string, interval: string) =>
    database.pool.query('update leases set expires_at = now() + $2::interval where name = $1', [
      name,
      interval,
    ]);

  it('goes to one of many who ask at once, who alone can renew it', async () => {
    const name = randomUUID();
    const holders = Array.from({ length: 8 }, (_, index) => `worker-${index}`);
    const takeAll = async () => {
      const taken = await Promise.all(holders.map((holder) => leases.take(name, holder, 600)));
      assert.ok(taken.every(({ leftMs }) => leftMs > 0 && leftMs <= 600_000));
      return holders.filter((_, index) => taken[index]?.isHeld);
    };

    const first = await takeAll();

    assert.equal(first.length, 1);
    assert.deepEqual(await takeAll(), first);
  });

  for (const [when, interval] of [
    ['it has expired', '-1 second'],
    ['it was written while the clock was ahead', '1 year'],
  ] as const) {
    it(`is free if ${when}`, async () => {
      const name = randomUUID();
      await leases.take(name, 'a', 600);
      await expireIn(name, interval);

      assert.equal((await leases.take(name, 'b', 600)).isHeld, true);
      assert.equal((await leases.take(name, 'a', 600)).isHeld, false);
    });
  }

  it('lets another worker run the rounds when one stops, also after a round that failed', async () => {
    const name = randomUUID();
    const rounds: string[] = [];
    const errors: unknown[] = [];
    const start = (worker: string) => {
      const stop = new AbortController();
      const round = () =>
        rounds.push(worker) === 1 ? Promise.reject(new Error('down')) : Promise.resolve();
      const onError = (error: unknown) => errors.push(error);
      const ended = keepLeasedRounds(
        { leases, name, everySeconds: 0.05, round, onError },
        stop.signal,
      );
      return () => (stop.abort(), ended);
    };
    const stopFirst = start('first');
    await until(() => rounds.length >= 2);
    const stopSecond = start('second');

    await stopFirst();
    const before = rounds.length;
    await until(() => rounds.length >= before + 2).finally(stopSecond);

    assert.deepEqual(new Set(rounds.slice(before)), new Set(['second']));
    assert.deepEqual(errors, [new Error('down')]);
  });
});
