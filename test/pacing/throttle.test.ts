import assert from 'node:assert/strict';
import { setMaxListeners } from 'node:events';
import { mock } from 'node:test';
import { createThrottle } from '../../src/pacing/throttle.js';
import type { Throttle, Turn } from '../../src/pacing/throttle.js';

describe('the pace of the calls to a service', () => {
  let nowMs: number;
  let throttle: Throttle;
  let ending: AbortController;
  beforeEach(() => {
    nowMs = 1;
    mock.method(performance, 'now', () => nowMs);
    throttle = createThrottle();
    ending = new AbortController();
  });
  afterEach(() => {
    ending.abort();
    mock.restoreAll();
  });

  const limit = (key: string, times = 1) => {
    for (let n = 0; n < times; n += 1) throttle.slowDown({ key }, (nowMs += 1));
  };
  const limitMany = (count: number) => {
    for (let n = 0; n < count; n += 1) limit(`order ${n}`);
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

  it('holds up no call before the first 429', async () => {
    assert.equal(await admitted(), 300);
  });

  it('falls with each 429, and rises with each success', async () => {
    limit('first');
    const first = await admitted();
    limitMany(12);
    const slowed = await admitted();
    for (let n = 0; n < 20; n += 1) throttle.speedUp({ key: 'any' });

    assert.ok(first < 30 && slowed < 6, `${first}, ${slowed}`);
    assert.ok((await admitted()) > slowed);
  });

  it('counts the calls that were in flight together once', async () => {
    const sentMs = nowMs;
    nowMs += 10;
    for (let n = 0; n < 100; n += 1) throttle.slowDown({ key: `order ${n}` }, sentMs);

    assert.ok((await admitted()) > 15);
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
    limit('first');

    const served = await orderOf({
      first: turn(),
      order: turn(),
      backlog: throttle.takePollTurn(ending.signal),
      refund: turn({ place: 'cannotQueue' }),
    });

    assert.deepEqual(served, ['first', 'refund', 'backlog', 'order']);
  });

  it('repeats the call with the fewest 429s first', async () => {
    limit('often', 5);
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
    throttle.speedUp({ key: 'refund', isCompensation: true });
    assert.equal(throttle.stalledMs('any'), 5_011);
    throttle.speedUp({ key: 'other' });
    assert.deepEqual(['any', 'unlucky', 'blocked'].map(throttle.stalledMs), [0, 0, 9]);
  });
});
