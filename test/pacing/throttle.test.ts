import assert from 'node:assert/strict';
import { setMaxListeners } from 'node:events';
import { mock } from 'node:test';
import { createThrottle } from '../../src/pacing/throttle.ts';
import type { Throttle, Turn } from '../../src/pacing/throttle.ts';

describe('the throttle of a service', () => {
  let nowMs: number;
  let throttle: Throttle;
  let ending: AbortController;
  beforeEach(() => {
    nowMs = 1;
    mock.method(performance, 'now', () => nowMs);
    throttle = createThrottle({ pacesFirstCall: true });
    ending = new AbortController();
  });
  afterEach(() => {
    ending.abort();
    mock.restoreAll();
  });

  const limit = (key: string, times = 1) => {
    for (let n = 0; n < times; n += 1) {
      nowMs += 1;
      throttle.record({ key }, 'limited');
    }
  };
  const limitMany = (count: number) => {
    for (let n = 0; n < count; n += 1) limit(`order ${n}`);
  };
  const serve = (count: number) => {
    for (let n = 0; n < count; n += 1) throttle.record({ key: `order ${n}` }, 'served');
  };
  const turn = (change: Partial<Turn> = {}) =>
    throttle.takeTurn({
      key: 'new',
      place: 'canQueue',
      signal: ending.signal,
      patienceMs: 60_000,
      ...change,
    });

  /** How many of many calls the worker lets wait for a second or less. That is about its rate. */
  async function admitted(): Promise<number> {
    const leaving = new AbortController();
    setMaxListeners(0, leaving.signal);
    const turns = Array.from({ length: 300 }, () =>
      turn({ signal: leaving.signal, patienceMs: 1_000 }).catch(() => true),
    );
    leaving.abort();
    return (await Promise.all(turns)).filter(Boolean).length;
  }

  async function orderOf(turns: Record<string, Promise<unknown>>): Promise<string[]> {
    const served: string[] = [];
    await Promise.all(
      Object.entries(turns).map(([name, one]) => one.then(() => served.push(name))),
    );
    return served;
  }

  it('holds up no call for a few 429s', async () => {
    limitMany(15);

    assert.equal(await admitted(), 300);
  });

  it('stays above what is served, however many calls get 429', async () => {
    limitMany(500);
    assert.equal(await admitted(), 1);

    // Ten a second, over the 2.5 seconds that count.
    serve(25);
    assert.equal(await admitted(), 16);
  });

  it('ends 20 seconds after the last new call’s 429, although some calls stay limited', async () => {
    for (let round = 0; round < 3; round += 1) limitMany(100);
    nowMs += 19_000;
    limitMany(100);
    assert.ok((await admitted()) < 3);
    nowMs += 1_000;
    assert.equal(await admitted(), 300);
  });

  it('serves a refund before the backlog, and the backlog before a new order', async () => {
    limitMany(100);
    serve(100);

    const served = await orderOf({
      first: turn(),
      order: turn(),
      backlog: throttle.takePollTurn(ending.signal),
      refund: turn({ place: 'cannotQueue' }),
    });

    assert.deepEqual(served, ['first', 'refund', 'backlog', 'order']);
  });

  it('repeats the call with the fewest 429s first', async () => {
    for (let round = 0; round < 4; round += 1) limitMany(100);
    serve(100);
    limit('often', 20);
    limit('seldom', 3);

    const served = await orderOf({
      first: turn({ key: 'often' }),
      often: turn({ key: 'often', place: 'cannotQueue' }),
      seldom: turn({ key: 'seldom' }),
    });

    assert.deepEqual(served, ['first', 'seldom', 'often']);
  });

  it('lets a call leave the line when its patience or its attempt ends', async () => {
    limitMany(100);
    await turn();

    assert.equal(await turn({ patienceMs: 1 }), false);
    const waiting = turn();
    ending.abort();
    await assert.rejects(waiting, { name: 'AbortError' });
  });

  it('knows for how long the service has returned only 429, to all calls or to one', () => {
    limit('unlucky', 2);
    nowMs += 5_000;
    assert.equal(throttle.stalledMs('any'), 0);
    limit('blocked', 10);
    throttle.record({ key: 'refund', isCompensation: true }, 'served');
    assert.equal(throttle.stalledMs('any'), 5_011);
    throttle.record({ key: 'other' }, 'served');
    assert.deepEqual(['any', 'unlucky', 'blocked'].map(throttle.stalledMs), [0, 0, 9]);
  });

  it('does not count a call as stalled while others are served after repeated 429s, up to 30 of its own', () => {
    limit('waiting', 10);
    limit('unlucky', 2);
    nowMs += 60_000;
    throttle.record({ key: 'unlucky' }, 'served');
    nowMs += 1_000;

    assert.equal(throttle.stalledMs('waiting'), 1_000);
    limit('waiting', 21);
    assert.ok(throttle.stalledMs('waiting') > 60_000);
  });
});
