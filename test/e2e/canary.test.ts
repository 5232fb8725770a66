import assert from 'node:assert/strict';
import { createHash, randomUUID } from 'node:crypto';
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { newKey } from '../support/corpus/corpus.ts';
import { DATABASES, query } from '../support/databases.ts';
import { ended } from '../support/money.ts';
import { sharedStack } from '../support/stack.ts';
import type { RunningStack, WireResponse } from '../support/stack.ts';
import { until } from '../support/until.ts';
import { metricsAt } from '../support/wire.ts';

/** A valid card number that is not a published test number, so any match comes from this test. */
const CARD = '4539578763621486';
const SPACED_CARD = '4539 5787 6362 1486';
const DASHED_CARD = '4539-5787-6362-1486';

const sha256 = (text: string): string => createHash('sha256').update(text).digest('hex');

/** Unique strings for every input that a caller controls. The test searches for each one. */
const MARKERS = {
  user: `ada-${newKey()}@example.com, Ada L.`,
  key: `key-${newKey()}`,
  sku: `sku-${newKey()}`,
  paymentMethod: `pm-${newKey()}`,
  who: `who-${newKey()}`,
  why: `why-${newKey()}`,
  rejectedKey: `refused-key-${newKey()}`,
  rejectedBody: `refused-body-${newKey()}`,
  rejectedToken: `refused-token-${newKey()}`,
  header: `header-${newKey()}`,
  address: `address-${newKey()}`,
  cancelKey: `cancel-key-${newKey()}`,
  callKey: `call-key-${newKey()}`,
  rejectedCall: `refused-call-${newKey()}`,
  card: CARD,
  spacedCard: SPACED_CARD,
  // A digest leaks the number too, because card numbers are few enough to brute-force.
  cardDigest: sha256(CARD),
  dashedCardDigest: sha256(DASHED_CARD),
  token: 'demo-token',
  proxiedToken: 'proxied-token',
  operatorToken: 'ops-token',
} as const;
type Marker = keyof typeof MARKERS;

/**
 * The only places where each marker may appear. A marker that is not listed must appear nowhere.
 */
const ALLOWED_IN: Readonly<Partial<Record<Marker, readonly string[]>>> = {
  user: ['orders.orders.user_id'],
  key: ['orders.claims.idempotency_key'],
  sku: [
    'histories',
    'inventory.idempotency_keys.request',
    'inventory.reservations.items',
    'inventory.stock.sku',
    'orders.orders.items',
    'workflows',
  ],
  paymentMethod: ['histories', 'orders.orders.payment_method', 'payment.idempotency_keys.request'],
  who: [
    'histories',
    'orders.money_actions.who',
    'orders.operator_actions.who',
    'orders.orders.steps',
  ],
  why: [
    'histories',
    'orders.money_actions.why',
    'orders.operator_actions.why',
    'orders.orders.steps',
  ],
  callKey: ['payment.charges.charge_key', 'payment.idempotency_keys.key'],
};

