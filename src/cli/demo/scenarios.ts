import { randomUUID } from 'node:crypto';
import { slugOf } from '../../client/errors.js';
import { until } from './stack.js';
import type { DemoSession } from './session.js';

const ORDER = { userId: 'ada', amount: 1_000 };
const SOLD_OUT = { ...ORDER, items: [{ sku: 'SOLD-OUT', quantity: 1 }] };

const CONFIRMED = { charges: 1, reservations: 1 };

type Scenario = (session: DemoSession) => Promise<void>;

/** Sends one key eleven times with the same order, and once with a different one. */
const repeatedKey: Scenario = async ({ title, say, post, expect, checkLedgers }) => {
  const key = randomUUID();
  title('An order');
  const first = await post(ORDER, key);
  const orderId = String(first.json['orderId']);
  expect(`201 confirmed: ${orderId}`, [first.status, first.json['status']], [201, 'confirmed']);
  await checkLedgers(orderId, CONFIRMED);

  title('The same key again, ten times at once');
  const again = await Promise.all(Array.from({ length: 10 }, () => post(ORDER, key)));
  const replayed = again.filter(
    ({ status, headers }) => status === 201 && headers.get('idempotent-replayed') === 'true',
  );
  expect('all ten replay the first response', replayed.length, 10);
  expect(
    'all ten name the same order',
    [...new Set(again.map(({ json }) => json['orderId']))],
    [orderId],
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
  soldOut,
  killedWorker,
  lateCharge,
  stuckCompensation,
];
