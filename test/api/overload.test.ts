import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { createWaiting } from '../../src/saga/client/start/waiting.ts';
import type { OutcomeFeed } from '../../src/saga/postgres/index.ts';
import type { KeyedRequest, Records } from '../../src/saga/postgres/records.ts';
import type { Notice } from '../../src/saga/postgres/outcome-feed.ts';
import { openPool } from '../support/postgres.ts';
import { startApi } from './stack.ts';
import type { ApiResponse, ApiStack } from './stack.ts';

const CLIENTS = 100;
const CONNECTIONS = 5;

describe('more requests than connections to Postgres', () => {
  let api: ApiStack;

  before(async () => {
    api = await startApi({
      // All orders run at once in one busy process, and none may time out because it starts late.
      config: { stepDeadlineMs: 60_000 },
      pool: ({ url }) =>
        Promise.resolve(openPool(url, { max: CONNECTIONS, maxWaiting: CONNECTIONS })),
    });
    await api.startWorker();
  });
  after(() => api.stop());

  it('get a response or a 503, and nothing is stuck afterwards', async () => {
    const keys = Array.from({ length: CLIENTS }, () => randomUUID());

    const responses = await Promise.all(keys.map((key) => api.post({ key })));
    const rejected = responses.filter(({ status }) => status === 503);

    assert.ok(rejected.length > 0);
    for (const response of responses) {
      if (response.status === 503) assertOverloaded(response);
      else assert.ok([201, 202].includes(response.status), response.body);
    }
    // A client that retries after a 503 gets the key's one order.
    const unfinished = keys.filter((_, index) => responses[index]?.status !== 201);
    const again: ApiResponse[] = [];
    while (unfinished.length > 0) {
      const some = unfinished.splice(0, CONNECTIONS);
      const headers = { prefer: 'wait=60' };
      again.push(...(await Promise.all(some.map((key) => api.post({ key, headers })))));
    }
    assert.deepEqual(new Set(again.map(({ status }) => status)), new Set([201]));
    assert.deepEqual(await api.rows(), { claims: CLIENTS, orders: CLIENTS });
  });
});

describe('requests that wait for their orders', () => {
  const intent = { workflowId: 'w' } as KeyedRequest;

  /** A fake record store that counts reads. Each read lasts until the test ends it. */
  function world(maxWaits: number) {
    const state = { looks: 0, end: (): void => undefined };
    const held = new Promise<void>((resolve) => (state.end = resolve));
    const find = async () => {
      state.looks += 1;
      await held;
      return { kind: 'completed', response: { status: 201, headers: {}, body: '{}' } } as const;
    };
    const wakes: ((word: Notice) => void)[] = [];
    const feed: OutcomeFeed = {
      onSaved: (_, wake) => {
        wakes.push(wake);
        return () => undefined;
      },
      close: () => Promise.resolve(),
    };
    const untilStored = createWaiting(new AbortController().signal, maxWaits);
    const records = { find } as unknown as Records;
    return { state, wakes, waiting: untilStored.bind(null, { feed, records }) };
  }

  it('return at once if too many are already waiting', async () => {
    const { state, wakes, waiting } = world(1);

    const first = waiting(intent, 'run', 60, undefined);
    assert.equal(await waiting(intent, 'run', 60, undefined), undefined);
    for (const wake of wakes) wake({ workflowId: 'w' });
    state.end();

    assert.equal((await first)?.status, 201);
  });

  it('accept a notification only from the run that they started', async () => {
    const { state, wakes, waiting } = world(2);
    const noticeFrom = (runId: string): Notice => ({
      workflowId: 'w',
      said: { runId, answer: { status: 402, headers: {}, body: runId } },
    });

    const first = waiting(intent, 'run', 60, undefined);
    const second = waiting(intent, undefined, 60, undefined);
    for (const wake of wakes) wake(noticeFrom('another run'));
    await new Promise((resolve) => setImmediate(resolve));
    assert.equal(state.looks, 2);
    for (const wake of wakes) wake(noticeFrom('run'));

    assert.equal((await first)?.body, 'run');
    state.end();
    assert.equal((await second)?.status, 201);
  });

  it('find their response even without a notification', async () => {
    const { state, waiting } = world(1);

    const waited = waiting(intent, 'run', 10, undefined);
    state.end();

    assert.equal((await waited)?.status, 201);
  });

  it('read their rows in the same tick, so that the reads share a statement', async () => {
    const { state, wakes, waiting } = world(1_000);

    const all = Array.from({ length: 500 }, () => waiting(intent, 'run', 60, undefined));
    for (const wake of wakes) wake({ workflowId: 'w' });
    await new Promise((resolve) => setImmediate(resolve));
    assert.equal(state.looks, 500);
    state.end();

    const responses = await Promise.all(all);
    assert.ok(responses.every((response) => response?.status === 201));
  });
});

function assertOverloaded(response: ApiResponse): void {
  assert.equal(response.json['type'], '/problems/overloaded');
  assert.match(response.headers['retry-after'] ?? '', /^[1-9][0-9]*$/);
}
