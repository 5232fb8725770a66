import assert from 'node:assert/strict';
import { PassThrough, Readable } from 'node:stream';
import { serveOnLoopback } from '../support/local-server.ts';
import { command, jsonOf } from './command.ts';
import type { Terminal } from './command.ts';

const ALL = ['cancel', '--all', 'payment'];

const FAILING = { name: 'payment', state: 'running', lastError: '/charges returned 503 down' };

const order = (orderId: string, step: object = {}, fields: object = {}): object => ({
  orderId,
  status: 'processing',
  cancelRequest: null,
  steps: [{ ...FAILING, ...step }],
  ...fields,
});

const SPARED = [
  order('in-flight', { lastError: undefined }),
  order('finished', { state: 'done' }),
  order('declined', { state: 'refused', lastError: '/charges returned 402 payment-declined' }),
  order('limited', { lastError: '/charges returned 429 provider-limited' }),
  order('paced', { lastError: '/charges was not called yet, because the service is at its limit' }),
  order('waiting', { waitingSince: '2026-01-01T00:00:00.000Z' }),
  order('other-step', { name: 'inventory' }),
  order('cancelling', {}, { cancelRequest: { at: '2026-01-01T00:00:00.000Z' } }),
];

describe('cancel --all', () => {
  let api: Awaited<ReturnType<typeof serveOnLoopback>>;
  let pages: object[][];
  /** The order and the body of each cancel that the API has accepted. */
  let accepted: string[];
  /** The responses that each order gets before its 202. */
  let rejections: Record<string, (readonly [status: number, slug: string])[]>;

  before(async () => {
    api = await serveOnLoopback((request, body, response) => {
      const { pathname, searchParams } = new URL(`http://api${request.url ?? ''}`);
      const [, , orderId = ''] = pathname.split('/');
      const send = (status: number, json: object): void =>
        void response
          .writeHead(status, { 'content-type': 'application/json', 'retry-after': '0.01' })
          .end(JSON.stringify(json));
      const page = Number(searchParams.get('cursor') ?? 0);
      const nextCursor = page + 1 < pages.length ? String(page + 1) : null;
      const [status, slug] = rejections[orderId]?.shift() ?? [];
      if (orderId === '') send(200, { orders: pages[page], nextCursor });
      else if (status !== undefined) send(status, { type: `/problems/${slug!}` });
      else {
        accepted.push(`${orderId} ${body}`.trim());
        send(202, { orderId, status: 'processing' });
      }
    });
  });
  beforeEach(() => {
    pages = [[order('c'), ...SPARED], [order('b', { lastError: 'no response' })], [order('a')]];
    accepted = [];
    rejections = {};
  });
  after(() => api.close());

  const run = (args: readonly string[], terminal?: Terminal) =>
    command({ ORDER_SAGA_URL: api.url, ORDER_SAGA_OPERATOR_TOKEN: 't' }, args, terminal);
  const typing = (text: string): Terminal => ({
    hasColors: false,
    keyboard: () => Readable.from([text]),
  });

  it('cancels only the failing orders, on every page, and records --who', async () => {
    const ran = await run([...ALL, '--yes', '--who', 'ada']);

    assert.equal(ran.exitCode, 0);
    assert.deepEqual(
      accepted.sort(),
      ['a', 'b', 'c'].map((id) => `${id} {"who":"ada"}`),
    );
    assert.match(ran.err, /payment is failing: 3\.\nLast error: \/charges returned 503 down\n/);
    assert.match(ran.err, /^3 cancelled, 0 confirmed first, 0 rejected\.$/m);
  });

  it('needs --yes without a terminal', async () => {
    const ran = await run(ALL);

    assert.deepEqual([ran.exitCode, accepted], [2, []]);
    assert.match(ran.err, /is failing: 3\.[^]*Add --yes/);
  });

  for (const [typed, count] of [
    ['y\n', 3],
    ['YES\n', 3],
    ['\n', 0],
    ['no\n', 0],
    ['', 0],
  ] as const) {
    it(`asks first, and cancels ${count} orders after ${JSON.stringify(typed)}`, async () => {
      const ran = await run(ALL, typing(typed));

      assert.deepEqual([ran.exitCode, accepted.length], [0, count]);
      assert.match(ran.err, /is failing: 3\.[^]*Cancel them\? \[y\/N\]/);
    });
  }

  it('cancels nothing after ctrl-c at the question', async () => {
    const ctrlC = new AbortController();
    const keyboard = (): PassThrough => {
      setImmediate(() => ctrlC.abort());
      return new PassThrough();
    };

    const ran = await run(ALL, { hasColors: false, keyboard, interrupted: ctrlC.signal });

    assert.deepEqual([ran.exitCode, accepted], [130, []]);
  });

  it('spares an order that begins to fail during the question', async () => {
    const keyboard = (): Readable => {
      pages[0]!.unshift(order('late'));
      return Readable.from(['y\n']);
    };

    await run(ALL, { hasColors: false, keyboard });

    assert.deepEqual(accepted.sort(), ['a', 'b', 'c']);
  });

  it('reports an order that was confirmed first, and one that is rejected', async () => {
    const rejectTwo = (): void =>
      void (rejections = { a: [[409, 'order-not-cancellable']], b: [[404, 'not-found']] });

    rejectTwo();
    const text = await run([...ALL, '--yes']);
    rejectTwo();
    const json = await run([...ALL, '--yes', '--json']);

    assert.equal(text.exitCode, 3);
    assert.match(text.out, /^a was confirmed first/m);
    assert.deepEqual(jsonOf(json), {
      cancelled: ['c'],
      confirmed: ['a'],
      failed: [{ orderId: 'b', error: { type: '/problems/not-found' } }],
    });
  });

  it('waits when it reaches the rate limit', async () => {
    rejections = { b: [[429, 'rate-limited']] };

    const ran = await run([...ALL, '--yes']);

    assert.deepEqual([ran.exitCode, accepted.sort()], [0, ['a', 'b', 'c']]);
    assert.match(ran.err, /Resuming in 0\.01 s/);
  });

  it('stops if the token may not cancel', async () => {
    const ids = Array.from({ length: 200 }, (_, index) => `o${index}`);
    pages = [ids.map((id) => order(id))];
    rejections = Object.fromEntries(ids.map((id) => [id, [[403, 'forbidden']]]));

    const ran = await run([...ALL, '--yes']);

    assert.equal(ran.exitCode, 3);
    assert.equal(rejections['o0']!.length, 1);
  });

  it('asks nothing if no call of the step is failing, and names the steps that are', async () => {
    const ran = await run(['cancel', '--all', 'check#fraud']);

    assert.deepEqual([ran.exitCode, accepted], [0, []]);
    assert.match(ran.err, /failing: 0\.\nOther steps that are failing: payment, inventory\./);
  });

  for (const args of [
    [],
    ['ORD-1', '--all', 'payment'],
    ['--all', 'paymnet'],
    ['--all', 'check'],
  ]) {
    it(`rejects "cancel ${args.join(' ')}"`, async () => {
      const ran = await run(['cancel', ...args, '--yes']);

      assert.deepEqual([ran.exitCode, accepted], [2, []]);
    });
  }
});
