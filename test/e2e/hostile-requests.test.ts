import assert from 'node:assert/strict';
import pLimit from 'p-limit';
import {
  rejectionOf,
  BODY_CASES,
  bytesOf,
  expand,
  KEY_CASES,
  newKey,
  REQUEST_CASES,
  requestOf,
} from '../support/corpus/corpus.ts';
import type { RequestCase } from '../support/corpus/corpus.ts';
import { query } from '../support/databases.ts';
import { exchange } from '../support/raw-http.ts';
import type { RawResponse } from '../support/raw-http.ts';
import { sharedStack } from '../support/stack.ts';
import type { RunningStack } from '../support/stack.ts';
import { until } from '../support/until.ts';

const ORDER = { userId: 'u1', amount: 1_000 };
const WAITING = { headers: { prefer: 'wait=60' } };
/** The tenant for rejected requests. It must own nothing at the end. */
const HOSTILE = 'hostile-token';

const CONNECTIONS_AT_ONCE = 40;
/** Concurrency for requests that place orders. Even a slow machine finishes this many in time. */
const ORDERS_AT_ONCE = 4;
const UUID = /^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/;

/** One case of the corpus: the bytes to send and all expected responses. */
interface Exchange {
  readonly what: string;
  readonly request: Buffer;
  readonly key: string;
  readonly answers: readonly string[];
  readonly options: Pick<RequestCase, 'end' | 'slow' | 'drip' | 'unfinished'>;
}

describe('guarantee: hostile requests', () => {
  let stack: RunningStack;
  let port: number;
  const keysSent = new Map<string, string>();

  before(async function () {
    this.timeout(120_000); // builds, downloads and starts on a fresh machine
    stack = await sharedStack();
    port = Number(stack.env['PORT']);
  });

  const exchangeOf = (
    what: string,
    answers: readonly string[],
    request: Omit<Parameters<typeof requestOf>[0], 'what' | 'answers'>,
    token = HOSTILE,
  ): Exchange => {
    const key = newKey();
    return { what, key, answers, options: request, request: requestOf(request, { key, token }) };
  };

  /** Sends the cases concurrently. @returns the differences from the corpus. */
  const sendAll = async (
    exchanges: readonly Exchange[],
    atOnce = CONNECTIONS_AT_ONCE,
  ): Promise<readonly string[]> => {
    const wrong: string[] = [];
    const queue = [...exchanges];
    const sendNext = async (): Promise<void> => {
      for (let next = queue.pop(); next !== undefined; next = queue.pop()) {
        keysSent.set(next.key, next.what);
        wrong.push(...(await mismatchesOf(next)));
      }
    };
    await Promise.all(Array.from({ length: atOnce }, sendNext));
    return wrong.sort();
  };

  const mismatchesOf = async (sent: Exchange): Promise<readonly string[]> => {
    const { end, drip, unfinished, slow } = sent.options;
    const { answers, stayedOpen, closed } = await exchange(port, sent.request, {
      answers: sent.answers.length,
      ...(end === undefined ? {} : { end }),
      ...(drip === undefined ? {} : { drip }),
      untilClosed: unfinished === true || slow === true,
    });
    // On a busy machine, a slow order gets 202 instead of 201.
    const got = answers.map(nameOf).map((name) => (name === '202' ? '201' : name));
    if (!closed) return [`${sent.what}: ${got.join(', ')}, and left open`];
    const wanted = stayedOpen ? [...sent.answers, '200'] : sent.answers;
    if (got.join() !== wanted.join())
      return [`${sent.what}: ${got.join(', ')}, not ${wanted.join(', ')}`];
    return answers.flatMap((response) =>
      response.body.includes(sent.key) ? [`${sent.what}: the key is in the response`] : [],
    );
  };

  /** Counts the orders whose idempotency record has exactly one of these keys. */
  const ordersOf = async (keys: readonly string[]): Promise<number> => {
    const rows = await query<{ resource_id: string }>(
      stack,
      'orders',
      `select distinct resource_id from claims join orders on order_id = resource_id
       where idempotency_key = any($1)`,
      [keys],
    );
    return rows.length;
  };

  it('get the documented responses in order, while valid orders succeed', async () => {
    const started = new Date();
    const keyCases = KEY_CASES.flatMap(({ what, values, refused, onTheWire }) =>
      refused === undefined
        ? []
        : [
            exchangeOf(`key: ${what}`, [onTheWire ?? rejectionOf(refused)], {
              headers: { 'idempotency-key': null },
              more: values.map((value) => `Idempotency-Key: ${value}`),
            }),
          ],
    );
    const bodyCases = BODY_CASES.flatMap((body) =>
      body.refused === undefined
        ? []
        : [exchangeOf(`body: ${body.what}`, [rejectionOf(body.refused)], { body: bytesOf(body) })],
    );
    const requestCases = REQUEST_CASES.filter(({ accepted }) => accepted !== true).map((request) =>
      exchangeOf(request.what, request.answers, request),
    );
    const slow = requestCases.filter(({ options }) => options.slow === true);
    const fast = requestCases.filter(({ options }) => options.slow !== true);
    const all = [...keyCases, ...bodyCases, ...fast];
    assert.ok(all.length > 500);

    let isOver = false;
    const goodOrders = async (): Promise<readonly number[]> => {
      const statuses: number[] = [];
      while (!isOver) statuses.push((await stack.post(ORDER, WAITING)).status);
      return statuses;
    };
    const [good, wrongFast, wrongSlow] = await Promise.all([
      goodOrders(),
      sendAll(all).finally(() => (isOver = true)),
      Promise.all(slow.map(mismatchesOf)),
    ]);

    assert.deepEqual([...wrongFast, ...wrongSlow.flat()], []);
    assert.deepEqual(new Set(good), new Set([201]));
    assert.equal((await stack.post(ORDER, WAITING)).status, 201);
    await assertNothingOf(stack, 'hostile', started, keysSent);
  });

  it('that are unusual but unambiguous place one order each', async () => {
    // Some of them have a proxy's headers, with which the demo token does not work.
    const token = 'proxied-token';
    const requests = REQUEST_CASES.filter(({ accepted }) => accepted === true);
    const exchanges = requests.map((request) =>
      exchangeOf(request.what, request.answers, request, token),
    );
    const keyCases = KEY_CASES.flatMap(({ what, values, refused, reads }) => {
      if (refused !== undefined || reads === undefined) return [];
      const request = {
        headers: { 'idempotency-key': null },
        more: values.map((value) => `Idempotency-Key: ${value}`),
      };
      const sent = exchangeOf(`key: ${what}`, ['201'], request, token);
      return [{ ...sent, reads: expand(reads, sent) }];
    });

    assert.deepEqual(await sendAll([...exchanges, ...keyCases], ORDERS_AT_ONCE), []);
    const keys = [...exchanges.map(({ key }) => key), ...keyCases.map(({ reads }) => reads)];
    assert.equal(await ordersOf(keys), keys.length);
  });

  it('with unusual but unambiguous bodies place one order each', async () => {
    const bodies = BODY_CASES.filter(({ refused }) => refused === undefined);
    const keys = bodies.map(newKey);

    const inTurn = pLimit(ORDERS_AT_ONCE);
    const statuses = await inTurn.map(bodies, async (body, index) => {
      const names = { key: keys[index] ?? '', token: 'demo-token' };
      const request = requestOf({ body: bytesOf(body) }, names);
      const { answers } = await exchange(port, request, { answers: 1 });
      return `${body.what}: ${answers[0]?.status ?? 'nothing'}`;
    });

    // Some bodies order items that are not in stock.
    assert.deepEqual(
      statuses.filter((status) => !/: (?:201|202|422)$/.test(status)),
      [],
    );
    assert.equal(await ordersOf(keys), bodies.length);
  });
});

