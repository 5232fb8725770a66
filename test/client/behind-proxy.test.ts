import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { text } from 'node:stream/consumers';
import pLimit from 'p-limit';
import { OrderSaga } from '../../src/client/index.ts';
import type { PlaceParams } from '../../src/client/index.ts';
import { startServer } from '../support/local-server.ts';
import type { LocalServer } from '../support/local-server.ts';
import { SEED } from '../support/seed.ts';
import { startStack, stopStack } from '../support/stack.ts';
import type { RunningStack } from '../support/stack.ts';
import { page } from './stub-api.ts';

const FAULTS = ['502 before', 'drop', '502 after', 'truncate', 'sign-in page'] as const;
/** Of 12 requests, 5 get a fault. */
const DIE = 12;

const KINDS = {
  paid: { fields: {}, status: 'confirmed', payment: ['charge'], inventory: ['reserve'] },
  'payment-declined': {
    fields: { paymentMethod: 'pm_declined' },
    status: 'cancelled',
    payment: [],
    inventory: [],
  },
  'out-of-stock': {
    fields: { items: [{ sku: 'SOLD-OUT', quantity: 1 }] },
    status: 'cancelled',
    payment: ['charge', 'refund'],
    inventory: [],
  },
} as const;

const ORDERS = Array.from({ length: 500 }, (_, index) => {
  const kind = (['payment-declined', 'out-of-stock'] as const)[index % 10] ?? 'paid';
  const body: PlaceParams = { userId: 'proxied', amount: 1_000 + index, ...KINDS[kind].fields };
  return { kind, body, idempotencyKey: `order-${index}` } as const;
});

/** The proxy may cut a body, so its length is counted again. */
const withoutLength = (headers: [string, string][]) =>
  Object.fromEntries(headers.filter(([name]) => name !== 'content-length'));

describe('guarantee: the client, behind a proxy that loses responses and sends its own pages,', function () {
  this.timeout(600_000);
  this.bail(true);
  const limit = pLimit(50);
  const attempts = new Map<string, number>();
  const faultsSeen = new Set<string>();
  const orderIds = new Map<string, string>();
  let stack: RunningStack;
  let proxy: LocalServer;
  let shop: OrderSaga;

  before(async () => {
    stack = await startStack({ SPLIT_ROLES: 'off', RATE_LIMIT_PER_MINUTE: '100000' });
    proxy = await startServer((request, response) => {
      forward(request, response).catch(() => response.destroy());
    });
    shop = new OrderSaga({ url: proxy.url, token: 'demo-token', timeoutMs: 300_000 });
  });
  after(async () => {
    proxy.close();
    await stopStack();
  });

  it('places 500 orders once each, and reports their outcomes', async () => {
    await limit.map(ORDERS, async ({ kind, body, idempotencyKey }) => {
      const placed = await shop.orders.place(body, { idempotencyKey });
      const { orderId, status, reason } =
        placed.status === 'processing' ? await shop.orders.wait(placed.orderId) : placed;
      orderIds.set(idempotencyKey, orderId);

      const { payment, inventory, status: expected } = KINDS[kind];
      assert.deepEqual([status, reason ?? 'paid'], [expected, kind]);
      assert.deepEqual(
        await moneyOf(orderId),
        payment.map((name) => [name, body.amount]),
      );
      assert.deepEqual(await stack.inventory.kinds(orderId), inventory);
    });

    const listed: string[] = [];
    for await (const { orderId } of shop.orders.list()) listed.push(orderId);
    assert.equal(new Set(listed).size, 500);
    assert.deepEqual(listed.sort(), [...orderIds.values()].sort());
    assert.deepEqual([...faultsSeen].sort(), [...FAULTS].sort());
  });

  it('makes 100 refunds once each, and reports their outcomes', async () => {
    const paid = ORDERS.filter(({ kind }) => kind === 'paid').slice(0, 100);
    faultsSeen.clear();

    await limit.map(paid, async ({ body, idempotencyKey }, index) => {
      const orderId = orderIds.get(idempotencyKey)!;
      const amount = index % 4 === 0 ? 'all' : 300;
      const options = { idempotencyKey: `refund-${index}` };
      const made = await shop.orders.refund(orderId, { amount }, options);
      const ended =
        made.status === 'pending' ? await shop.refunds.wait(orderId, made.refundId) : made;

      const expected = amount === 'all' ? body.amount : amount;
      assert.deepEqual([ended.status, ended.amount], ['succeeded', expected]);
      assert.deepEqual(await moneyOf(orderId), [
        ['charge', body.amount],
        ['refund', expected],
      ]);
    });

    assert.deepEqual([...faultsSeen].sort(), [...FAULTS].sort());
  });

  it('throws for a reused key, and does not report the key’s order', () =>
    limit.map(ORDERS.slice(0, 20), ({ body, idempotencyKey }) =>
      assert.rejects(shop.orders.place({ ...body, amount: 1 }, { idempotencyKey }), {
        type: 'idempotency-key-reused',
        outcomeUnknown: false,
      }),
    ));

  const moneyOf = async (orderId: string) =>
    (await stack.payment.ledger(orderId)).map(({ kind, amount }) => [kind, amount]);

  /** A write's faults depend only on the seed, its key and the number of its attempt. */
  function faultOf({ headers, url }: IncomingMessage): (typeof FAULTS)[number] | undefined {
    const name = String(headers['idempotency-key'] ?? url);
    const attempt = (attempts.get(name) ?? 0) + 1;
    attempts.set(name, attempt);
    const digest = createHash('sha256').update(`${SEED} ${name} ${attempt}`).digest();
    return FAULTS[digest.readUInt32BE() % DIE];
  }

  async function forward(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const fault = faultOf(request);
    if (fault !== undefined) faultsSeen.add(fault);
    if (fault === '502 before') {
      page(502)(response);
      return;
    }
    const upstream = await fetch(
      `http://127.0.0.1:${stack.env['PORT'] ?? ''}${request.url ?? ''}`,
      {
        method: request.method ?? 'GET',
        headers: request.headers as Record<string, string>,
        body: (await text(request)) || null,
      },
    );
    const body = await upstream.text();
    if (fault === 'drop') response.destroy();
    else if (fault === '502 after') page(502)(response);
    else if (fault === 'sign-in page') page(200)(response);
    else {
      response.writeHead(upstream.status, withoutLength([...upstream.headers]));
      response.end(fault === 'truncate' ? body.slice(0, body.length / 2) : body);
    }
  }
});
