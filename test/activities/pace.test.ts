import assert from 'node:assert/strict';
import { setMaxListeners } from 'node:events';
import { mock } from 'node:test';
import { createPace } from '../../src/activities/pace.js';
import type { Lane, Pace } from '../../src/activities/pace.js';

describe('the pace of the calls to a service', () => {
  let nowMs: number;
  let pace: Pace;
  let ending: AbortController;
  beforeEach(() => {
    nowMs = 1;
    mock.method(performance, 'now', () => nowMs);
    pace = createPace();
    ending = new AbortController();
  });
  afterEach(() => {
    ending.abort();
    mock.restoreAll();
  });

  const limit = (key: string) => pace.slowDown(key, (nowMs += 1));
  const limitMany = (count: number) => {
    for (let n = 0; n < count; n += 1) limit(`order ${n}`);
  };

  /** How many of many calls the worker lets wait for a second or less. That is about its rate. */
  async function admitted(): Promise<number> {
    const leaving = new AbortController();
    setMaxListeners(0, leaving.signal);
    const turns = Array.from({ length: 300 }, () =>
      pace.takeTurn('new', leaving.signal, 1_000).catch(() => true),
    );
    leaving.abort();
    return (await Promise.all(turns)).filter(Boolean).length;
  }

  it('holds up no call before the first 429', async () => {
    assert.equal(await admitted(), 300);
  });

  it('falls with each 429, and rises with each success', async () => {
    limit('first');
    const first = await admitted();
    limitMany(12);
    const slowed = await admitted();
    for (let n = 0; n < 20; n += 1) pace.speedUp('any');

    assert.ok(first < 30 && slowed < 6, `${first}, ${slowed}`);
    assert.ok((await admitted()) > slowed);
  });

  it('counts the calls that were in flight together once', async () => {
    const sentMs = nowMs;
    nowMs += 10;
    for (let n = 0; n < 100; n += 1) pace.slowDown(`order ${n}`, sentMs);

    assert.ok((await admitted()) > 15);
  });

  it('is not dragged down by one call that is always limited', async () => {
    for (let n = 0; n < 100; n += 1) limit('one customer');

    assert.ok((await admitted()) > 10);
  });

  it('ends 20 seconds after the last 429, however slow it was', async () => {
    limitMany(100);
    nowMs += 19_000;
    assert.ok((await admitted()) < 3);
    nowMs += 1_000;
    assert.equal(await admitted(), 300);
  });

  it('serves a refund before the backlog, and the backlog before a new order', async () => {
    limit('first');
    const served: Lane[] = [];
    const lanes = ['new', 'new', 'queued', 'cannot-queue'] as const;

    await Promise.all(
      lanes.map((lane) => pace.takeTurn(lane, ending.signal).then(() => served.push(lane))),
    );

    assert.deepEqual(served, ['new', 'cannot-queue', 'queued', 'new']);
  });

  it('lets a call leave the line when its patience or its attempt ends', async () => {
    limitMany(100);
    await pace.takeTurn('new', ending.signal);

    assert.equal(await pace.takeTurn('new', ending.signal, 1), false);
    const turn = pace.takeTurn('new', ending.signal);
    ending.abort();
    await assert.rejects(turn, { name: 'AbortError' });
  });

  it('knows for how long the service has served nothing', () => {
    limit('first');
    nowMs += 5_000;
    limit('second');
    assert.equal(pace.stalledMs(), 5_001);
    pace.speedUp('second');
    assert.equal(pace.stalledMs(), 0);
  });
});
