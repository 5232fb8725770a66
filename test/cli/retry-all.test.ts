import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { command, jsonOf } from './command.js';
import type { Terminal } from './command.js';

const RETRY = ['ops', 'retry', '--all', 'payment', '--who', 'ada', '--why', 'mended'];

/** Of three pages. The undo of `b` is another step's; who is told `gone` has settled it since. */
const PAGES = [['a', 'b', 'refused'], ['gone'], ['c']];

describe('ops retry --all', () => {
  let api: Server;
  let url: string;
  /** What the API was asked for, in turn. */
  let asked: string[];
  /** Answers to the next calls, in place of the API's own. */
  let first: (readonly [status: number, slug: string])[];

  before(async () => {
    api = createServer((request, response) => {
      const { pathname, searchParams } = new URL(`http://api${request.url ?? ''}`);
      const [, , orderId = ''] = pathname.split('/');
      const [status, body] = answerTo(orderId, searchParams);
      asked.push(orderId === '' ? `?${searchParams.toString()}` : `${orderId} ${status}`);
      response.writeHead(status, { 'content-type': 'application/json', 'retry-after': '0.01' });
      response.end(JSON.stringify(body));
    });
    await once(api.listen(0, '127.0.0.1'), 'listening');
    url = `http://127.0.0.1:${(api.address() as AddressInfo).port}`;
  });
  beforeEach(() => {
    asked = [];
    first = [];
  });
  after(() => {
    api.close();
    api.closeAllConnections();
  });

  const run = (args: readonly string[] = [], terminal?: Terminal) =>
    command({ ORDER_SAGA_URL: url, ORDER_SAGA_OPERATOR_TOKEN: 't' }, [...RETRY, ...args], terminal);

  it('goes through the list to its end, and ends with 3 where one was refused', async () => {
    const ran = await run(['--user', 'u1']);

    const list = '?status=needs_attention&limit=100&userId=u1';
    assert.deepEqual(asked, [
      '?limit=1',
      list,
      'a 202',
      'refused 404',
      `${list}&cursor=1`,
      'gone 409',
      `${list}&cursor=2`,
      'c 202',
    ]);
    assert.equal(ran.exitCode, 3);
    assert.deepEqual(ran.out.match(/^\w+(?=: the payment compensation is retried)/gm), ['a', 'c']);
    assert.match(ran.err, /^refused: There is no such order .*\n2 retried, 1 rejected\.$/m);
  });

  it('says in JSON which were tried again and which were not', async () => {
    const ran = await run(['--json']);

    const error = { type: '/problems/not-found' };
    assert.deepEqual(jsonOf(ran), { retried: ['a', 'c'], failed: [{ orderId: 'refused', error }] });
  });

  it('waits where the API takes no more calls for now', async () => {
    await run();
    const whole = asked;
    asked = [];
    first = [
      [403, 'forbidden'],
      [429, 'rate-limited'],
      [200, ''],
      [429, 'rate-limited'],
    ];

    const ran = await run();

    assert.deepEqual(asked, [...whole.slice(0, 2), whole[1], 'a 429', ...whole.slice(2)]);
    assert.match(ran.err, /Resuming in 0\.01 s/);
  });

  it('ends at ctrl-c, and says how far it has come', async () => {
    const ctrlC = new AbortController();

    const ran = await run([], { interrupted: ctrlC.signal, onOut: () => ctrlC.abort() });

    assert.equal(ran.exitCode, 130);
    assert.match(ran.err, /^1 retried, 0 rejected\.\nEnded by ctrl-c\.$/m);
    assert.ok(!asked.includes('c 202'));
  });

  function answerTo(orderId: string, query: URLSearchParams): readonly [number, object] {
    const [status, slug] = first.shift() ?? [0, ''];
    if (status >= 400) return [status, { type: `/problems/${slug}` }];
    if (orderId === 'refused') return [404, { type: '/problems/not-found' }];
    if (orderId === 'gone') return [409, { type: '/problems/undo-not-stuck' }];
    if (orderId !== '') return [202, {}];
    if (!query.has('status')) return [403, { type: '/problems/forbidden' }];
    const page = Number(query.get('cursor') ?? 0);
    const orders = PAGES[page]?.map((id) => ({
      orderId: id,
      steps: [
        { name: 'payment', compensationState: id === 'b' ? 'done' : 'stuck' },
        { name: 'inventory', compensationState: id === 'b' ? 'stuck' : 'none' },
      ],
    }));
    return [200, { orders, nextCursor: page + 1 < PAGES.length ? String(page + 1) : null }];
  }
});
