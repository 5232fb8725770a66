import assert from 'node:assert/strict';
import { syncBuiltinESMExports } from 'node:module';
import timers from 'node:timers/promises';
import { createRetryingReader } from '../../../src/cli/audit/retrying-reader.ts';
import { startServer } from '../../support/local-server.ts';

describe('the reader of audit', () => {
  const { setTimeout } = timers;

  afterEach(() => {
    Reflect.deleteProperty(performance, 'now');
    Object.assign(timers, { setTimeout });
    syncBuiltinESMExports();
  });

  // Node prints a warning for a negative delay.
  it('sets no negative timer if its turn comes between two readings of the clock', async () => {
    const server = await startServer((_request, response) => void response.end('{}'));
    const service = { url: server.url, token: undefined };
    const { signal } = new AbortController();
    const delays: number[] = [];
    let nowMs = 0;
    performance.now = () => (nowMs += 10);
    Object.assign(timers, { setTimeout: (ms: number) => Promise.resolve(delays.push(ms)) });
    syncBuiltinESMExports();

    try {
      for (const spacingMs of [10_005, 10_015]) {
        const read = createRetryingReader('payment', service, () => undefined, signal);
        await read('/', spacingMs);
        await read('/', spacingMs);
      }
    } finally {
      server.close();
    }

    assert.equal(Math.min(...delays), 5);
  });
});
