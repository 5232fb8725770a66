import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { command } from '../cli/command.ts';
import { ROOT } from '../support/build.ts';
import { ended } from '../support/money.ts';
import { blocksOf, openShell } from '../support/shell.ts';
import { startStack } from '../support/stack.ts';
import type { RunningStack } from '../support/stack.ts';
import { until } from '../support/until.ts';
import { metricsAt, retried, unlessLost } from '../support/wire.ts';
import type { WireResponse } from '../support/wire.ts';

const ORDER = { userId: 'pause', amount: 1_000 };
const WAIT = { prefer: 'wait=60' };
const CLIENTS = 4;

const [, RUNBOOK = ''] = readFileSync(`${ROOT}/docs/operations.md`, 'utf8').split(
  '\n## Pause the checkout\n',
);
const [PAUSE = '', RESUME = ''] = blocksOf(RUNBOOK);

const isPaused = ({ json }: WireResponse): boolean => json['type'] === '/problems/orders-paused';

describe('a pause of the checkout, with two APIs,', function () {
  this.timeout(120_000);
  let stack: RunningStack;
  let apis: readonly string[];

  before(async function () {
    this.timeout(180_000); // builds, downloads and starts on a fresh machine
    stack = await startStack();
    apis = [`http://127.0.0.1:${stack.env['PORT']!}`, await stack.startApi()];
  });
  afterEach(() => change('resume'));
  after(() => stack.stop());

  async function change(action: 'pause' | 'resume'): Promise<void> {
    const body = action === 'pause' ? { why: 'test' } : {};
    const { status } = await stack.send(`/checkout/${action}`, { token: 'ops-token', body });
    assert.equal(status, 200);
  }

  const paste = (block: string): Promise<string> =>
    openShell(stack.env, { PATH: process.env['PATH'], DATA_DIR: stack.env['DATA_DIR'] }).paste(
      `npx() { shift; node bin/order-saga.js "$@"; }\n${block}`,
      { cwd: ROOT },
    );
  const doctor = () => command({ DATA_DIR: stack.env['DATA_DIR'] }, ['doctor']);

  const sendToBoth = (key: string): Promise<WireResponse[]> =>
    Promise.all(apis.map((api) => stack.post(ORDER, { api, key, headers: WAIT })));

  async function ordersOf(key: string): Promise<string[]> {
    const { json } = await stack.get(`/orders?q=${key}`);
    return (json['orders'] as { orderId: string }[]).map(({ orderId }) => orderId);
  }

  /** Repeats a key at both APIs until they take it. It must then have one order, which is paid once. */
  async function assertOneOrder(key: string): Promise<void> {
    const responses = await Promise.all(
      apis.map((api) => retried(() => stack.post(ORDER, { api, key, headers: WAIT }))),
    );
    const [orderId = '', ...others] = await ordersOf(key);
    assert.deepEqual(others, []);
    for (const { status, json } of responses)
      assert.deepEqual([status, json['orderId']], [201, orderId]);
    assert.deepEqual(await stack.payment.kinds(orderId), ['charge']);
    assert.deepEqual(await stack.inventory.kinds(orderId), ['reserve']);
  }

  it('gives no key two orders, while each key goes to both APIs during pauses and resumes', async () => {
    const sent: { readonly key: string; readonly responses: WireResponse[] }[] = [];
    let isRunning = true;
    const clients = Array.from({ length: CLIENTS }, async () => {
      while (isRunning) {
        const key = randomUUID();
        sent.push({ key, responses: await sendToBoth(key) });
      }
    });
    const untilBoth = (hold: (response: WireResponse) => boolean): Promise<void> => {
      const from = sent.length;
      return until(
        () =>
          sent.slice(from).filter(({ responses }) => responses.every(hold)).length > 2 * CLIENTS,
      );
    };
    try {
      for (let round = 0; round < 3; round += 1) {
        await untilBoth(({ status }) => status === 201);
        await change('pause');
        await untilBoth(isPaused);
        await change('resume');
      }
    } finally {
      isRunning = false;
      await Promise.all(clients);
    }

    for (const response of sent.flatMap(({ responses }) => responses))
      assert.ok(response.status === 201 || isPaused(response), response.text);
    const rejected = sent.filter(({ responses }) => responses.every(isPaused));
    const accepted = sent.filter((one) => !rejected.includes(one));
    const { rows } = await stack.ordersPool.query('select from orders');
    assert.equal(rows.length, accepted.length);
    await Promise.all(
      [...accepted, ...rejected.slice(0, 20)].map(({ key }) => assertOneOrder(key)),
    );
  });

  it('works as the runbook says while Temporal is down, and doctor shows it', async () => {
    const key = randomUUID();
    await stack.whileTemporalIsSuspended(async () => {
      await paste(PAUSE);
      assert.ok(isPaused(await stack.post(ORDER, { key })));
      await paste(RESUME);
      assert.deepEqual((await stack.get('/checkout', 'ops-token')).json, { pause: null });
      await paste(PAUSE);
    });

    assert.match(
      (await doctor()).out,
      /^warn +checkout +paused since \S+ by ada \(token ops\): the inventory is down\n.*order-saga resume$/m,
    );
    await until(async () =>
      /^order_saga_paused_seconds\{who="ada",operator="ops"\} /m.test(
        await metricsAt(new URL(apis[1]!).port),
      ),
    );
    await paste(RESUME);
    assert.match((await doctor()).out, /^ok +checkout +not paused$/m);
    await assertOneOrder(key);
  });

  it('holds from the first request after a restart, and lets an open order end', async () => {
    const key = randomUUID();
    await stack.inventory.faults([{ operation: 'reserve', fault: 'error-before', status: 503 }]);
    const open = await stack.post(ORDER, { headers: { prefer: 'respond-async' } });
    await change('pause');

    await stack.kill('api');
    let first: WireResponse | undefined;
    await until(async () => {
      first = await unlessLost(stack.post(ORDER, { key }));
      return first !== undefined;
    });
    await stack.inventory.faults([]);

    assert.ok(isPaused(first!), first!.text);
    assert.equal(await ended(stack, String(open.json['orderId'])), 'confirmed');
    await change('resume');
    await assertOneOrder(key);
  });
});