describe('guarantee: nothing leaks', () => {
  let stack: RunningStack;
  let base: string;
  const rejections: string[] = [];

  before(async function () {
    this.timeout(120_000); // builds, downloads and starts on a fresh machine
    stack = await sharedStack();
    base = `http://127.0.0.1:${stack.env['PORT'] ?? ''}`;
  });

  const order = { userId: MARKERS.user, amount: 1_000 };
  const headers = {
    'user-agent': MARKERS.header,
    referer: `http://x/${MARKERS.header}`,
    cookie: `a=${MARKERS.header}`,
    traceparent: MARKERS.header,
    'x-request-id': MARKERS.header,
    'x-forwarded-for': MARKERS.header,
    prefer: `${MARKERS.header}; a=${MARKERS.header}`,
    accept: `text/${MARKERS.header}`,
  };
  const proxied = { headers, token: MARKERS.proxiedToken };

  const expectStatus = (response: WireResponse, ...statuses: readonly number[]): WireResponse => {
    assert.ok(statuses.includes(response.status), `${response.status} ${response.text}`);
    if (response.status >= 400)
      rejections.push(JSON.stringify([...response.headers]) + response.text);
    return response;
  };

  it('stores caller input only in the columns that are meant for it', async () => {
    const orderId = await placeOrders();
    await sendRejected();
    await resolveCompensation();
    await callServices();

    const places = await everyPlace(stack, rejections);
    const found = findMarkers(places);

    const wanted = Object.fromEntries(
      Object.keys(MARKERS).map((marker) => [marker, ALLOWED_IN[marker as Marker] ?? []]),
    );
    assert.deepEqual(found, wanted);
    // The order ID belongs in the logs. Finding it proves that they were searched.
    assert.ok(places.get('payment.log')?.includes(orderId));
  });

  async function placeOrders(): Promise<string> {
    await stack.inventory.json(`/stock/${MARKERS.sku}`, { method: 'PUT', body: '{"onHand":5}' });
    const items = [{ sku: MARKERS.sku, quantity: 1 }];
    const key = MARKERS.key;
    const placed = expectStatus(await stack.post({ ...order, items }, { key, ...proxied }), 201);
    expectStatus(await stack.post({ ...order, items }, { key, ...proxied }), 201);
    expectStatus(await stack.post({ ...order, amount: 2_000 }, { key, ...proxied }), 409);
    expectStatus(await stack.post({ ...order, paymentMethod: MARKERS.paymentMethod }), 402);
    const orderId = String(placed.json['orderId']);
    expectStatus(
      await fetchAs('demo-token', `/orders/${orderId}/cancel`, {
        'idempotency-key': MARKERS.cancelKey,
      }),
      409,
    );
    return orderId;
  }

  /** Sends invalid requests with a marker in every part. */
  async function sendRejected(): Promise<void> {
    const key = MARKERS.rejectedKey;
    const marked = MARKERS.rejectedBody;
    const bodies = [
      `{"userId":"${marked}","amount":1`,
      `{"userId":"${marked}","amount":1.5}`,
      { ...order, userId: marked, note: marked },
      { ...order, userId: marked.repeat(30) },
      { ...order, currency: marked },
      { ...order, items: [{ sku: marked, quantity: 0 }] },
      { ...order, items: [{ sku: marked, quantity: 1, note: marked }] },
      ...[CARD, SPACED_CARD].flatMap((card) => [
        { ...order, userId: card },
        { ...order, userId: `${card} 12/27` },
        { ...order, paymentMethod: card },
        { ...order, currency: card },
        { ...order, note: card },
        { ...order, [card]: 1 },
        { ...order, items: [{ sku: 'DEFAULT', quantity: 1, note: { a: [card] } }] },
      ]),
    ];
    for (const body of bodies) expectStatus(await stack.post(body, { key, ...proxied }), 400);
    expectStatus(await stack.post(order, { key: CARD }), 400);
    expectStatus(await stack.post(order, { key: DASHED_CARD }), 400);
    expectStatus(await stack.post(order, { key: `${key} ${key}` }), 400);
    expectStatus(await stack.post(order, { key, token: MARKERS.rejectedToken }), 401);
    expectStatus(await stack.post(order, { key, headers: { 'content-type': `a/${marked}` } }), 415);
    for (const path of [
      `/orders/${MARKERS.address}`,
      `/orders/${MARKERS.address}/cancel`,
      `/orders/${CARD}/cancel`,
      `/orders?status=${MARKERS.address}`,
      `/orders?userId=${MARKERS.address}&cursor=${MARKERS.address}`,
      `/${MARKERS.address}?a=${MARKERS.address}`,
      `/problems/${MARKERS.address}`,
      `/healthz/${MARKERS.address}`,
    ])
      expectStatus(await fetchAs(MARKERS.proxiedToken, path, headers), 400, 404, 405);
  }

  async function resolveCompensation(): Promise<void> {
    await stack.payment.faults([{ operation: 'refund', fault: 'error-before', status: 400 }]);
    try {
      const items = [{ sku: 'SOLD-OUT', quantity: 1 }];
      const { json } = await stack.post(
        { ...order, items },
        { headers: { prefer: 'respond-async' } },
      );
      const path = `/orders/${String(json['orderId'])}`;
      await until(async () => (await stack.get(path)).json['status'] === 'needs_attention');
      const body = { step: 'payment', who: MARKERS.who, why: MARKERS.why };
      const resolve = (token: string, change: object): Promise<WireResponse> =>
        stack.send(`${path}/undo/resolve`, { token, body: { ...body, ...change } });
      expectStatus(await resolve('ops-token', { why: `${CARD} 12/27` }), 400);
      expectStatus(await resolve('ops-token', { who: SPACED_CARD }), 400);
      expectStatus(await resolve('ops-token', { note: MARKERS.rejectedBody }), 400);
      expectStatus(await resolve('demo-token', { why: MARKERS.rejectedBody }), 403);
      expectStatus(await resolve('ops-token', {}), 202);
      expectStatus(await resolve('ops-token', { paidOutside: true }), 202);
      await ended(stack, String(json['orderId']));
    } finally {
      await stack.payment.faults([]);
    }
  }

  /**
   * The services represent other teams' systems. They must not store headers or rejected input
   * either.
   */
  async function callServices(): Promise<void> {
    const charge = (change: object, key: string): Promise<number> =>
      fetch(`http://127.0.0.1:${stack.env['PAYMENT_PORT'] ?? ''}/charges`, {
        method: 'POST',
        headers: { ...headers, 'content-type': 'application/json', 'idempotency-key': key },
        body: JSON.stringify({
          orderId: `ORD-${randomUUID().replaceAll('-', '')}`,
          amount: 1,
          currency: 'JPY',
          paymentMethod: 'pm_ok',
          ...change,
        }),
      }).then(({ status }) => status);
    assert.equal(await charge({}, MARKERS.callKey), 201);
    assert.equal(await charge({ amount: 0, paymentMethod: MARKERS.rejectedCall }, 'x'), 400);
    assert.equal(await charge({}, `${MARKERS.rejectedCall} x`), 400);
  }

  /** Sends a POST to a `/cancel` path, and a GET to any other. */
  async function fetchAs(
    token: string,
    path: string,
    sent: Readonly<Record<string, string>>,
  ): Promise<WireResponse> {
    const response = await fetch(base + path, {
      method: path.endsWith('/cancel') ? 'POST' : 'GET',
      headers: { ...sent, authorization: `Bearer ${token}` },
    });
    const text = await response.text();
    const json = JSON.parse(text) as Record<string, unknown>;
    return { status: response.status, headers: response.headers, text, json };
  }
});

