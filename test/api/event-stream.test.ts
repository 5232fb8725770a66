import assert from 'node:assert/strict';
import { once } from 'node:events';
import { Writable } from 'node:stream';
import { mock } from 'node:test';
import { createEventStream } from '../../src/api/orders/event-stream.ts';
import { createEventStreams } from '../../src/api/orders/event-streams.ts';
import { until } from '../support/until.ts';

const eventOf = (n: number, isFinal = false) => ({ id: String(n), text: `id: ${n}\n\n`, isFinal });

describe('event stream', () => {
  it('buffers only the latest event for a slow reader, and ends after the final one', async () => {
    const { stream, reader } = readBy();
    stream.show(eventOf(0));
    await until(() => reader.chunks.length === 1);

    for (let n = 1; n < 1_000; n++) stream.show(eventOf(n));
    stream.show(eventOf(1_000, true));
    stream.show(eventOf(1_001));
    assert.ok(stream.readable.readableLength < 100);
    await reader.takeAll();

    assert.match(reader.chunks.join(''), /^retry: 1000\nid: 0\n/);
    // The event that was in flight when the reader paused, and the final one.
    const shown = reader.chunks.join('').match(/^id: .+$/gm) ?? [];
    assert.equal(shown.at(-1), 'id: 1000');
    assert.ok(shown.length <= 3, shown.join());
  });

  it('ends after five minutes, so that its reader must authenticate again', async () => {
    mock.timers.enable({ apis: ['setInterval'] });
    try {
      const stream = createEventStreams(new AbortController().signal).open('demo');
      stream!.readable.resume();

      mock.timers.tick(285_000);
      await new Promise(setImmediate);
      assert.ok(!stream!.readable.readableEnded);
      mock.timers.tick(15_000);
      await once(stream!.readable, 'close');

      assert.ok(stream!.readable.readableEnded);
    } finally {
      mock.timers.reset();
    }
  });

  it('is denied only to a client that already has 1,000', () => {
    const streams = createEventStreams(new AbortController().signal);
    const own = Array.from({ length: 1_000 }, () => streams.open('demo'));

    const [oneMore, another] = [streams.open('demo'), streams.open('other')];

    for (const stream of [...own, oneMore, another]) stream?.readable.destroy();
    assert.ok(own.every((stream) => stream !== undefined));
    assert.equal(oneMore, undefined);
    assert.ok(another);
  });

  it('sends a heartbeat only to a reader that is ready', async () => {
    const { stream, reader } = readBy();
    await until(() => reader.chunks.length === 1);

    for (let n = 0; n < 1_000; n++) stream.beat();
    for (let n = 0; n < 5; n++) {
      reader.take();
      await new Promise(setImmediate);
    }
    assert.equal(reader.chunks.join('').match(/^:$/gm)?.length ?? 0, 0);

    stream.beat();
    reader.take();
    await until(() => reader.chunks.join('').endsWith(':\n\n'));
    stream.readable.destroy();
  });

  it('ends without an event when it is told to', async () => {
    const { stream, reader } = readBy();

    stream.end();
    await reader.takeAll();

    assert.equal(reader.chunks.join(''), 'retry: 1000\n\n');
  });

  /** A stream whose reader takes one chunk each time the test asks it to. */
  function readBy() {
    const stream = createEventStream();
    const chunks: string[] = [];
    let taken: (() => void) | undefined;
    let ended = false;
    const writable = new Writable({
      highWaterMark: 1,
      write: (chunk: Buffer, _encoding, done) => {
        chunks.push(chunk.toString());
        taken = done;
      },
      final: (done) => {
        ended = true;
        done();
      },
    });
    stream.readable.pipe(writable);
    const take = (): void => {
      const done = taken;
      taken = undefined;
      done?.();
    };
    const takeAll = (): Promise<void> =>
      until(() => {
        take();
        return ended;
      });
    return { stream, reader: { chunks, take, takeAll } };
  }
});
