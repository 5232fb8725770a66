import { randomUUID } from 'node:crypto';
import { slugOf } from '../../client/errors.ts';
import type { ApiResponse } from '../../client/index.ts';
import type { RecordedCall } from '../evidence/evidence.ts';
import { table } from '../terminal.ts';
import { until } from './stack.ts';
import type { DemoSession } from './session.ts';

const ORDER = { userId: 'ada', amount: 1_000 };
const SOLD_OUT = { ...ORDER, items: [{ sku: 'SOLD-OUT', quantity: 1 }] };

const CONFIRMED = { charges: 1, reservations: 1 };

/** The longest delay that a service accepts. The caller times out first. */
const HANG_MS = 600_000;

type Scenario = (session: DemoSession) => Promise<void>;

/** Sends one key twice with the same order, and once with a different one. */
const repeatedKey: Scenario = async ({ title, say, post, expect, checkLedgers }) => {
  const key = randomUUID();
  title('An order');
  const first = await post(ORDER, key);
  const orderId = String(first.json['orderId']);
  expect(`201 confirmed: ${orderId}`, [first.status, first.json['status']], [201, 'confirmed']);
  await checkLedgers(orderId, CONFIRMED);

  title('The same key again');
  const again = await post(ORDER, key);
  expect(
    '201 with Idempotent-Replayed: the stored response of the same order',
    [again.status, again.headers.get('idempotent-replayed'), again.json],
    [201, 'true', first.json],
  );
  await checkLedgers(orderId, CONFIRMED);

  title('The same key with another amount');
  const other = await post({ ...ORDER, amount: 2_000 }, key);
  expect(
    `409 ${slugOf(other.json)}`,
    [other.status, slugOf(other.json)],
    [409, 'idempotency-key-reused'],
  );
  say('The first order is untouched:');
  await checkLedgers(orderId, CONFIRMED);
};

const duplicateStarts: Scenario = async (session) => {
  const { title, say, post, expect, checkLedgers, untilEnded } = session;
  title('A new key, ten times at once');
  await session.faults('payment', [{ operation: 'charge', fault: 'hold' }]);
  say('The payment service holds the charge until nine requests have their response.');
  const key = randomUUID();
  const responses: ApiResponse[] = [];
  const request = async (number: number): Promise<void> => {
    const response = await post(ORDER, key, null);
    const { status, json } = response;
    say(
      `request ${String(number).padStart(2)}: ${status} ${slugOf(json) || String(json['status'])}`,
    );
    responses.push(response);
    if (responses.length !== 9) return;
    await session.faults('payment', []);
    await session.release('payment');
  };
  await Promise.all(Array.from({ length: 10 }, (_, index) => request(index + 1)));
  const started = responses.filter(({ status }) => status < 300);
  const rejected = responses.filter(({ json }) => slugOf(json) === 'request-in-progress');
  expect(
    'one starts the order, and nine are rejected as duplicates',
    [started.length, rejected.length],
    [1, 9],
  );
  const orderId = String(started[0]?.json['orderId']);
  expect('the order ends confirmed', (await untilEnded(orderId)).status, 'confirmed');
  const { order, others, workflow } = await checkLedgers(orderId, CONFIRMED);
  expect(
    `Temporal has one workflow for the key: ${order.workflowId}`,
    { runs: workflow?.runs, otherOrders: others.length },
    { runs: 1, otherOrders: 0 },
  );
};

const soldOut: Scenario = async ({ title, post, expect, checkLedgers }) => {
  title('Sold out: the charge is refunded');
  const response = await post(SOLD_OUT, randomUUID());
  expect(
    `422 ${slugOf(response.json)}`,
    [response.status, slugOf(response.json)],
    [422, 'out-of-stock'],
  );
  await checkLedgers(String(response.json['orderId']), { charges: 1, refunds: 1 });
};

