import assert from 'node:assert/strict';
import { SteadyWindow } from '../../../bench/steady-window.ts';

describe("the benchmark's steady window:", () => {
  it('leaves out the ramp-up and the drain', () => {
    const window = new SteadyWindow(2, 1);
    window.record(0, 100, 100);
    window.record(0, 100, 200);
    window.record(1, 900, 900);
    window.record(0, 500, 1_400);
    window.record(1, 500, 1_900);
    window.record(0, 10, 2_000);

    assert.equal(window.samples, 2);
    assert.deepEqual(window.speed(), { p50Ms: 500, p99Ms: 500, perSecond: 4 });
  });

  it('stays open for its time, and until every client has had a response in it', () => {
    const window = new SteadyWindow(2, 1);
    window.record(0, 100, 100);
    window.record(1, 100, 100);
    window.record(0, 5_000, 5_100);
    assert.equal(window.isClosed, false);
    window.record(1, 6_000, 6_100);
    assert.equal(window.isClosed, true);

    const brief = new SteadyWindow(1, 1);
    brief.record(0, 100, 100);
    brief.record(0, 100, 200);
    assert.equal(brief.isClosed, false);
  });

  it('gives the same rate for responses in waves, whatever its length', () => {
    const rates = [1, 2, 5].map((seconds) => {
      const window = new SteadyWindow(100, seconds);
      for (let nowMs = 2_000; !window.isClosed; nowMs += 2_000) {
        for (let client = 0; client < 100; client += 1) window.record(client, 2_000, nowMs);
      }
      return window.speed().perSecond;
    });

    assert.deepEqual(rates, [50, 50, 50]);
  });
});