/** Returns the status, plus the slug of a valid problem or the defect of an invalid one. */
function nameOf({ status, headers, body }: RawResponse): string {
  if (status < 400) return String(status);
  if (!UUID.test(headers['x-request-id'] ?? '')) return `${status} without X-Request-Id`;
  if (!/^application\/problem\+json(?:;|$)/.test(headers['content-type'] ?? ''))
    return `${status} of ${headers['content-type'] ?? 'no type'}`;
  const problem = JSON.parse(body) as Record<string, unknown>;
  const isWhole = problem['status'] === status && problem['requestId'] === headers['x-request-id'];
  if (!isWhole || !problem['title'] || !problem['detail']) return `${status} ${body}`;
  return `${status} ${String(problem['type']).replace('/problems/', '')}`;
}

/**
 * Checks that the tenant has no row or workflow, and that no ledger entry since `started` lacks an
 * order.
 */
async function assertNothingOf(
  stack: RunningStack,
  tenant: string,
  started: Date,
  keysSent: ReadonlyMap<string, string>,
): Promise<void> {
  const records = await query<{ idempotency_key: string }>(
    stack,
    'orders',
    'select idempotency_key from claims where tenant = $1',
    [tenant],
  );
  const kept = records.map(({ idempotency_key: key }) => keysSent.get(key) ?? key);
  assert.deepEqual(kept, [], 'idempotency records');
  const orders = await query(stack, 'orders', 'select from orders where tenant = $1', [tenant]);
  assert.equal(orders.length, 0, 'orders');

  // Visibility lags, so place one more order and wait until it is listed.
  const last = await stack.post(ORDER);
  const orderIds = new Set<string>();
  await until(async () => {
    const since = `StartTime >= '${started.toISOString()}' and WorkflowType = 'placeOrder'`;
    for await (const { memo } of stack.temporal.workflow.list({ query: since })) {
      assert.notEqual(memo?.['tenant'], tenant, 'workflows');
      orderIds.add(String(memo?.['resourceId']));
    }
    return orderIds.has(String(last.json['orderId']));
  });

  const known = new Set(
    (await query<{ order_id: string }>(stack, 'orders', 'select order_id from orders')).map(
      ({ order_id: id }) => id,
    ),
  );
  for (const [database, table] of [
    ['payment', 'charges'],
    ['payment', 'refunds'],
    ['inventory', 'reservations'],
    ['inventory', 'releases'],
  ] as const) {
    const lines = await query<{ order_id: string }>(
      stack,
      database,
      `select distinct order_id from ${table} where created_at >= $1`,
      [started],
    );
    const orphans = lines.filter(({ order_id: id }) => !known.has(id));
    assert.deepEqual(orphans, [], table);
  }
}