const reverseOrder: Scenario = async (session) => {
  const { title, say, post, send, expect, checkLedgers, calls, untilEnded } = session;
  title('An order that fails after both steps is compensated in reverse order');
  await session.faults('inventory', [
    { operation: 'reserve', fault: 'delay-after', delayMs: HANG_MS },
  ]);
  const accepted = await post(ORDER, randomUUID(), 'respond-async');
  const orderId = String(accepted.json['orderId']);
  // On a slow machine, a call may be repeated. The repeat has no effect.
  const effects = async (): Promise<readonly RecordedCall[]> =>
    (await calls(orderId)).filter(({ effect }) => effect);
  await until('the stock is reserved', async () => (await effects()).length >= 2);
  say('The order is charged and its stock is reserved, but the inventory service never responds.');
  const { status } = await send(`/orders/${orderId}/cancel`);
  expect('the client gives up and cancels: 202', status, 202);
  expect('the order ends cancelled', (await untilEnded(orderId)).status, 'cancelled');
  await session.faults('inventory', []);
  const received = await effects();
  say('The services got these calls:');
  table(received.map(({ at, operation, key }) => [`  ${at}`, operation, key])).forEach(say);
  expect(
    'the release comes before the refund, and each call has its own key',
    [received.map(({ operation }) => operation), new Set(received.map(({ key }) => key)).size],
    [['charge', 'reserve', 'release', 'refund'], 4],
  );
  await checkLedgers(orderId, { ...CONFIRMED, refunds: 1, releases: 1 });
};

const killedWorker: Scenario = async (session) => {
  const { title, say, post, expect, checkLedgers, calls, untilEnded } = session;
  title('A worker that is killed in the middle of an order');
  await session.faults('payment', [{ operation: 'charge', fault: 'hold', times: 1 }]);
  const accepted = await post(ORDER, randomUUID(), 'respond-async');
  const orderId = String(accepted.json['orderId']);
  await until('the charge is in flight', async () => (await calls(orderId)).length > 0);
  const pid = await session.stack.kill('worker');
  say(`The charge is in flight and has no response yet. kill -9 ${pid}: the worker is gone.`);
  expect('the charge takes effect, and its response is lost', await session.release('payment'), 1);
  const order = await untilEnded(orderId);
  expect('another worker finishes the order: confirmed', order.status, 'confirmed');
  const charges = (await calls(orderId)).filter(({ operation }) => operation === 'charge');
  expect(
    `the charge was called ${charges.length} times under one key, with one effect`,
    [
      charges.length > 1,
      new Set(charges.map(({ key }) => key)).size,
      charges.filter(({ effect }) => effect).length,
    ],
    [true, 1, 1],
  );
  await checkLedgers(orderId, CONFIRMED);
};

const lateCharge: Scenario = async (session) => {
  const { title, say, post, send, expect, checkLedgers, calls, untilEnded } = session;
  title('A charge that arrives after its order was cancelled');
  await session.faults('payment', [{ operation: 'charge', fault: 'hold' }]);
  const accepted = await post(ORDER, randomUUID(), 'respond-async');
  const orderId = String(accepted.json['orderId']);
  await until('the charge is in flight', async () => (await calls(orderId)).length > 0);
  const { status } = await send(`/orders/${orderId}/cancel`);
  expect('the charge is delayed, and the client cancels: 202', status, 202);
  const order = await untilEnded(orderId);
  expect('the order ends cancelled, and a tombstone blocks its charge', order.status, 'cancelled');
  await session.faults('payment', []);
  const released = await session.release('payment');
  say(
    `Now the charge arrives: ${released} delayed ${released === 1 ? 'call is' : 'calls are'} released.`,
  );
  const charges = (await calls(orderId)).filter(({ operation }) => operation === 'charge');
  expect(
    'each is rejected with 409 charge-voided, and has no effect',
    charges.every(({ status: code, effect }) => code === 409 && !effect),
    true,
  );
  // A cancel compensates every step, including one that was never called.
  await checkLedgers(orderId, { chargesBarred: 1, reservationsBarred: 1 });
};

const stuckCompensation: Scenario = async (session) => {
  const { title, say, post, send, expect, checkLedgers, untilEnded } = session;
  title('A compensation that needs an operator');
  await session.faults('payment', [
    { operation: 'refund', fault: 'error-before', status: 400, times: 1 },
  ]);
  const accepted = await post(SOLD_OUT, randomUUID(), 'respond-async');
  const orderId = String(accepted.json['orderId']);
  await session.untilStatus(orderId, 'needs_attention');
  say(
    'The item is sold out and the refund is rejected, so the order stays open and needs an operator.',
  );
  const { status } = await send(`/orders/${orderId}/undo/retry`, {
    step: 'payment',
    who: 'ada',
    why: 'the payment service is repaired',
  });
  expect('an operator retries the refund: 202', status, 202);
  expect('the order ends cancelled', (await untilEnded(orderId)).status, 'cancelled');
  await checkLedgers(orderId, { charges: 1, refunds: 1 });
};

export const SCENARIOS: readonly Scenario[] = [
  repeatedKey,
  duplicateStarts,
  soldOut,
  reverseOrder,
  killedWorker,
  lateCharge,
  stuckCompensation,
];
