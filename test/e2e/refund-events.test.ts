import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { heal } from '../support/heal.ts';
import { startStack, stopStack } from '../support/stack.ts';
import type { RunningStack } from '../support/stack.ts';
import { until } from '../support/until.ts';
import { startReceiver } from '../webhooks/support.ts';
import type { Event, Receiver } from '../webhooks/support.ts';

const ORDER = { userId: 'ada', amount: 3_000, currency: 'USD', paymentMethod: 'pm_refund_pending' };
const AT_ONCE = { prefer: 'respond-async' };

describe('a refund that succeeds and then fails during its call', () => {
  let stack: RunningStack;
  let receiver: Receiver;

  const place = async (body: object, headers = {}) =>
    String((await stack.post({ ...ORDER, ...body }, { headers })).json['orderId']);
  const amountRefunded = async (id: string) =>
    (await stack.get(`/orders/${id}`)).json['amountRefunded'];
  const refundCalls = async (id: string) =>
    (await stack.payment.calls(id)).filter(({ operation }) => operation === 'refund');
  const simulate = (id: string, what: string, body: object) =>
    stack.payment.json(`/demo/orders/${id}/${what}`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(body),
    });
  const endRefund = (id: string, body: object) => simulate(id, 'refund-result', body);

  /** Leaves the order with a view from between the success and the failure. */
  async function succeedAndFail(id: string): Promise<void> {
    await until(async () => (await refundCalls(id)).some(({ status }) => status !== null));
    await stack.payment.faults([{ operation: 'refund', orderId: id, fault: 'hold' }]);
    const callsBefore = (await refundCalls(id)).length;
    await endRefund(id, { status: 'succeeded' });
    await until(async () => (await amountRefunded(id)) === ORDER.amount);
    await until(async () => (await refundCalls(id)).length > callsBefore);
    await endRefund(id, { status: 'failed', notify: false });
    await stack.payment.faults([]);
    await stack.payment.release();
  }

  async function eventOf(id: string, type: string): Promise<Event['data']> {
    const find = () =>
      receiver.received
        .map(({ body }) => JSON.parse(body) as Event)
        .find((event) => event.type === type && event.data['orderId'] === id);
    await until(() => find() !== undefined);
    return find()!.data;
  }

  before(async function () {
    this.timeout(180_000);
    [stack, receiver] = await Promise.all([startStack({ SPLIT_ROLES: 'off' }), startReceiver()]);
    await stack.send('/webhook-endpoints', { body: { url: receiver.url } });
  });
  afterEach(() => heal(stack));
  after(async () => {
    await stopStack();
    receiver.close();
  });

  it('is failed in its event and in a read, and can be made again', async () => {
    const id = await place({});
    const refund = () =>
      stack.send(`/orders/${id}/refunds`, {
        body: { amount: ORDER.amount },
        headers: { ...AT_ONCE, 'idempotency-key': randomUUID() },
      });
    const path = (await refund()).headers.get('location')!;

    await succeedAndFail(id);

    assert.equal((await eventOf(id, 'refund.failed'))['status'], 'failed');
    assert.deepEqual(
      [(await stack.get(path)).json['status'], await amountRefunded(id)],
      ['failed', 0],
    );
    assert.equal((await refund()).status, 202);
  });

  it('does not count in the event of the compensation that it leaves stuck', async () => {
    const id = await place({ items: [{ sku: 'SOLD-OUT', quantity: 1 }] }, AT_ONCE);

    await succeedAndFail(id);

    assert.equal((await eventOf(id, 'order.needs_attention'))['amountRefunded'], 0);
  });

  for (const [what, staffs, failing, refunded, pending] of [
    ['leaves a paid compensation paid if it is a pending one of staff', 'pending', 0, 2_000, 0],
    ['leaves a paid compensation paid if it is a paid one of staff', 'succeeded', 0, 2_000, 0],
    ['is the compensation’s own, beside a pending one of staff', 'pending', 1, 0, 1_000],
    ['is the compensation’s own, beside a paid one of staff', 'succeeded', 1, 1_000, 0],
  ] as const) {
    it(what, async () => {
      const orderId = await placeWithStaffRefund();
      await until(async () => (await refundCalls(orderId)).some(({ status }) => status !== null));
      await stack.payment.faults([{ operation: 'refund', orderId, fault: 'hold' }]);
      const callsBefore = (await refundCalls(orderId)).length;
      const { providerRefunds } = (await stack.payment.json(`/charges/${orderId}:pay`)) as {
        providerRefunds: { id: string }[];
      };
      const [ofStaff, own] = providerRefunds.map(({ id }) => id);
      if (staffs === 'succeeded') await endRefund(orderId, { id: ofStaff, status: staffs });
      await endRefund(orderId, { id: own, status: 'succeeded' });
      await until(
        async () => (await amountRefunded(orderId)) === (staffs === 'pending' ? 2_000 : 3_000),
      );
      await until(async () => (await refundCalls(orderId)).length > callsBefore);

      await endRefund(orderId, { id: [ofStaff, own][failing], status: 'failed', notify: false });
      await stack.payment.faults([]);
      await stack.payment.release();

      const event = await eventOf(orderId, 'order.needs_attention');
      assert.deepEqual([event['amountRefunded'], event['amountPending'] ?? 0], [refunded, pending]);
    });
  }

  /** Staff refund $10, which stays pending, before the inventory rejects the order. */
  async function placeWithStaffRefund(): Promise<string> {
    await stack.inventory.faults([{ operation: 'reserve', fault: 'hold' }]);
    const id = await place({ items: [{ sku: 'SOLD-OUT', quantity: 1 }] }, AT_ONCE);
    await until(async () => (await stack.inventory.calls(id)).length > 0);
    await simulate(id, 'refunds', { amount: 1_000, pendingReason: 'processing' });
    await stack.inventory.faults([]);
    await stack.inventory.release();
    return id;
  }
});