/** Returns the contents of everything that outlives a request, by name. */
async function everyPlace(
  stack: RunningStack,
  rejections: readonly string[],
): Promise<ReadonlyMap<string, string>> {
  const places = new Map([['rejections', rejections.join('\n')]]);
  for (const database of Object.keys(DATABASES) as (keyof typeof DATABASES)[]) {
    for (const [column, text] of await columnsOf(stack, database)) places.set(column, text);
  }
  const { histories, workflows } = await workflowsOf(stack);
  places.set('histories', histories).set('workflows', workflows);
  const folder = join(stack.env['DATA_DIR'] ?? '', 'logs');
  const logs = await readdir(folder);
  assert.ok(logs.length >= 4, logs.join());
  for (const log of logs) places.set(log, await readFile(join(folder, log), 'utf8'));
  for (const port of ['PORT', 'PAYMENT_PORT', 'INVENTORY_PORT']) {
    places.set(`metrics of ${port}`, await metricsAt(stack.env[port]));
  }
  return places;
}

/** Every column of a database, as text. */
async function columnsOf(
  stack: RunningStack,
  database: keyof typeof DATABASES,
): Promise<readonly (readonly [string, string])[]> {
  const columns = await query<{ table: string; column: string }>(
    stack,
    database,
    `select table_name as table, column_name as column from information_schema.columns
     where table_schema = 'public'`,
  );
  assert.ok(columns.length > 10);
  // Each query opens a connection, and there are about as many columns as Postgres allows connections.
  return Array.fromAsync(columns, async ({ table, column }) => {
    const rows = await query<{ text: string | null }>(
      stack,
      database,
      `select string_agg("${column}"::text, ' ') as text from "${table}"`,
    );
    return [`${database}.${table}.${column}`, rows[0]?.text ?? ''] as const;
  });
}

/** Returns the history, visibility record and description of every workflow. */
async function workflowsOf(
  stack: RunningStack,
): Promise<{ readonly histories: string; readonly workflows: string }> {
  const { workflow, workflowService, options } = stack.temporal;
  // Visibility lags, and a workflow that is not listed yet would not be searched.
  const marked = 'select workflow_id as id from orders where user_id = $1';
  for (const { id } of await query<{ id: string }>(stack, 'orders', marked, [MARKERS.user])) {
    await until(async () => (await workflow.count(`WorkflowId = '${id}'`)).count > 0);
  }
  const histories: string[] = [];
  const workflows: string[] = [];
  for await (const { workflowId, runId, raw } of workflow.list({
    query: "WorkflowType in ('placeOrder', 'repairOrder')",
  })) {
    const execution = { workflowId, runId };
    histories.push(textOf(await workflow.getHandle(workflowId, runId).fetchHistory()));
    const described = await workflowService.describeWorkflowExecution({
      namespace: options.namespace,
      execution,
    });
    workflows.push(textOf(raw), textOf(described));
  }
  return { histories: histories.join('\n'), workflows: workflows.join('\n') };
}

/**
 * Returns all text in a message, at any depth. Decodes payload bytes, which `toJSON` would hide.
 */
function textOf(value: unknown): string {
  if (value instanceof Uint8Array) return Buffer.from(value).toString('utf8');
  if (typeof value === 'string') return value;
  if (typeof value !== 'object' || value === null) return '';
  return Object.entries(value)
    .map(([name, part]) => `${name} ${textOf(part)}`)
    .join('\n');
}

/** Returns the sorted places where each marker appears. */
function findMarkers(
  places: ReadonlyMap<string, string>,
): Readonly<Record<string, readonly string[]>> {
  return Object.fromEntries(
    Object.entries(MARKERS).map(([marker, text]) => [
      marker,
      [...places]
        .filter(([, content]) => content.includes(text))
        .map(([place]) => place)
        .sort(),
    ]),
  );
}
