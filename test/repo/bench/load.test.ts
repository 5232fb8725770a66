import assert from 'node:assert/strict';
import { anOrder, drive } from '../../../bench/load.ts';
import type { LoadResult } from '../../../bench/load.ts';
import { startServer } from '../../support/local-server.ts';
import type { LocalServer } from '../../support/local-server.ts';

describe("the benchmark's clients:", () => {
  let server: LocalServer;
  let keys: unknown[];

  /** @param nextStatus gives no status to leave the request hanging. */
  async function placeOne(
    nextStatus: () => number | undefined,
    signal = new AbortController().signal,
  ): Promise<LoadResult> {
    keys = [];
    server = await startServer((request, response) => {
      if (request.method === 'POST') keys.push(request.headers['idempotency-key']);
      const status = request.method === 'POST' ? nextStatus() : 200;
      if (status !== undefined) response.writeHead(status).end('{}');
    });
    const url = server.url;
    return drive(
      { url, token: 't' },
      { inFlight: 1, seconds: 600, maxRequests: 1, next: anOrder, signal },
    );
  }

  afterEach(() => {
    server.close();
  });

  it('follow a 202 under the same key, and count the order once', async () => {
    const statuses = [202, 202, 201];
    const { responses, accepted } = await placeOne(() => statuses.shift());

    assert.deepEqual(
      responses.map(({ status }) => status),
      [201],
    );
    assert.equal(accepted, 1);
    assert.deepEqual(keys, [keys[0], keys[0], keys[0]]);
  });

  it('fail at an unexpected status', async () => {
    await assert.rejects(
      placeOne(() => 503),
      /returned 503 instead of 201/,
    );
  });

  it('abandon a hanging request when they are aborted', async () => {
    const stopping = new AbortController();
    const hang = (): undefined => {
      stopping.abort(new Error('too slow'));
    };

    await assert.rejects(placeOne(hang, stopping.signal), /too slow/);
  });
});
