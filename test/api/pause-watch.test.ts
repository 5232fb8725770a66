import assert from 'node:assert/strict';
import { createPauseWatch } from '../../src/api/orders/pause-watch.ts';

/** A watch whose clock and reads the test controls. */
function aWatch() {
  const reads: PromiseWithResolvers<boolean>[] = [];
  const clock = { nowMs: 0 };
  const watch = createPauseWatch(
    () => {
      const read = Promise.withResolvers<boolean>();
      reads.push(read);
      return read.promise;
    },
    () => clock.nowMs,
  );
  const refreshWith = (isPaused: boolean): Promise<void> => {
    const refreshing = watch.refresh();
    reads.at(-1)!.resolve(isPaused);
    return refreshing;
  };
  return { watch, reads, clock, refreshWith };
}

describe('the watch of the pause', () => {
  it('costs an order no read while it is polled', async () => {
    const { watch, reads, clock, refreshWith } = aWatch();

    for (const isPaused of [false, true, false]) {
      await refreshWith(isPaused);
      clock.nowMs += 1_000;
      assert.equal(await watch.isPaused(), isPaused);
    }

    assert.equal(reads.length, 3);
  });

  it('makes the first orders after a start wait for one read', async () => {
    const { watch, reads } = aWatch();

    const asked = Promise.all([watch.isPaused(), watch.isPaused()]);
    reads[0]!.resolve(true);

    assert.deepEqual([await asked, reads.length], [[true, true], 1]);
  });

  it('uses no result that is two seconds old, and does not wait for a poll that hangs', async () => {
    const { watch, reads, clock, refreshWith } = aWatch();
    await refreshWith(false);
    void watch.refresh();
    clock.nowMs += 2_000;

    const failing = watch.isPaused();
    reads[2]!.reject(new Error('down'));
    await assert.rejects(failing, /down/);
    const asked = watch.isPaused();
    reads[3]!.resolve(true);

    assert.equal(await asked, true);
  });

  it('ignores a slow read that began before the pause', async () => {
    const { watch, reads, refreshWith } = aWatch();
    const slow = watch.refresh();
    await refreshWith(true);

    reads[0]!.resolve(false);
    await slow;

    assert.equal(await watch.isPaused(), true);
  });
});
