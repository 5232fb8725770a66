import assert from 'node:assert/strict';
import { heal } from '../../support/heal.ts';
import { held } from '../../support/money.ts';
import { resend, place } from '../../support/placed.ts';
import { shortTimeoutStack } from '../../support/stack.ts';
import type { RunningStack } from '../../support/stack.ts';
import { until } from '../../support/until.ts';
import { bytesOf } from '../../support/wire.ts';

const ORDER = { userId: 'u1', amount: 1_000 };
const SOLD_OUT = { ...ORDER, items: [{ sku: 'SOLD-OUT', quantity: 1 }] };
const WAIT = 'wait=60';
const NOTHING = { money: 0, reservations: 0 };
const ALL = { money: 1_000, reservations: 1 };

describe('guarantee: orders end even if Temporal loses their workflows', () => {
  let stack: RunningStack;

  before(async function () {
    this.timeout(180_000); // builds, downloads and starts on a fresh machine
    stack = await shortTimeoutStack();
  });
  afterEach(() => heal(stack));

  it('ends every order correctly, with the same keys, when Temporal loses its data', async () => {
    const bought = await place(stack, ORDER);
    const soldOut = await place(stack, SOLD_OUT);
    const responses = [await resend(stack, bought, WAIT), await resend(stack, soldOut, WAIT)];
    const failing = { operation: 'refund', fault: 'error-before', status: 503 };
    await stack.payment.faults([failing]);
    const atRefund = await place(stack, SOLD_OUT);
    await until(async () => (await stack.payment.calls(atRefund.orderId)).length > 1);
    await stack.inventory.faults([{ operation: 'reserve', fault: 'hold' }]);
    const atReserve = await place(stack, ORDER);
    await until(async () => (await stack.inventory.calls(atReserve.orderId)).length > 0);
    // Add this fault last, because it would hold the other orders too.
    await stack.payment.faults([failing, { operation: 'charge', fault: 'hold' }]);
    const atCharge = await place(stack, ORDER);
    await until(async () => (await stack.payment.calls(atCharge.orderId)).length > 0);

    await stack.loseTemporal();
    await heal(stack);

    // No client retries. The reconciler's Schedule was lost too, so the worker must recreate it.
    const open = [atCharge, atReserve, atRefund];
    for (const { orderId } of open) await until(() => hasEnded(orderId));
    const again = [await resend(stack, bought, WAIT), await resend(stack, soldOut, WAIT)];
    assert.deepEqual(again.map(bytesOf), responses.map(bytesOf));
    const ends = await Promise.all(open.map((order) => resend(stack, order, WAIT)));
    assert.deepEqual(
      ends.map(({ status }) => status),
      [201, 201, 422],
    );
    for (const { orderId } of [bought, atCharge, atReserve]) {
      assert.deepEqual(await held(stack, orderId), ALL);
      assert.deepEqual(await keysOf(orderId), [`${orderId}:inv`, `${orderId}:pay`]);
    }
    for (const { orderId } of [soldOut, atRefund]) {
      assert.deepEqual(await held(stack, orderId), NOTHING);
      assert.deepEqual(await stack.payment.kinds(orderId), ['charge', 'refund']);
    }
  }).timeout(180_000);

  async function hasEnded(orderId: string): Promise<boolean> {
    const { status } = (await stack.get(`/orders/${orderId}`)).json;
    return status === 'confirmed' || status === 'cancelled';
  }

  /** Returns the keys of the order's entries in both ledgers. */
  async function keysOf(orderId: string): Promise<string[]> {
    const lines = await Promise.all([
      stack.payment.ledger(orderId),
      stack.inventory.ledger(orderId),
    ]);
    return lines
      .flat()
      .map(({ key }) => key)
      .sort();
  }
});
