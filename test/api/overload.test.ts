import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { IncomingMessage, ServerResponse } from 'node:http';
import { Socket } from 'node:net';
import { createWaiting } from '../../src/saga/fastify/waiting.js';
import type { KeyedRequest, OutcomeFeed, Records } from '../../src/saga/postgres/index.js';
import type { Notice } from '../../src/saga/postgres/outcome-feed.js';
import { openPool } from '../support/postgres.js';
import { startApi } from './stack.js';
import type { ApiAnswer, ApiStack } from './stack.js';

const CLIENTS = 100;
const CONNECTIONS = 5;

describe('more requests than connections to Postgres', () => {
  let api: ApiStack;

  before(async () => {
    api = await startApi({
      // All at once on one busy process: none is to be given up because its turn comes late.
      config: { stepDeadlineMs: 60_000 },
      pool: ({ url }) =>
        Promise.resolve(openPool(url, { max: CONNECTIONS, maxWaiting: CONNECTIONS })),
    });
    await api.startWorker();
  });
  after(() => api.stop());

  it('are answered, or told to come back, and nothing is stuck afterwards', async () => {
    const keys = Array.from({ length: CLIENTS }, () => randomUUID());

    const answers = await Promise.all(keys.map((key) => api.post({ key })));
    const refused = answers.filter(({ status }) => status === 503);

    assert.ok(refused.length > 0);
    for (const answer of answers) {
      if (answer.status === 503) assertOverloaded(answer);
      else assert.ok([201, 202].includes(answer.status), answer.body);
    }
    // Whoever was told to come back, and does, gets the one order of the key.
    const unfinished = keys.filter((_, index) => answers[index]?.status !== 201);
    const again: ApiAnswer[] = [];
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
  const response = (): ServerResponse => new ServerResponse(new IncomingMessage(new Socket()));

  /** Records that count the looks at them, each of which lasts until it is told to end. */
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

  it('are answered at once where too many wait already', async () => {
    const { state, wakes, waiting } = world(1);

    const first = waiting(intent, 'run', 60, response());
    assert.equal(await waiting(intent, 'run', 60, response()), undefined);
    for (const wake of wakes) wake({ workflowId: 'w' });
    state.end();

    assert.equal((await first)?.status, 201);
  });

  it('take the word of the run that they have started, and of no other', async () => {
    const { state, wakes, waiting } = world(2);
    const wordFrom = (runId: string): Notice => ({
      workflowId: 'w',
      said: { runId, answer: { status: 402, headers: {}, body: runId } },
    });

    const first = waiting(intent, 'run', 60, response());
    const second = waiting(intent, undefined, 60, response());
    for (const wake of wakes) wake(wordFrom('another run'));
    await new Promise((resolve) => setImmediate(resolve));
    assert.equal(state.looks, 2);
    for (const wake of wakes) wake(wordFrom('run'));

    assert.equal((await first)?.body, 'run');
    state.end();
    assert.equal((await second)?.status, 201);
  });

  it('find their answer also where nobody tells of it', async () => {
    const { state, waiting } = world(1);

    const waited = waiting(intent, 'run', 10, response());
    state.end();

    assert.equal((await waited)?.status, 201);
  });

  it('look at their rows in one turn, so that the reads share a statement', async () => {
    const { state, wakes, waiting } = world(1_000);

    const all = Array.from({ length: 500 }, () => waiting(intent, 'run', 60, response()));
    for (const wake of wakes) wake({ workflowId: 'w' });
    await new Promise((resolve) => setImmediate(resolve));
    assert.equal(state.looks, 500);
    state.end();

    const answers = await Promise.all(all);
    assert.ok(answers.every((answer) => answer?.status === 201));
  });
});

function assertOverloaded(answer: ApiAnswer): void {
  assert.equal(answer.json['type'], '/problems/overloaded');
  assert.match(answer.headers['retry-after'] ?? '', /^[1-9][0-9]*$/);
}
