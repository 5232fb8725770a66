import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { ApplicationFailure } from '@temporalio/common';
import type { StepAttempt } from '../../src/saga/model/index.ts';
import { nothingHappened, remotePivot, remoteStep } from '../../src/saga/participant/index.ts';
import type { RemoteParty } from '../../src/saga/participant/index.ts';
import { migrate } from '../../src/saga/postgres/index.ts';
import { createDatabase } from '../support/postgres.ts';
import type { TestDatabase } from '../support/postgres.ts';
import { gate, soldOut } from '../support/tour-rig.ts';
import { createVendor } from '../support/vendor.ts';

type Party = RemoteParty<{ what: string }, { ref: string }>;
const SETTLING = { nonRetryable: false, message: /may still take effect/ };
const OPERATOR = { nonRetryable: true, message: /Check at the third party/ };

describe('remoteStep', () => {
  let database: TestDatabase;
  before(async () => {
    database = await createDatabase('payment');
    await migrate(database.pool);
  });
  after(() => database.drop());

  function open(has: 'find' | 'keys' | 'both' | 'nothing') {
    const hasKeys = has === 'keys' || has === 'both';
    const vendor = createVendor(hasKeys);
    const key = randomUUID();
    /** What happens to the next calls. */
    const faults: ((book: () => Promise<{ ref: string }>) => Promise<{ ref: string }>)[] = [];
    const party: Party = {
      run: ({ what }, call) =>
        (faults.shift() ?? ((book) => book()))(() => vendor.book(call.key, what)),
      compensate: vendor.cancel,
      ...((has === 'find' || has === 'both') && { find: vendor.find }),
      ...(hasKeys && { keyTtlSeconds: 3_600 }),
    };
    const step = remoteStep(database.pool, party);
    const attempt = (more?: Partial<StepAttempt>): StepAttempt => ({
      signal: new AbortController().signal,
      retryDelayMs: (ms) => ms,
      ...more,
    });
    const run = (what = 'room', more?: Partial<StepAttempt>) =>
      step.run({ key, what }, attempt(more));
    return {
      vendor,
      key,
      faults,
      run,
      compensate: (more?: Partial<StepAttempt>) =>
        step.compensate({ key: `comp:${key}`, stepKey: key }, attempt(more)),
      /** Makes a call that gets no response. */
      lose: async (what: 'request' | 'response') => {
        faults.push(async (book) => {
          if (what === 'response') await book();
          throw new Error('timeout');
        });
        await assert.rejects(run(), /timeout/);
      },
      pass: (time: string) =>
        database.pool.query(
          `update saga_remote_calls set in_doubt_until = in_doubt_until - $2::interval,
             first_called_at = first_called_at - $2::interval where key = $1`,
          [key, time],
        ),
      loseRow: () => database.pool.query('delete from saga_remote_calls where key = $1', [key]),
    };
  }

  for (const has of ['find', 'keys', 'nothing'] as const) {
    it(`books once, cancels by the party’s ID, and then blocks the key: ${has}`, async () => {
      const { vendor, run, compensate } = open(has);

      await Promise.allSettled([run(), run(), run()]);
      assert.deepEqual([await run(), vendor.bookings.length], [{ ref: 'B0' }, 1]);
      await compensate();
      await compensate();

      await assert.rejects(run(), { type: 'StepVoided' });
      assert.equal(vendor.live(), 0);
    });

    it(`leaves a tombstone without a call, and keeps a rejection: ${has}`, async () => {
      const [early, rejected] = [open(has), open(has)];

      await early.compensate();
      await assert.rejects(early.run(), { type: 'StepVoided' });
      for (const what of ['nobody', 'room']) {
        await assert.rejects(rejected.run(what), {
          type: 'SoldOut',
          details: [{ what: 'nobody' }],
        });
      }
      await rejected.compensate();

      assert.deepEqual([early.vendor.bookings, rejected.vendor.bookings], [[], []]);
    });
  }

  for (const has of ['find', 'keys'] as const) {
    it(`recovers a lost response, for a retry and for the compensation: ${has}`, async () => {
      const [retried, cancelled] = [open(has), open(has)];
      await Promise.all([retried.lose('response'), cancelled.lose('response')]);

      await Promise.all([retried.run(), cancelled.compensate()]);

      assert.deepEqual(
        [retried.vendor.live(), cancelled.vendor.live(), cancelled.vendor.bookings.length],
        [1, 0, 1],
      );
    });
  }

  it('waits no longer for a call that was made while the clock was ahead', async () => {
    const { lose, pass, compensate } = open('find');
    await lose('request');
    await pass('-1 hour');
    await assert.rejects(compensate(), /may still take effect/);

    await pass('3 minutes');

    await compensate();
  });

  it('does not repeat such a call after the party has forgotten its key', async () => {
    const { lose, pass, run } = open('keys');
    await lose('response');
    await pass('-1 hour');
    await lose('request');

    await pass('1 hour');

    await assert.rejects(run(), { type: 'StepUnknown', nonRetryable: true });
  });

  const tooMany = () => Promise.reject(nothingHappened('429', 1_000));

  for (const has of ['find', 'keys', 'nothing'] as const) {
    it(`with ${has}, calls again at once if nothing happened`, async () => {
      const { faults, run, vendor } = open(has);
      faults.push(tooMany);

      await assert.rejects(run(), { nonRetryable: false, nextRetryDelay: 1_000 });
      await run('room', { stepState: 'unknown' });

      assert.equal(vendor.live(), 1);
    });
  }

  it('keeps an earlier call in doubt if nothing happened in a later one', async () => {
    const { faults, run, lose, compensate, vendor } = open('keys');
    await lose('response');
    faults.push(tooMany);
    await assert.rejects(run(), /429/);

    await compensate();

    assert.equal(vendor.live(), 0);
  });

  /** The row is from a backup that was taken between a 429 and the call that booked. */
  async function restoredToNothingHappened(has: Parameters<typeof open>[0]) {
    const step = open(has);
    step.faults.push(tooMany);
    await assert.rejects(step.run(), /429/);
    await step.vendor.book(step.key, 'room');
    return step;
  }

  for (const has of ['find', 'keys'] as const) {
    it(`with ${has}, cancels a booking although a restored row says that nothing happened`, async () => {
      const { compensate, vendor } = await restoredToNothingHappened(has);

      await compensate({ stepState: 'done' });

      assert.equal(vendor.live(), 0);
    });
  }

  it('does not book again because a restored row says that nothing happened', async () => {
    const { run, vendor } = await restoredToNothingHappened('find');

    await run('room', { stepState: 'unknown' });

    assert.equal(vendor.live(), 1);
  });

  it('calls once more after a rejection for each retry by an operator, unless that rejection ends the saga', async () => {
    const { faults, run, vendor } = open('find');
    const after = (count: number, finalTypes: string[] = []) =>
      run('room', { retries: { count, finalTypes } });
    faults.push(soldOut, soldOut);

    for (const count of [1, 1, 2, 2]) await assert.rejects(after(count), { type: 'SoldOut' });
    await assert.rejects(after(3, ['SoldOut']), { type: 'SoldOut' });
    await after(3);

    assert.equal(vendor.live(), 1);
  });

  it('gives find the input and the tenant, also in a compensation', async () => {
    const seen: unknown[] = [];
    const step = remoteStep(database.pool, {
      run: ({ seller }: { seller: string }): Promise<string> => Promise.reject(new Error(seller)),
      compensate: (_booked, { tenant }) => Promise.resolve(seen.push(tenant)),
      find: (_key, { input, tenant }) => Promise.resolve(String(seen.push(input?.seller, tenant))),
    });
    const attempt = {
      signal: new AbortController().signal,
      retryDelayMs: () => 1,
      tenant: 'north',
    };
    const key = randomUUID();
    await assert.rejects(step.run({ key, seller: 'ada' }, attempt));

    await step.compensate({ key: 'comp', stepKey: key }, attempt);

    assert.deepEqual(seen, ['ada', 'north', 'north']);
  });

  it('calls a party without keys again only after a lost request has settled', async () => {
    const { vendor, run, lose, pass } = open('find');
    await lose('request');

    await assert.rejects(run(), SETTLING);
    await pass('61 s');
    await run();

    assert.equal(vendor.live(), 1);
  });

  it('does not believe an empty lookup while a call may still arrive', async () => {
    const { vendor, key, compensate, lose } = open('find');
    await lose('request');

    await assert.rejects(compensate(), SETTLING);
    await vendor.book(key);
    await compensate();

    assert.equal(vendor.live(), 0);
  });

  it('does not believe the rejection of a repeat while the first call may still arrive', async () => {
    const { vendor, faults, compensate, lose, pass } = open('keys');
    await lose('request');
    faults.push(soldOut, soldOut);

    await assert.rejects(compensate(), SETTLING);
    await pass('61 s');
    await compensate();

    assert.deepEqual([vendor.bookings, faults], [[], []]);
  });

  const FINAL = { retries: { count: 0, finalTypes: ['SoldOut'] } };

  for (const has of ['keys', 'both'] as const) {
    it(`holds back a rejection that no compensation follows, until an earlier call has settled: ${has}`, async () => {
      const [arrived, gone] = [open(has), open(has)];
      for (const { lose, faults, run } of [arrived, gone]) {
        await lose('request');
        faults.push(soldOut);
        await assert.rejects(run('room', FINAL), SETTLING);
      }

      await arrived.vendor.book(arrived.key);
      gone.faults.push(soldOut);
      await Promise.all([arrived.pass('61 s'), gone.pass('61 s')]);

      assert.equal((await arrived.run('room', FINAL)).ref, 'B0');
      await assert.rejects(gone.run('room', FINAL), { type: 'SoldOut' });
      assert.deepEqual([arrived.vendor.live(), gone.vendor.live()], [1, 0]);
    });
  }

  it('takes no other failure for the confirmation of such a rejection', async () => {
    const { vendor, key, lose, faults, run, pass } = open('keys');
    await lose('request');
    faults.push(soldOut, () => Promise.reject(ApplicationFailure.nonRetryable('bad credentials')));
    await assert.rejects(run('room', FINAL), SETTLING);
    await vendor.book(key);
    await pass('61 s');

    await assert.rejects(run('room', FINAL), { nonRetryable: true, message: 'bad credentials' });

    assert.deepEqual(await run('room', FINAL), { ref: 'B0' });
  });

  it('tells an operator of such a rejection, if the key has expired before its confirmation', async () => {
    const { lose, faults, run, pass } = open('keys');
    await lose('request');
    faults.push(soldOut);
    await assert.rejects(run('room', FINAL), SETTLING);

    await pass('1 hour');

    await assert.rejects(run('room', FINAL), {
      nonRetryable: true,
      message: /repeat was rejected.*SoldOut/,
    });
  });

  it('makes a pivot from an instance of a class', async () => {
    class Registry {
      readonly #ref = 'R1';
      run() {
        return Promise.resolve(this.#ref);
      }
    }
    const attempt = { signal: new AbortController().signal, retryDelayMs: () => 1 };

    assert.equal(
      await remotePivot(database.pool, new Registry())({ key: randomUUID() }, attempt),
      'R1',
    );
    assert.throws(
      () => remotePivot(database.pool, {} as never),
      /remotePivot needs the function `run`/,
    );
  });

  it('also holds it back for a call that has begun later', async () => {
    const { faults, run } = open('keys');
    const [first, second, begun] = [gate(), gate(), [gate(), gate()] as const];
    faults.push(
      () => (begun[0].open(), first.pass().then(soldOut)),
      (book) => (begun[1].open(), second.pass().then(book)),
    );
    const rejected = run('room', FINAL);
    await begun[0].pass();
    const booked = run('room', FINAL);
    await begun[1].pass();

    first.open();
    await assert.rejects(rejected, SETTLING);
    second.open();

    assert.deepEqual([await booked, await run('room', FINAL)], [{ ref: 'B0' }, { ref: 'B0' }]);
  });

  it('cancels a call that returns after its compensation has ended', async () => {
    const { vendor, faults, run, compensate, pass } = open('find');
    const [begun, response] = [gate(), gate()];
    faults.push((book) => {
      begun.open();
      return response.pass().then(book);
    });
    const running = assert.rejects(run(), { type: 'StepVoided' });
    await begun.pass();
    await pass('1 hour');
    await compensate();

    response.open();

    await running;
    assert.deepEqual([vendor.bookings.length, vendor.live()], [1, 0]);
  });

  it('warns of a call that books after its repeat', async () => {
    const { faults, run, pass } = open('find');
    const [begun, response] = [gate(), gate()];
    faults.push((book) => {
      begun.open();
      return response.pass().then(book);
    });
    const first = run();
    await begun.pass();
    await pass('1 hour');
    await run();
    const warned = once(process, 'warning');

    response.open();

    assert.deepEqual(await first, { ref: 'B0' });
    assert.match(((await warned) as Error[])[0]!.message, /taken effect twice.*B0.*B1/);
  });

  for (const [has, time] of [
    ['nothing', '0'],
    ['keys', '1 hour'],
  ] as const) {
    it(`leaves to an operator what it cannot decide: ${has}, after ${time}`, async () => {
      const { vendor, run, compensate, lose, pass } = open(has);
      await lose('response');
      await pass(time);

      await assert.rejects(run(), OPERATOR);
      await assert.rejects(compensate(), OPERATOR);

      assert.equal(vendor.bookings.length, 1);
    });
  }

  it('finds a booking whose row a restore has lost, or asks an operator', async () => {
    const [repaired, reset, blind] = [open('find'), open('find'), open('keys')];
    for (const one of [repaired, reset, blind]) await one.run().then(one.loseRow);

    await repaired.compensate({ stepState: 'unknown' });
    await reset.run('room', { stepState: 'unknown' });

    assert.deepEqual([repaired.vendor.live(), reset.vendor.live()], [0, 1]);
    await assert.rejects(blind.compensate({ stepState: 'done' }), OPERATOR);
  });

  it('names a mistake in its options and its input', async () => {
    const party = { run: () => Promise.resolve(1), compensate: () => Promise.resolve() };

    assert.throws(
      () => remoteStep(database.pool, { ...party, settleSeconds: -1 }),
      /`settleSeconds`, not -1/,
    );
    await assert.rejects(
      remoteStep(database.pool, party).compensate({ key: 'k' } as never, undefined as never),
      (error) => error instanceof ApplicationFailure && error.message.includes('needs `stepKey`'),
    );
  });
});
