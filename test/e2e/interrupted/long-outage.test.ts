import assert from 'node:assert/strict';
import { heal, clearFaults } from '../../support/heal.ts';
import { ended, held } from '../../support/money.ts';
import { resend, place } from '../../support/placed.ts';
import type { Placed } from '../../support/placed.ts';
import { shortDeadlineClient, shortTimeoutStack } from '../../support/stack.ts';
import type { RunningStack } from '../../support/stack.ts';
import { until } from '../../support/until.ts';

const ORDER = { userId: 'u1', amount: 1_000 };
const SOLD_OUT = { ...ORDER, items: [{ sku: 'SOLD-OUT', quantity: 1 }] };
const NOTHING = { money: 0, reservations: 0 };
const ALL = { money: 1_000, reservations: 1 };

describe('guarantee: workers can be down for longer than every timeout', () => {
  let stack: RunningStack;

  before(async function () {
    this.timeout(180_000); // builds, downloads and starts on a fresh machine
    stack = await shortTimeoutStack();
  });
  afterEach(() => heal(stack));

  it('ends every order correctly when the worker is down past the step, compensation and client deadlines', async () => {
    // Hold every attempt, so that none succeeds before the worker is suspended.
    const hold = { fault: 'hold' };
    const shortDeadlineApi = await shortDeadlineClient(stack);
    await stack.inventory.faults([{ operation: 'reserve', ...hold }]);
    const atReserve = await place(shortDeadlineApi, ORDER);
    await until(async () => (await stack.inventory.calls(atReserve.orderId)).length >= 2);
    await stack.inventory.faults([{ operation: 'reserve', orderId: atReserve.orderId, ...hold }]);
    await stack.payment.faults([{ operation: 'charge', ...hold }]);
    const atCharge = await place(shortDeadlineApi, ORDER);
    await until(async () => (await stack.payment.calls(atCharge.orderId)).length >= 2);
    await stack.payment.faults([
      { operation: 'charge', orderId: atCharge.orderId, ...hold },
      { operation: 'refund', fault: 'error-before', status: 503 },
    ]);
    const atRefund = await place(shortDeadlineApi, SOLD_OUT);
    const isRefund = ({ operation }: { operation: string }) => operation === 'refund';
    await until(
      async () => (await stack.payment.calls(atRefund.orderId)).filter(isRefund).length >= 2,
    );

    const worker = await stack.pid('worker');
    process.kill(worker, 'SIGSTOP');
    const whileSuspended = async () => {
      const notBegun = await place(stack, ORDER);
      const pending = await resend(stack, notBegun, 'wait=1');
      for (const order of [atReserve, atCharge, atRefund]) await until(() => isPastDeadline(order));
      await clearFaults(stack);
      return { notBegun, pending };
    };
    const { notBegun, pending } = await whileSuspended().finally(() => stack.kill('worker'));

    const open = [atReserve, atCharge, atRefund, notBegun];
    const ends = await Promise.all(open.map(({ orderId }) => ended(stack, orderId)));
    await Promise.all([stack.payment.release(), stack.inventory.release()]);

    assert.equal(pending.status, 202);
    // A step starts over if its retry was queued at the deadline, but not if a poll of the suspended worker had taken it.
    const [afterReserve, afterCharge, ...others] = ends;
    assert.deepEqual(others, ['cancelled', 'confirmed']);
    const responses = await Promise.all(open.map((order) => resend(stack, order, 'wait=60')));
    assert.deepEqual(
      responses.map(({ json }) => json['type'] ?? json['status']),
      [
        afterReserve === 'confirmed' ? 'confirmed' : '/problems/inventory-unavailable',
        afterCharge === 'confirmed' ? 'confirmed' : '/problems/payment-unavailable',
        '/problems/out-of-stock',
        'confirmed',
      ],
    );
    for (const [index, { orderId }] of open.entries()) {
      assert.deepEqual(await held(stack, orderId), ends[index] === 'confirmed' ? ALL : NOTHING);
    }
  }).timeout(180_000);

  /**
   * Whether the step or compensation has passed its overall deadline. If an attempt failed before
   * the worker was suspended and no retry ran in time, the last event is a failure instead of a
   * timeout.
   */
  async function isPastDeadline({ sagaId }: Placed): Promise<boolean> {
    const { events } = await stack.temporal.workflow.getHandle(sagaId).fetchHistory();
    return (events ?? []).some((event) =>
      Boolean(event.activityTaskTimedOutEventAttributes ?? event.activityTaskFailedEventAttributes),
    );
  }
});
