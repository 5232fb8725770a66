import assert from 'node:assert/strict';
import { clearFaults } from '../../support/heal.ts';
import { ended, held } from '../../support/money.ts';
import { shortTimeoutStack } from '../../support/stack.ts';
import type { RunningStack, WireResponse } from '../../support/stack.ts';
import { until } from '../../support/until.ts';

const ORDER = { userId: 'u1', amount: 1_000 };

describe('guarantee: a cancelled workflow is either fully compensated or confirmed', () => {
  let stack: RunningStack;

  before(async function () {
    this.timeout(180_000); // builds, downloads and starts on a fresh machine
    stack = await shortTimeoutStack();
  });
  afterEach(() => clearFaults(stack));

  for (const operation of ['charge', 'reserve'] as const) {
    it(`compensates an order that is cancelled while its ${operation} is in flight, and blocks the late call`, async () => {
      const service = operation === 'charge' ? stack.payment : stack.inventory;
      await service.faults([{ operation, fault: 'hold' }]);
      const accepted = await stack.post(ORDER, { headers: { prefer: 'respond-async' } });
      const orderId = String(accepted.json['orderId']);
      await until(async () => (await service.calls(orderId)).length > 0);

      await cancel(accepted);
      const status = await ended(stack, orderId);
      await service.release();

      assert.equal(status, 'cancelled');
      const document = (await stack.get(`/orders/${orderId}`)).json;
      assert.equal(document['reason'], 'order-cancelled');
      assert.deepEqual(await service.kinds(orderId), ['void']);
      assert.deepEqual(await held(stack, orderId), { money: 0, reservations: 0 });
    });
  }

  it('compensates the calls of a dead worker if the cancel arrives before their retry', async () => {
    await stack.inventory.faults([{ operation: 'reserve', fault: 'hold' }]);
    const accepted = await stack.post(ORDER, { headers: { prefer: 'respond-async' } });
    const orderId = String(accepted.json['orderId']);
    await until(async () => (await stack.inventory.calls(orderId)).length > 0);

    await stack.whileDown('worker', () => cancel(accepted));
    const status = await ended(stack, orderId);
    await stack.inventory.release();

    assert.equal(status, 'cancelled');
    assert.deepEqual(await stack.payment.kinds(orderId), ['charge', 'refund']);
    assert.deepEqual(await held(stack, orderId), { money: 0, reservations: 0 });
  });

  it('compensates an order with local steps that is stopped during a slow payment', async () => {
    const api = await stack.startApi({ STEP_EXECUTION: 'local', STEP_TIMEOUT_MS: '60000' });
    await stack.payment.faults([{ operation: 'charge', fault: 'hold' }]);
    const handleOf = ({ json }: WireResponse) =>
      stack.temporal.workflow.getHandle(String(json['sagaId']));
    const stops = [
      (order: WireResponse) => handleOf(order).terminate(),
      (order: WireResponse) => handleOf(order).cancel(),
      ({ json }: WireResponse) => stack.send(`/orders/${String(json['orderId'])}/cancel`),
      () => Promise.resolve(),
    ];
    const orderIds = await Promise.all(
      stops.map(async (stop) => {
        const accepted = await stack.post(ORDER, { api, headers: { prefer: 'respond-async' } });
        const orderId = String(accepted.json['orderId']);
        await until(async () => (await stack.payment.calls(orderId)).length > 0);
        const { startTime } = await handleOf(accepted).describe();
        await until(() => Date.now() - startTime.getTime() > 5_000);
        await stop(accepted);
        return orderId;
      }),
    );

    await stack.payment.release();

    assert.deepEqual(await Promise.all(orderIds.map((id) => ended(stack, id))), [
      'cancelled',
      'cancelled',
      'cancelled',
      'confirmed',
    ]);
    for (const orderId of orderIds.slice(0, -1))
      assert.deepEqual(await held(stack, orderId), { money: 0, reservations: 0 });
  });

  it('finishes a compensation that is cancelled twice', async () => {
    await stack.payment.faults([{ operation: 'refund', fault: 'error-before' }]);
    const accepted = await stack.post(
      { ...ORDER, items: [{ sku: 'SOLD-OUT', quantity: 1 }] },
      { headers: { prefer: 'respond-async' } },
    );
    const orderId = String(accepted.json['orderId']);
    await until(async () => (await stack.payment.calls(orderId)).length >= 2);

    await stack.send(`/orders/${orderId}/cancel`);
    await stack.send(`/orders/${orderId}/cancel`);
    await clearFaults(stack);

    assert.equal(await ended(stack, orderId), 'cancelled');
    // The workflow itself must complete. If it abandoned the compensation, a repair would hide
    // that.
    await stack.temporal.workflow.result(String(accepted.json['sagaId']));
    assert.deepEqual(await stack.payment.kinds(orderId), ['charge', 'refund']);
  });

  const cancel = ({ json }: WireResponse) =>
    stack.temporal.workflow.getHandle(String(json['sagaId'])).cancel();
});
