import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { freePort } from '../../src/platform/http/free-port.ts';
import { createClientStore } from '../../src/platform/tokens/client-store.ts';
import { findDeployment } from '../../src/cli/deployment.ts';
import { callForJson } from '../../src/cli/service-json.ts';
import { countsInWords } from '../../src/cli/evidence/counts.ts';
import type { Counts } from '../../src/cli/evidence/counts.ts';
import { digestOfToken, mintToken } from '../../src/platform/tokens/tokens.ts';
import { heal } from '../support/heal.ts';
import { stackOf } from '../support/launched-stack.ts';
import { startServer } from '../support/local-server.ts';
import { ended } from '../support/money.ts';
import { resend, place } from '../support/placed.ts';
import { loseRecord } from '../support/records.ts';
import { resetToStart } from '../support/reset.ts';
import { sharedStack } from '../support/stack.ts';
import type { RunningStack } from '../support/stack.ts';
import { until } from '../support/until.ts';
import { command, jsonOf } from './command.ts';
import type { CommandResult } from './command.ts';

const ORDER = { userId: 'cli', amount: 1_000 };
const SOLD_OUT = { ...ORDER, items: [{ sku: 'SOLD-OUT', quantity: 1 }] };

const NONE = { charges: 0, refunds: 0, reservations: 0, releases: 0 };

interface Explained {
  readonly counts: Counts;
  readonly contradictions: readonly string[];
  readonly isSound: boolean;
}

