import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { clearFaults } from '../support/heal.ts';
import { sharedStack } from '../support/stack.ts';
import type { RunningStack } from '../support/stack.ts';
import { untilLogged } from '../support/stack-log.ts';

const ORDER = { userId: 'u1', amount: 1_000 };
const SOLD_OUT = { ...ORDER, items: [{ sku: 'SOLD-OUT', quantity: 1 }] };

describe('guarantee: a failed order is compensated exactly', () => {
  let stack: RunningStack;

  before(async function () {
    this.timeout(180_000); // builds, downloads and starts on a fresh machine
    stack = await sharedStack();
  });

  afterEach(() => clearFaults(stack));

  it('refunds the charge once when the items are sold out', async () => {
    const key = randomUUID();
    const response = await stack.post(SOLD_OUT, { key });
    const again = await stack.post(SOLD_OUT, { key });

    assert.equal(response.status, 422);
    assert.equal(response.json['type'], '/problems/out-of-stock');
    assert.deepEqual([again.status, again.text], [422, response.text]);
    assert.equal(again.headers.get('idempotent-replayed'), 'true');
    const orderId = String(response.json['orderId']);
    assert.deepEqual(
      (await stack.payment.ledger(orderId)).map(({ kind, key: keyOf, amount }) => [
        kind,
        keyOf,
        amount,
      ]),
      [
        ['charge', `${orderId}:pay`, 1_000],
        ['refund', `${orderId}:comp:pay`, 1_000],
      ],
    );
    assert.deepEqual(await stack.inventory.kinds(orderId), []);
  });

  it('neither refunds nor reserves for a payment that was declined', async () => {
    const response = await stack.post({ ...ORDER, paymentMethod: 'pm_declined' });

    assert.equal(response.status, 402);
    const orderId = String(response.json['orderId']);
    const calls = await callsOf(stack, orderId);
    assert.deepEqual(
      new Set(calls),
      new Set(['charge', ...compensationOfRejected(calls, 'charge')]),
    );
    assert.deepEqual(await stack.payment.kinds(orderId), []);
    assert.deepEqual(await stack.inventory.kinds(orderId), []);
  });

  it('refunds once when the refund runs twice, and logs that it skipped one', async () => {
    // The first refund takes effect but its response is lost, so the compensation runs again.
    await stack.payment.faults([{ operation: 'refund', fault: 'drop-after', times: 1 }]);

    const response = await stack.post(SOLD_OUT);

    assert.equal(response.status, 422);
    const orderId = String(response.json['orderId']);
    const calls = await callsOf(stack, orderId);
    const expected = ['charge', 'refund', 'reserve', ...compensationOfRejected(calls, 'reserve')];
    assert.deepEqual(new Set(calls), new Set(expected));
    assert.ok(calls.filter((one) => one === 'refund').length >= 2);
    assert.deepEqual(await stack.payment.kinds(orderId), ['charge', 'refund']);
    await untilLogged(stack, 'worker', [
      `${orderId}:comp:pay`,
      'refund skipped (already compensated)',
    ]);
  });
});

/**
 * A rejected step is compensated only if a slow response caused a retry, because the first call may
 * then have taken effect.
 */
function compensationOfRejected(
  calls: readonly string[],
  step: 'charge' | 'reserve',
): readonly string[] {
  if (calls.filter((one) => one === step).length < 2) return [];
  return [step === 'charge' ? 'refund' : 'release'];
}

async function callsOf({ payment, inventory }: RunningStack, orderId: string): Promise<string[]> {
  const calls = await Promise.all([payment.calls(orderId), inventory.calls(orderId)]);
  return calls.flat().map(({ operation }) => operation);
}
