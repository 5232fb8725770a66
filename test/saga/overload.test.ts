import assert from 'node:assert/strict';
import { createGate } from '../../src/saga/client/temporal/calls.ts';
import { Overloaded } from '../../src/saga/postgres/index.ts';

const LONG_WAIT_MS = 1_000_000;

/** A task that ends when `end` is called. */
function work() {
  const { promise: done, resolve: end }: PromiseWithResolvers<void> = Promise.withResolvers();
  return { act: () => done.then(() => 'done'), end };
}

describe('a gate', () => {
  it('limits running and waiting calls, and rejects the rest at once', async () => {
    const gate = createGate('work', { inFlight: 2, waiting: 1 });
    const works = [work(), work(), work(), work()];

    const runs = works.map(({ act }) => gate.run(LONG_WAIT_MS, act));
    await assert.rejects(runs[3]!, Overloaded);
    works[0]!.end();
    works[1]!.end();
    works[2]!.end();

    assert.deepEqual(await Promise.all(runs.slice(0, 3)), ['done', 'done', 'done']);
  });

  it('rejects a call whose wait times out, never runs it, and keeps working', async () => {
    const gate = createGate('work', { inFlight: 1, waiting: 5 });
    const first = work();
    let begun = 0;

    const running = gate.run(LONG_WAIT_MS, first.act);
    const late = gate.run(20, () => Promise.resolve((begun += 1)));
    await assert.rejects(late, Overloaded);
    first.end();

    assert.equal(await running, 'done');
    assert.equal(await gate.run(LONG_WAIT_MS, () => Promise.resolve('next')), 'next');
    assert.equal(begun, 0);
  });

  it('passes on what the work throws, and frees its slot', async () => {
    const gate = createGate('work', { inFlight: 1, waiting: 0 });

    await assert.rejects(
      gate.run(LONG_WAIT_MS, () => Promise.reject(new Error('no'))),
      /no/,
    );
    await new Promise((resolve) => setImmediate(resolve));
    assert.equal(await gate.run(LONG_WAIT_MS, () => Promise.resolve('next')), 'next');
  });
});