describe('explain and doctor', () => {
  let stack: RunningStack;
  let env: Record<string, string>;
  const run = (...args: string[]): Promise<CommandResult> => command(env, args);

  before(async function () {
    this.timeout(180_000); // builds, downloads and starts on a fresh machine
    stack = await sharedStack();
    env = { DATA_DIR: stack.env['DATA_DIR'] ?? '' };
  });
  afterEach(() => heal(stack));

  for (const [what, body, expected] of [
    ['confirmed', ORDER, { ...NONE, charges: 1, reservations: 1 }],
    ['declined', { ...ORDER, paymentMethod: 'pm_declined' }, NONE],
    ['sold out', SOLD_OUT, { ...NONE, charges: 1, refunds: 1 }],
  ] as const) {
    it(`explains an order that was ${what}`, async () => {
      const { json } = await stack.post(body);

      await agrees(String(json['orderId']), expected);
    });
  }

  it('explains an open order, and again after it is cancelled', async () => {
    await stack.payment.faults([{ operation: 'charge', fault: 'hold' }]);
    const { orderId } = await place(stack, ORDER);
    await until(async () => (await stack.payment.calls(orderId)).length > 0);

    await agrees(orderId, NONE);
    await stack.send(`/orders/${orderId}/cancel`);
    await ended(stack, orderId);
    await heal(stack);

    await agrees(orderId, NONE);
    assert.match((await run('explain', orderId)).out, /calls? \(.*409.*\), 0 with effect\n/);
  });

  for (const action of ['retry', 'resolve'] as const) {
    it(`explains an order that needs an operator, before and after ${action}`, async () => {
      await stack.payment.faults([
        { operation: 'refund', fault: 'error-before', status: 400, times: 1 },
      ]);
      const { orderId } = await place(stack, SOLD_OUT);
      await until(
        async () => (await stack.get(`/orders/${orderId}`)).json['status'] === 'needs_attention',
      );

      await agrees(orderId, { ...NONE, charges: 1 });
      const said = await run(
        ...['ops', action, orderId, 'payment', '--who', 'ada', '--why', 'by bank transfer'],
        ...(action === 'resolve' ? ['--paid-outside'] : []),
      );
      assert.match(
        said.out,
        action === 'retry'
          ? /compensation is retried now/
          : /is stored\.\n(Wait:|You took on .* Pay \S+ now,) [^\n]+\n$/,
      );
      await ended(stack, orderId);

      await agrees(orderId, { ...NONE, charges: 1, refunds: action === 'retry' ? 1 : 0 });
      const { out } = await run('explain', orderId);
      assert.match(out, new RegExp(`${action} .*at .* by ada \\(token ops\\): by bank transfer\n`));
    });
  }

  it('explains an order whose step timed out although its items were reserved', async () => {
    const api = await stack.startApi({ STEP_TIMEOUT_MS: '1000', STEP_DEADLINE_MS: '5000' });
    await stack.inventory.faults([{ operation: 'reserve', fault: 'drop-after' }]);
    const { status, json } = await stack.post(ORDER, { api, headers: { prefer: 'wait=60' } });

    assert.equal(status, 502);
    await agrees(String(json['orderId']), { charges: 1, refunds: 1, reservations: 1, releases: 1 });
  });

  it('explains an order whose workflow was terminated, and that a repair compensated', async () => {
    await stack.payment.faults([{ operation: 'charge', fault: 'drop-after' }]);
    const placed = await place(stack, ORDER);
    await until(async () => (await stack.payment.kinds(placed.orderId)).length > 0);
    await stack.temporal.workflow.getHandle(placed.sagaId).terminate('test');
    await heal(stack);
    await until(async () => (await resend(stack, placed, 'wait=60')).status === 422);

    await agrees(placed.orderId, { ...NONE, charges: 1, refunds: 1 });
    const { out } = await run('explain', placed.orderId);
    assert.match(out, new RegExp(`repair-${placed.orderId}  repairOrder completed, 1 run`));
  });

  it('explains an order whose workflow was reset after it ended', async () => {
    const placed = await place(stack, ORDER);
    await ended(stack, placed.orderId);
    await resetToStart(stack.temporal, placed.sagaId);

    await agrees(placed.orderId, { ...NONE, charges: 1, reservations: 1 });
  });

  it('finds an order by its key, before and after the idempotency record is purged', async () => {
    const key = randomUUID();
    const { json } = await stack.post(ORDER, { key });
    const orderId = String(json['orderId']);

    const claimed = await run('explain', key);
    await loseRecord(stack, { key });
    const purged = await run('explain', key);

    for (const ran of [claimed, purged]) {
      assert.equal(ran.exitCode, 0);
      assert.match(ran.out, new RegExp(`${orderId}  confirmed`));
      assert.match(ran.out, /\n1 order, 1 charge, 0 refunds, 1 reservation, 0 releases\n$/);
    }
    assert.doesNotMatch(claimed.out, /purged/);
    assert.match(purged.out, /has expired and was purged/);
  });

  it('tells the keys of tenants apart', async () => {
    const key = randomUUID();
    const { json } = await stack.post(ORDER, { key, token: 'other-token' });

    const demo = await run('explain', key);
    const other = await run('explain', key, '--tenant', 'other');

    assert.equal(demo.exitCode, 3);
    assert.match(demo.err, /tenant "demo" has used no such key/);
    assert.match(other.out, new RegExp(String(json['orderId'])));
  });

  it('finds the tenant of a token that is stored in Postgres', async () => {
    const [key, token] = [randomUUID(), mintToken()];
    const tenant = { kind: 'tenant', name: 'kept' } as const;
    await createClientStore(stack.ordersPool).add(tenant, digestOfToken(token));
    const { json } = await stack.post(ORDER, { key, token });

    const kept = await command({ ...env, ORDER_SAGA_TOKEN: token }, ['explain', key]);
    const nobody = await command({ ...env, ORDER_SAGA_TOKEN: mintToken() }, ['explain', key]);

    assert.equal(kept.exitCode, 0, kept.err);
    assert.match(kept.out, new RegExp(String(json['orderId'])));
    assert.equal(nobody.exitCode, 2);
    assert.match(nobody.err, /--tenant <name>/);
  });

  it('audits orders that have followed their payments without a notification', async () => {
    const token = mintToken();
    await createClientStore(stack.ordersPool).add(
      { kind: 'tenant', name: 'audited' },
      digestOfToken(token),
    );
    const { config } = await findDeployment(env);
    const from = new Date(Date.now() - 60_000).toISOString();
    for (const [body, name, change] of [
      [ORDER, 'refunds', { amount: 200 }],
      [ORDER, 'dispute', { amount: 300 }],
      [SOLD_OUT, 'refund-result', { status: 'failed' }],
    ] as const) {
      const path = `/demo/orders/${String((await stack.post(body, { token })).json['orderId'])}/${name}`;
      await callForJson(config.payment, {
        method: 'POST',
        path,
        body: { ...change, notify: false },
      });
    }
    const shown = async (): Promise<string> =>
      JSON.stringify((await stack.get('/orders', token)).json);
    await until(async () => /money-kept.*needs_response.*"amountRefunded":200/.test(await shown()));

    const ran = await run('audit', '--from', from, '--tenant', 'audited');
    const [kept = ''] = /ORD-\w+/.exec(await shown()) ?? [];
    await run('ops', 'resolve', kept, 'payment', '--why', 'other tests need a healthy stack');

    assert.equal(ran.exitCode, 0, ran.out);
    assert.match(
      ran.out,
      /JPY +3 +¥3,000 +¥200 +¥300 +¥2,500\n\nOrders: 3, .* needing an operator: 1\./,
    );
  });

  it('asks for --tenant if only the API knows the token', async () => {
    const key = randomUUID();
    const { json } = await stack.post(ORDER, { key });
    const { env: joined } = await stackOf(stack.env['DATA_DIR'] ?? '');
    const elsewhere = { ...joined, API_KEYS: '', ORDER_SAGA_TOKEN: 'demo-token' };

    const unnamed = await command(elsewhere, ['explain', key]);
    const named = await command(elsewhere, ['explain', key, '--tenant', 'demo']);

    assert.equal(unnamed.exitCode, 2);
    assert.match(unnamed.err, /Add --tenant <name>/);
    assert.doesNotMatch(unnamed.err, /ORDER_SAGA_TOKEN/);
    assert.equal(named.exitCode, 0, named.err);
    assert.match(named.out, new RegExp(String(json['orderId'])));
  });

  it('names a contradiction and exits with 5', async () => {
    const { json } = await stack.post(ORDER);
    const orderId = String(json['orderId']);
    const change = (sql: string) => stack.ordersPool.query(sql, [orderId]);
    await change(
      `update claims set answer_status = 402 where tenant = 'demo' and resource_id = $1`,
    );

    const text = await run('explain', orderId);
    const asJson = await run('explain', orderId, '--json');
    await change(
      `update claims set answer_status = 201 where tenant = 'demo' and resource_id = $1`,
    );
    const restored = await run('explain', orderId);

    assert.deepEqual([text.exitCode, asJson.exitCode, restored.exitCode], [5, 5, 0]);
    assert.match(text.out, /CONTRADICTION: the stored response, 402, is not that of .*, 201\.\n/);
    assert.match(text.out, /\n1 order, 1 charge, .*: 1 contradictions\n$/);
    const { isSound, contradictions } = jsonOf(asJson) as unknown as Explained;
    assert.deepEqual([isSound, contradictions.length], [false, 1]);
  });

  it('passes every check on a healthy stack', async () => {
    const text = await run('doctor');
    const json = await run('doctor', '--json');

    assert.equal(text.exitCode, 0, text.out);
    assert.match(text.out, /^ok +payment provider +demo: no money moves$/m);
    // Earlier tests leave unpaid resolves on this shared stack. orders/payment-mirror.test.ts tests that check.
    assert.match(text.out, /\n(?:32 ok, 0|31 ok, 1) to look at, 0 failed\n$/);
    const { isSound, checks } = jsonOf(json) as {
      isSound: boolean;
      checks: { name: string; state: string }[];
    };
    assert.equal(isSound, true);
    assert.deepEqual(
      checks.filter(({ name, state }) => state !== 'ok' && name !== 'resolves'),
      [],
    );
  });

  it('warns of a Stripe key beside the demo ledger, and fails if Stripe is the provider', async () => {
    const { env } = await stackOf(stack.env['DATA_DIR'] ?? '');

    const keyed = await command({ ...env, STRIPE_SECRET_KEY: 'sk_test_1' }, ['doctor']);
    const chosen = await command({ ...env, PAYMENT_PROVIDER: 'stripe' }, ['doctor']);

    assert.match(keyed.out, /^warn +payment provider +demo: no money moves, although STRIPE_/m);
    assert.match(chosen.out, /^fail +payment provider .*\(demo: no money moves\)$/m);
    assert.deepEqual([keyed.exitCode, chosen.exitCode], [0, 5]);
  });

  it('does not report a worker as dead if the local clock is ahead', async () => {
    const { now } = Date;
    Date.now = () => now() + 200_000;
    let ran: CommandResult;
    try {
      ran = await run('doctor');
    } finally {
      Date.now = now;
    }

    assert.equal(ran.exitCode, 0, ran.out);
    assert.match(ran.out, /^warn +worker .* by this machine's clock$/m);
    // The reported skew excludes the duration of the query.
    assert.match(ran.out, /^warn +clock of Postgres +(?:19\d|200)\.\d s behind this machine$/m);
  });

  it('says what to do about misconfigured servers, and exits with 5', async () => {
    const { env: joined } = await stackOf(stack.env['DATA_DIR'] ?? '');
    const down = `http://127.0.0.1:${await freePort()}`;

    const ran = await command(
      {
        ...joined,
        ORDER_SAGA_TOKEN: 'wrong',
        TASK_QUEUE: 'nobody-polls-this',
        IDEMPOTENCY_TTL_SECONDS: '31536000',
        PAYMENT_URL: down,
        DATABASE_URL: joined['PAYMENT_DATABASE_URL'] ?? '',
      },
      ['doctor'],
    );

    assert.equal(ran.exitCode, 5);
    for (const line of [
      /^fail +token +not known to the API\n +→ Make one with "npx order-saga clients add"/m,
      /^fail +payment +http:\/\/127\.0\.0\.1:[0-9]+\/readyz can not be reached/m,
      /^fail +schema of orders +at version [0-9]+ of [0-9]+\n +→ .*npx order-saga migrate/m,
      /^warn +retention .*\n +→ temporal operator namespace update .*--retention 31536000s/m,
      /^fail +worker +none polled nobody-polls-this/m,
      /^fail +schedule purgeClaims +purgeClaims-nobody-polls-this is missing/m,
      /^ok +inventory /m,
    ]) {
      assert.match(ran.out, line);
    }
  });

  it('exits with 5 if a service rejects its token', async () => {
    const { env: joined } = await stackOf(stack.env['DATA_DIR'] ?? '');
    const service = await startServer(({ url, headers }, response) => {
      const isOpen = url === '/readyz' || headers.authorization === 'Bearer new';
      response.statusCode = isOpen ? 200 : 401;
      response.end('[]');
    });
    const PAYMENT_URL = service.url;
    try {
      const old = await command({ ...joined, PAYMENT_URL, PAYMENT_TOKEN: 'old' }, ['doctor']);
      const right = await command({ ...joined, PAYMENT_URL, PAYMENT_TOKEN: 'new' }, ['doctor']);

      assert.equal(old.exitCode, 5);
      assert.match(old.out, /^fail +payment .* 401 to PAYMENT_TOKEN\n +→ Set PAYMENT_TOKEN/m);
      assert.match(right.out, /^ok +payment /m);
    } finally {
      service.close();
    }
  });

  it('reports the server variables that a remote deployment leaves unset', async () => {
    const { env: joined } = await stackOf(stack.env['DATA_DIR'] ?? '');
    const { json } = await stack.post(ORDER);
    const unnamed = { ...joined, PAYMENT_URL: '', INVENTORY_URL: ' ' };

    const explained = await command({ ...unnamed, TEMPORAL_ADDRESS: '' }, [
      'explain',
      String(json['orderId']),
    ]);
    const found = await command(unnamed, ['doctor']);

    assert.deepEqual([explained.exitCode, explained.out], [2, '']);
    assert.match(explained.err, /TEMPORAL_ADDRESS, PAYMENT_URL, INVENTORY_URL must be set too/);
    assert.match(
      found.out,
      /^warn +addresses +not set, .*: ORDER_SAGA_URL, PAYMENT_URL, INVENTORY_URL\n/m,
    );
  });

  for (const host of ['127.0.0.1', 'localhost']) {
    it(`finds the servers of the local stack if ORDER_SAGA_URL names it at ${host}`, async () => {
      const { DATA_DIR, PORT = '' } = stack.env;
      const local = { DATA_DIR, ORDER_SAGA_URL: `http://${host}:${PORT}/` };
      const { json } = await stack.post(ORDER);

      const explained = await command(local, ['explain', String(json['orderId'])]);
      const found = await command(local, ['doctor']);

      assert.equal(explained.exitCode, 0, explained.err);
      assert.match(explained.out, /^1 order, 1 charge, 0 refunds/m);
      assert.match(found.out, /^ok +schema of orders /m);
      assert.doesNotMatch(found.out, /addresses/);
    });
  }

  it('names the server that explain cannot reach, and exits with 4', async () => {
    const { env: joined } = await stackOf(stack.env['DATA_DIR'] ?? '');
    const { json } = await stack.post(ORDER);
    const down = `http://127.0.0.1:${await freePort()}`;

    const ran = await command({ ...joined, PAYMENT_URL: down }, [
      'explain',
      String(json['orderId']),
    ]);

    assert.deepEqual([ran.exitCode, ran.out], [4, '']);
    assert.match(ran.err, /Cannot read from payment/);
  });

  it('reads the ledger of a payment service of your own, or says what it lacks', async () => {
    const { env: joined } = await stackOf(stack.env['DATA_DIR'] ?? '');
    const orderId = String((await stack.post(ORDER)).json['orderId']);
    const charge = {
      kind: 'charge',
      key: `${orderId}:pay`,
      orderId,
      amount: 1_000,
      currency: 'JPY',
    };
    let ledger: object = [charge];
    const service = await startServer(({ url = '' }, response) => {
      response.statusCode = url.startsWith('/ledger') ? 200 : 404;
      response.end(JSON.stringify(ledger));
    });
    const PAYMENT_URL = service.url;
    try {
      const own = await command({ ...joined, PAYMENT_URL }, ['explain', orderId]);
      ledger = [{ amount: 1_000 }];
      const poor = await command({ ...joined, PAYMENT_URL }, ['explain', orderId]);

      assert.equal(own.exitCode, 0, own.out + own.err);
      assert.match(own.out, new RegExp(`charge +${orderId}:pay`));
      assert.equal(poor.exitCode, 4);
      assert.match(poor.err, /did not return a list of entries with a kind and a key/);
    } finally {
      service.close();
    }
  });

  /** Asserts that `explain` finds no contradiction, and that its counts match the ledgers when read directly. */
  async function agrees(orderId: string, expected: Partial<Counts>): Promise<void> {
    const text = await run('explain', orderId);
    const json = jsonOf(await run('explain', orderId, '--json')) as unknown as Explained;

    assert.equal(text.exitCode, 0, text.out);
    assert.deepEqual([json.isSound, json.contradictions], [true, []]);
    const kinds = [
      ...(await stack.payment.kinds(orderId)),
      ...(await stack.inventory.kinds(orderId)),
    ];
    const count = (kind: string): number => kinds.filter((one) => one === kind).length;
    const { counts } = json;
    assert.deepEqual(
      { ...counts, chargesBarred: 0, reservationsBarred: 0 },
      {
        orders: 1,
        charges: count('charge'),
        refunds: count('refund'),
        reservations: count('reserve'),
        releases: count('release'),
        chargesBarred: 0,
        reservationsBarred: 0,
      },
    );
    assert.equal(counts.chargesBarred + counts.reservationsBarred, count('void'));
    assert.deepEqual({ ...counts, ...expected }, counts);
    assert.ok(text.out.endsWith(`\n${countsInWords(counts)}\n`), text.out);
  }
});
