import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { getEventListeners, once } from 'node:events';
import { createLeases } from '../../src/saga/postgres/leases.ts';
import type { Leases } from '../../src/saga/postgres/leases.ts';
import { keepLeasedRounds } from '../../src/saga/worker/leased-rounds.ts';
import type { LeasedRounds } from '../../src/saga/worker/leased-rounds.ts';
import { createDatabase } from '../support/postgres.ts';
import type { TestDatabase } from '../support/postgres.ts';
import { until } from '../support/until.ts';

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

  it('goes to one of many concurrent callers, and to no later one', async () => {
    const name = randomUUID();
    const takeAll = async () => {
      const taken = await Promise.all(Array.from({ length: 8 }, () => leases.take(name, 600)));
      assert.ok(taken.every(({ leftMs }) => leftMs > 0 && leftMs <= 600_000));
      return taken.filter(({ isTaken }) => isTaken).length;
    };

    assert.deepEqual([await takeAll(), await takeAll()], [1, 0]);
  });

  for (const [when, interval] of [
    ['it has expired', '-1 second'],
    ['it was written while the clock was ahead', '1 year'],
  ] as const) {
    it(`is free if ${when}`, async () => {
      const name = randomUUID();
      await leases.take(name, 600);
      await expireIn(name, interval);

      assert.equal((await leases.take(name, 600)).isTaken, true);
      assert.equal((await leases.take(name, 600)).isTaken, false);
    });
  }

  describe('for rounds', () => {
    const fine = () => Promise.resolve();
    const down = () => Promise.reject(new Error('down'));

    function start(name: string, round: LeasedRounds['round'], checkReady = fine) {
      const stop = new AbortController();
      const errors: unknown[] = [];
      const onError = (error: unknown) => errors.push(error);
      const ended = keepLeasedRounds(
        { leases, name, everySeconds: 0.05, checkReady, round, onError },
        stop.signal,
      );
      return { errors, signal: stop.signal, stop: () => (stop.abort(), ended) };
    }

    it('is taken again after a round that failed', async () => {
      const worker = start(randomUUID(), down);

      await until(() => worker.errors.length >= 2).finally(worker.stop);

      assert.deepEqual(worker.errors[0], new Error('down'));
    });

    it('goes to another worker while a round hangs', async () => {
      const name = randomUUID();
      let release: (() => void) | undefined;
      let rounds = 0;
      const hanging = start(name, () => new Promise<void>((resolve) => (release = resolve)));
      await until(() => release !== undefined);
      const other = start(name, () => Promise.resolve((rounds += 1)));

      await until(() => rounds >= 2).finally(() => {
        release?.();
        return Promise.all([hanging.stop(), other.stop()]);
      });

      assert.deepEqual(other.errors, []);
    });

    it('drops the abort listeners that a round leaves behind', async () => {
      const inherited: number[][] = [];
      const worker = start(randomUUID(), (signal) => {
        inherited.push(
          [signal, worker.signal].map((one) => getEventListeners(one, 'abort').length),
        );
        signal.addEventListener('abort', () => undefined);
        return fine();
      });

      await until(() => inherited.length >= 3).finally(worker.stop);

      assert.deepEqual(inherited.at(-1), inherited[0]);
    });

    it('lets a round make many calls without a warning about its listeners', async () => {
      const warnings: Error[] = [];
      const collect = (warning: Error) => warnings.push(warning);
      let rounds = 0;
      process.on('warning', collect);
      const worker = start(randomUUID(), (signal) => {
        for (let call = 0; call < 50; call += 1) signal.addEventListener('abort', () => undefined);
        return Promise.resolve((rounds += 1));
      });

      await until(() => rounds >= 2).finally(worker.stop);
      process.off('warning', collect);

      assert.deepEqual(warnings, []);
    });

    it('aborts the running round at a stop', async () => {
      let running: AbortSignal | undefined;
      const worker = start(randomUUID(), (signal) => once((running = signal), 'abort'));

      await until(() => running !== undefined).finally(worker.stop);

      assert.equal(running?.aborted, true);
    });

    it('is left alone by a worker that is not ready', async () => {
      const name = randomUUID();
      const cutOff = start(name, fine, down);

      await until(() => cutOff.errors.length >= 2).finally(cutOff.stop);

      assert.equal((await leases.take(name, 600)).isTaken, true);
    });
  });
});
