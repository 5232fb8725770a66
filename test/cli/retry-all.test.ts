import assert from 'node:assert/strict';
import { startServer } from '../support/local-server.ts';
import type { LocalServer } from '../support/local-server.ts';
import { command, jsonOf } from './command.ts';
import type { Terminal } from './command.ts';

const RETRY = ['ops', 'retry', '--all', 'payment', '--who', 'ada', '--why', 'fixed'];

/** Three pages. In `b` another step is stuck, and `gone` is settled after it was listed. */
const PAGES = [['a', 'b', 'refused'], ['gone'], ['c']];

describe('ops retry --all', () => {
  let api: LocalServer;
  let url: string;
  /** The requests that the API received, in order. */
  let asked: string[];
  /** Responses that replace the normal ones for the next calls. */
  let first: (readonly [status: number, slug: string])[];

  before(async () => {
    api = await startServer((request, response) => {
      const { pathname, searchParams } = new URL(`http://api${request.url ?? ''}`);
      const [, , orderId = ''] = pathname.split('/');
      const [status, body] = respondTo(orderId, searchParams);
      asked.push(orderId === '' ? `?${searchParams.toString()}` : `${orderId} ${status}`);
      response.writeHead(status, { 'content-type': 'application/json', 'retry-after': '0.01' });
      response.end(JSON.stringify(body));
    });
    url = api.url;
  });
  beforeEach(() => {
    asked = [];
    first = [];
  });
  after(() => {
    api.close();
  });

  const run = (args: readonly string[] = [], terminal?: Terminal) =>
    command({ ORDER_SAGA_URL: url, ORDER_SAGA_OPERATOR_TOKEN: 't' }, [...RETRY, ...args], terminal);

  it('reads every page, and exits with 3 if a retry was rejected', async () => {
    const ran = await run(['--user', 'u1']);

    const list = '?status=needs_attention&userId=u1&limit=100';
    assert.deepEqual(asked, [
      '?limit=1&tenant=*',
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

  it('lists the retried and the failed orders in JSON', async () => {
    const ran = await run(['--json']);

    const error = { type: '/problems/not-found' };
    assert.deepEqual(jsonOf(ran), { retried: ['a', 'c'], failed: [{ orderId: 'refused', error }] });
  });

  it('waits when it reaches the rate limit', async () => {
    await run();
    const whole = asked;
    asked = [];
    first = [
      [200, ''],
      [429, 'rate-limited'],
      [200, ''],
      [429, 'rate-limited'],
    ];

    const ran = await run();

    assert.deepEqual(asked, [...whole.slice(0, 2), whole[1], 'a 429', ...whole.slice(2)]);
    assert.match(ran.err, /Resuming in 0\.01 s/);
  });

  it('stops at ctrl-c, and reports its progress', async () => {
    const ctrlC = new AbortController();

    const ran = await run([], { interrupted: ctrlC.signal, onOut: () => ctrlC.abort() });

    assert.equal(ran.exitCode, 130);
    assert.match(ran.err, /^1 retried, 0 rejected\.\nEnded by ctrl-c\.$/m);
    assert.ok(!asked.includes('c 202'));
  });

  function respondTo(orderId: string, query: URLSearchParams): readonly [number, object] {
    const [status, slug] = first.shift() ?? [0, ''];
    if (status >= 400) return [status, { type: `/problems/${slug}` }];
    if (orderId === 'refused') return [404, { type: '/problems/not-found' }];
    if (orderId === 'gone') return [409, { type: '/problems/undo-not-stuck' }];
    if (orderId !== '') return [202, {}];
    if (!query.has('status')) return [200, { orders: [], nextCursor: null }];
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
