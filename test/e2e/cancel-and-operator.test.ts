import assert from 'node:assert/strict';
import { heal } from '../support/heal.ts';
import { ended, held } from '../support/money.ts';
import { shortTimeoutStack } from '../support/stack.ts';
import type { RunningStack } from '../support/stack.ts';
import { untilLogged } from '../support/stack-log.ts';
import { until } from '../support/until.ts';

const ORDER = { userId: 'u1', amount: 1_000 };
const SOLD_OUT = { ...ORDER, items: [{ sku: 'SOLD-OUT', quantity: 1 }] };
const ASYNC = { prefer: 'respond-async' };
const NOTHING = { money: 0, reservations: 0 };
const OPS = 'ops-token';

interface StepView {
  readonly name: string;
  readonly compensationState: string;
  readonly interventions?: readonly {
    readonly action: string;
    readonly who: string;
    readonly operator?: string;
    readonly why: string;
  }[];
}

describe('guarantee: an order can be cancelled, and an operator can end a stuck compensation', () => {
  let stack: RunningStack;

  before(async function () {
    this.timeout(180_000); // builds, downloads and starts on a fresh machine
    stack = await shortTimeoutStack();
  });
  afterEach(() => heal(stack));

  for (const operation of ['charge', 'reserve'] as const) {
    it(`cancels an order whose ${operation} is in flight, and accepts repeated cancels`, async () => {
      const service = operation === 'charge' ? stack.payment : stack.inventory;
      await service.faults([{ operation, fault: 'hold' }]);
      const accepted = await stack.post(ORDER, { headers: ASYNC });
      const orderId = String(accepted.json['orderId']);
      await until(async () => (await service.calls(orderId)).length >= 2);

      const first = await stack.send(`/orders/${orderId}/cancel`);
      const second = await stack.send(`/orders/${orderId}/cancel`, { body: {} });
      const status = await ended(stack, orderId);
      const third = await stack.send(`/orders/${orderId}/cancel`);

      assert.deepEqual([first.status, second.status, third.status], [202, 202, 202]);
      assert.equal(status, 'cancelled');
      assert.equal((await stack.get(`/orders/${orderId}`)).json['reason'], 'order-cancelled');
      assert.deepEqual(await held(stack, orderId), NOTHING);
    });
  }

  it('rejects the cancel of a confirmed order and of an unknown one', async () => {
    const { json } = await stack.post(ORDER);
    const path = `/orders/${String(json['orderId'])}/cancel`;

    const late = await stack.send(path);
    const unknown = await stack.send(`/orders/ORD-${'0'.repeat(32)}/cancel`);
    const withBody = await stack.send(path, { body: { because: 'x' } });

    assert.deepEqual([late.status, late.json['type']], [409, '/problems/order-not-cancellable']);
    assert.equal(unknown.status, 404);
    assert.equal(withBody.status, 400);
  });

  it('accepts a cancel while Temporal is down, and compensates when it is back', async () => {
    await stack.payment.faults([{ operation: 'charge', fault: 'hold' }]);
    const accepted = await stack.post(ORDER, { headers: ASYNC });
    const orderId = String(accepted.json['orderId']);
    await until(async () => (await stack.payment.calls(orderId)).length > 0);
    const taken = await stack.whileTemporalIsSuspended(() =>
      stack.send(`/orders/${orderId}/cancel`),
    );
    assert.equal(taken.status, 202);

    assert.equal(await ended(stack, orderId), 'cancelled');
    assert.deepEqual(await held(stack, orderId), NOTHING);
  });

  it('keeps an order open and flagged while a compensation fails, and ends it when the service recovers', async () => {
    // The reservation succeeds but its response is lost, so both steps are compensated.
    await stack.inventory.faults([
      { operation: 'reserve', fault: 'drop-after' },
      { operation: 'release', fault: 'error-before', status: 503 },
    ]);
    const response = await stack.post(ORDER, { headers: { prefer: 'respond-async' } });
    assert.equal(response.status, 202);
    const orderId = String(response.json['orderId']);
    await until(async () => (await stack.inventory.kinds(orderId)).includes('reserve'));
    await stack.send(`/orders/${orderId}/cancel`);
    const statusOf = async () => (await stack.get(`/orders/${orderId}`)).json['status'];
    await until(async () => (await statusOf()) === 'needs_attention');
    // The other compensation still runs.
    await until(async () => (await stack.payment.kinds(orderId)).includes('refund'));
    assert.deepEqual(await stack.inventory.kinds(orderId), ['reserve']);

    await stack.inventory.faults([]);

    await until(async () => (await statusOf()) === 'cancelled');
    assert.deepEqual(await stack.payment.kinds(orderId), ['charge', 'refund']);
    assert.deepEqual(await stack.inventory.kinds(orderId), ['reserve', 'release']);
  });

  it('shows a compensation that needs an operator, retries it on request, and records who asked', async () => {
    const orderId = await stuckOrder();
    const command = { step: 'payment', who: 'ada', why: 'the payment service is repaired' };
    assert.deepEqual(await held(stack, orderId), { money: 1_000, reservations: 0 });
    const [entry] = await untilLogged(stack, 'worker', ['an undo needs a person', orderId]);
    assert.deepEqual([entry?.['step'], entry?.['amountAtRiskMinor']], ['payment', 1_000]);
    assert.match(String(entry?.['cause']), /returned 400/);

    await stack.payment.faults([]);
    const response = await stack.send(`/orders/${orderId}/undo/retry`, {
      token: OPS,
      body: command,
    });

    assert.equal(response.status, 202);
    assert.equal(await ended(stack, orderId), 'cancelled');
    assert.deepEqual(await held(stack, orderId), NOTHING);
    const { json } = await stack.get(`/orders/${orderId}`, OPS);
    assert.equal(json['reason'], 'out-of-stock');
    const [payment] = json['steps'] as readonly StepView[];
    assert.equal(payment?.compensationState, 'done');
    assert.deepEqual(
      payment.interventions?.map(({ action, who, operator, why }) => [action, who, operator, why]),
      [['retry', 'ada', 'ops', command.why]],
    );
  });

  it('cancels an order whose steps succeed after its cancel was accepted', async () => {
    await stack.payment.faults([{ operation: 'charge', fault: 'hold' }]);
    const accepted = await stack.post(ORDER, { headers: ASYNC });
    const orderId = String(accepted.json['orderId']);
    await until(async () => (await stack.payment.calls(orderId)).length > 0);

    const cancelled = await stack.send(`/orders/${orderId}/cancel`);
    await heal(stack);

    assert.equal(cancelled.status, 202);
    assert.equal(await ended(stack, orderId), 'cancelled');
    assert.deepEqual(await held(stack, orderId), NOTHING);
  });

  it('ends an order whose compensation an operator has resolved, and shows that to its client', async () => {
    const orderId = await stuckOrder();

    const response = await stack.send(`/orders/${orderId}/undo/resolve`, {
      token: OPS,
      body: { step: 'payment', why: 'refunded by bank transfer', paidOutside: true },
    });

    assert.equal(response.status, 202);
    assert.equal(await ended(stack, orderId), 'cancelled');
    const { json } = await stack.get(`/orders/${orderId}`);
    assert.equal(json['reason'], 'resolved-by-operator');
    const [payment] = json['steps'] as readonly StepView[];
    assert.equal(payment?.compensationState, 'resolved');
    assert.equal(payment.interventions?.[0]?.who, 'ops');
  });

  it('accepts a resolve only with an operator token, and only for a stuck compensation', async () => {
    const { json } = await stack.post(SOLD_OUT);
    const path = `/orders/${String(json['orderId'])}/undo/resolve`;
    const body = { step: 'payment', why: 'because' };

    const asTenant = await stack.send(path, { body });
    const notStuck = await stack.send(path, { token: OPS, body });
    const noReason = await stack.send(path, { token: OPS, body: { step: 'payment' } });

    assert.deepEqual([asTenant.status, notStuck.status, noReason.status], [403, 409, 400]);
  });

  it('does not apply the resolve of a finished order to the next order with its key', async () => {
    const earlier = String((await stack.post(SOLD_OUT)).json['orderId']);
    const later = await stuckOrder();
    // Simulate a key that is reused after it expired: both orders have the same workflow ID.
    await stack.ordersPool.query(
      `update orders set workflow_id = later.workflow_id from orders as later
       where orders.order_id = $1 and later.order_id = $2`,
      [earlier, later],
    );
    const resolve = (orderId: string) =>
      stack.send(`/orders/${orderId}/undo/resolve`, {
        token: OPS,
        body: { step: 'payment', why: 'refunded by bank transfer', paidOutside: true },
      });

    const [onEarlier, onLater] = [await resolve(earlier), await resolve(later)];

    assert.deepEqual([onEarlier.status, onLater.status], [409, 202]);
    assert.equal(await ended(stack, later), 'cancelled');
  });

  /** Places a sold-out order whose refund fails until it needs an operator. */
  async function stuckOrder(): Promise<string> {
    await stack.payment.faults([{ operation: 'refund', fault: 'error-before', status: 400 }]);
    const accepted = await stack.post(SOLD_OUT, { headers: ASYNC });
    const orderId = String(accepted.json['orderId']);
    await until(async () => {
      const { json } = await stack.get(`/orders/${orderId}`);
      return json['status'] === 'needs_attention';
    });
    // Operators use this query in the Web UI.
    await until(async () => {
      const query = `OrderStatus = 'needs_attention' and OrderId = '${orderId}'`;
      for await (const workflow of stack.temporal.workflow.list({ query })) {
        return workflow.type === 'placeOrder';
      }
      return false;
    });
    return orderId;
  }
});
