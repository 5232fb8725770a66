import assert from 'node:assert/strict';
import { command } from '../cli/command.ts';
import { ORDER, SOLD_OUT } from '../faults/orders.ts';
import { heal } from '../support/heal.ts';
import { ended } from '../support/money.ts';
import { place } from '../support/placed.ts';
import { resetToStart } from '../support/reset.ts';
import { sharedStack } from '../support/stack.ts';
import type { RunningStack } from '../support/stack.ts';
import { until } from '../support/until.ts';
import { startReceiver, verify } from './support.ts';
import type { Receiver, Respond } from './support.ts';

interface Registration {
  readonly login?: string;
  readonly events?: readonly string[];
}

describe('webhooks, on the servers of npm start,', () => {
  let stack: RunningStack;
  const cleanUps: (() => Promise<void>)[] = [];

  const api = (path: string): string => `http://127.0.0.1:${stack.env['PORT'] ?? ''}${path}`;
  const deliveriesOf = async (orderId: unknown, token?: string) =>
    (await stack.get(`/orders/${String(orderId)}/deliveries`, token)).json['deliveries'] as {
      type: string;
      status: string;
    }[];
  const workflows = async () =>
    (await stack.temporal.workflow.count(`WorkflowType = 'deliverWebhook'`)).count;

  async function subscribe(
    respond?: Respond,
    { login = '', events }: Registration = {},
  ): Promise<Receiver & { secret: string }> {
    const receiver = await startReceiver(respond);
    const { json } = await stack.send('/webhook-endpoints', {
      body: { url: receiver.url.replace('//', `//${login}`), events },
    });
    cleanUps.push(async () => {
      const headers = { authorization: 'Bearer demo-token' };
      await fetch(api(`/webhook-endpoints/${String(json['id'])}`), { method: 'DELETE', headers });
      receiver.close();
    });
    return { ...receiver, secret: String(json['secret']) };
  }

  before(async function () {
    this.timeout(180_000); // builds, downloads and starts on a fresh machine
    stack = await sharedStack();
  });
  afterEach(() => Promise.all(cleanUps.splice(0).map((cleanUp) => cleanUp())));

  it('carry the order’s document, and cost no workflow if they are accepted at once', async () => {
    const { received, secret } = await subscribe(undefined, {
      events: ['order.confirmed', 'order.cancelled'],
    });
    const before = await workflows();
    const other = await stack.post(ORDER, { token: 'other-token' });

    for (const [index, [body, type]] of (
      [
        [ORDER, 'order.confirmed'],
        [SOLD_OUT, 'order.cancelled'],
      ] as const
    ).entries()) {
      const { orderId } = (await stack.post(body)).json;
      await until(() => received.length > index);

      const event = verify(secret, received[index]!);
      assert.equal(event.type, type);
      assert.deepEqual(event.data, (await stack.get(`/orders/${String(orderId)}`)).json);
    }

    assert.equal(await workflows(), before);
    assert.deepEqual(await deliveriesOf(other.json['orderId'], 'other-token'), []);
  });

  for (const [body, type, statuses] of [
    [ORDER, 'order.confirmed', ['processing', 'confirmed']],
    [SOLD_OUT, 'order.cancelled', ['compensating', 'cancelled']],
    [SOLD_OUT, 'order.failed', ['processing', 'cancelled']],
    [
      { ...ORDER, paymentMethod: 'pm_requires_action' },
      'order.requires_action',
      ['processing', 'processing'],
    ],
  ] as const) {
    it(`make an order wait while its ${type} cannot be written`, async () => {
      const { received, secret } = await subscribe(undefined, { events: [type] });
      const sql = (text: string) => stack.ordersPool.query(text);
      const statusOf = async (id: string) => (await stack.get(`/orders/${id}`)).json['status'];
      await sql('alter table webhook_events add constraint broken check (false) not valid');
      let orderId: string;

      try {
        const { json } = await stack.post(body, { headers: { prefer: 'respond-async, wait=0' } });
        orderId = String(json['orderId']);
        const handle = stack.temporal.workflow.getHandle(String(json['sagaId']));
        await until(async () => {
          const { raw } = await handle.describe();
          return (raw.pendingActivities ?? []).some(
            ({ attempt, lastFailure }) => attempt! > 2 && lastFailure?.message?.includes('broken'),
          );
        });
        assert.equal(await statusOf(orderId), statuses[0]);
      } finally {
        await sql('alter table webhook_events drop constraint broken');
      }

      await until(() => received.length > 0);
      const event = verify(secret, received[0]!);
      assert.deepEqual([event.type, event.data['orderId']], [type, orderId]);
      await until(async () => (await statusOf(orderId)) === statuses[1]);
    });
  }

  describe('report a failure once, as soon as it is decided:', () => {
    let receiver: Awaited<ReturnType<typeof subscribe>>;

    async function failureOf(orderId: unknown): Promise<unknown[]> {
      const find = () =>
        receiver.received
          .map((one) => verify(receiver.secret, one))
          .find(({ type, data }) => type === 'order.failed' && data['orderId'] === orderId);
      await until(() => find() !== undefined);
      const { status, reason, failure } = find()!.data;
      return [status, reason, failure];
    }

    async function assertEnds(orderId: string): Promise<void> {
      assert.equal(await ended(stack, orderId), 'cancelled');
      const types = (await deliveriesOf(orderId)).map(({ type }) => type);
      assert.deepEqual(types.sort(), ['order.cancelled', 'order.failed']);
    }

    beforeEach(async () => {
      receiver = await subscribe(undefined, { events: ['order.failed', 'order.cancelled'] });
    });
    afterEach(() => heal(stack));

    it('a decline, also if its workflow is reset', async () => {
      const { json } = await stack.post({ ...ORDER, paymentMethod: 'pm_declined' });
      const [orderId, sagaId] = [String(json['orderId']), String(json['sagaId'])];

      const [, ...why] = await failureOf(orderId);
      await resetToStart(stack.temporal, sagaId);
      await stack.temporal.workflow.getHandle(sagaId).result();

      assert.deepEqual(why, ['payment-declined', { declineCode: 'generic_decline' }]);
      await assertEnds(orderId);
    });

    it('a sold-out order whose refund is pending', async () => {
      const { orderId } = await place(stack, { ...SOLD_OUT, paymentMethod: 'pm_refund_pending' });

      const failure = await failureOf(orderId);

      assert.deepEqual(failure, ['compensating', 'out-of-stock', { skus: ['SOLD-OUT'] }]);
      const { status, reason } = (await stack.get(`/orders/${orderId}`)).json;
      assert.deepEqual([status, reason], ['compensating', 'out-of-stock']);
      await until(async () =>
        (await stack.payment.calls(orderId)).some(
          ({ operation, status }) => operation === 'refund' && status !== null,
        ),
      );
      await stack.payment.json(`/demo/orders/${orderId}/refund-result`, {
        method: 'POST',
        headers: { 'content-type': 'application/json' },
        body: '{"status":"succeeded"}',
      });
      await assertEnds(orderId);
    });

    for (const how of ['cancel', 'repair'] as const) {
      it(`a ${how} while the payment service is down`, async () => {
        await stack.payment.faults(
          ['charge', 'refund'].map((operation) => ({ operation, fault: 'error-before' })),
        );
        const { orderId, sagaId } = await place(stack, ORDER);
        await until(async () => (await stack.payment.calls(orderId)).length > 0);

        if (how === 'repair') await stack.temporal.workflow.getHandle(sagaId).terminate();
        await stack.send(`/orders/${orderId}/cancel`);

        assert.deepEqual(await failureOf(orderId), ['compensating', 'order-cancelled', null]);
        await stack.payment.faults([]);
        await assertEnds(orderId);
      });
    }
  });

  it('follow an order from its pending payment to its refund', async () => {
    const { received, secret } = await subscribe();
    const event = async (index: number) => {
      await until(() => received.length > index);
      return verify(secret, received[index]!);
    };

    const { json } = await stack.post({
      ...ORDER,
      paymentMethod: 'pm_requires_action',
      metadata: { cart: '7' },
    });
    const pending = await event(0);
    const { url } = json['nextAction'] as { url: string };
    await fetch(url, {
      method: 'POST',
      body: new URLSearchParams({ result: 'approve' }),
      redirect: 'manual',
    });
    const confirmed = await event(1);
    const refunds = `/orders/${String(json['orderId'])}/refunds`;
    const headers = {
      authorization: 'Bearer demo-token',
      'content-type': 'application/json',
      'idempotency-key': 'a',
    };
    await fetch(api(refunds), { method: 'POST', headers, body: '{"amount": 1}' });
    const refunded = await event(2);

    assert.deepEqual([pending.type, pending.data['nextAction']], ['order.requires_action', null]);
    assert.deepEqual(
      [confirmed.type, confirmed.data['metadata']],
      ['order.confirmed', { cart: '7' }],
    );
    assert.equal(refunded.type, 'refund.succeeded');
    assert.deepEqual({ refunds: [refunded.data] }, (await stack.get(refunds)).json);
  });

  it('carry Basic credentials, and are reported without them if a receiver returns 410', async () => {
    const { received } = await subscribe((response) => response.writeHead(410).end(), {
      login: 'jo:hunter%402@',
    });
    const metrics = async () => (await fetch(api('/metrics'))).text();

    await stack.post(ORDER);
    await until(async () =>
      (await metrics()).includes('order_saga_webhook_endpoints{state="disabled"} 1'),
    );

    const { out } = await command(stack.env, ['doctor']);
    assert.equal(received[0]?.headers['authorization'], `Basic ${btoa('jo:hunter@2')}`);
    assert.match(out, /^warn +webhook endpoints +we_\w+ of demo is disabled\n.*recover/m);
    assert.doesNotMatch(out + (await metrics()), /hunter/);
  });

  it('are retried and counted, while a hanging receiver holds up no order', async () => {
    const hanging = await subscribe(() => undefined);
    const flaky = await subscribe((response, count) =>
      response.writeHead(count === 1 ? 503 : 200).end(),
    );

    const placed = await Promise.all(Array.from({ length: 12 }, () => stack.post(ORDER)));
    await until(() => hanging.received.length >= 10);
    placed.push(await stack.post(ORDER));
    await until(() => flaky.received.length >= 14);

    assert.deepEqual(new Set(placed.map(({ status }) => status)), new Set([201]));
    assert.equal(new Set(flaky.received.map(({ headers }) => headers['webhook-id'])).size, 13);
    const metrics = await (await fetch(api('/metrics'))).text();
    assert.match(metrics, /^order_saga_webhook_attempts_total\{result="rejected"\} [1-9]/m);
  });
});
