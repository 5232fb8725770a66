import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import proto from '@temporalio/proto';
import type { OrderDocument } from '../../../src/orders/documents.ts';
import { settlePayment } from '../../support/approval.ts';
import { heal } from '../../support/heal.ts';
import { ended, held } from '../../support/money.ts';
import { eventsOf } from '../../support/order-runs.ts';
import { replay } from '../../support/replay.ts';
import { shortTimeoutStack } from '../../support/stack.ts';
import type { RunningStack, WireResponse } from '../../support/stack.ts';
import { until } from '../../support/until.ts';

const ORDER = { userId: 'u1', amount: 1_000, paymentMethod: 'pm_requires_action' };
const NOTHING = { money: 0, reservations: 0 };
const ALL = { money: 1_000, reservations: 1 };

const idOf = ({ json }: WireResponse): string => String(json['orderId']);

describe('guarantee: a payment that needs the customer', () => {
  let stack: RunningStack;
  /** Another API, whose orders capture manually and wait for four seconds. */
  let api: string;

  before(async function () {
    this.timeout(180_000);
    stack = await shortTimeoutStack();
    api = await stack.startApi({ PAYMENT_CAPTURE: 'manual', PAYMENT_ACTION_TIMEOUT_SECONDS: '4' });
  });
  afterEach(() => heal(stack));

  const read = async (order: WireResponse, token?: string) =>
    (await stack.get(`/orders/${idOf(order)}`, token)).json as OrderDocument;
  const workflowOf = ({ json }: WireResponse) =>
    stack.temporal.workflow.getHandle(String(json['sagaId']));

  it('returns 202 with the action, waits through a crash, and is confirmed after the approval', async () => {
    const key = randomUUID();
    const pending = await stack.post(ORDER, { key });
    assert.deepEqual([pending.status, pending.json['status']], [202, 'processing']);
    const { nextAction } = pending.json;
    const repeated = await stack.post(ORDER, { key, headers: { prefer: 'wait=60' } });
    assert.deepEqual([repeated.status, repeated.json['nextAction']], [202, nextAction]);
    assert.deepEqual((await read(pending)).nextAction, nextAction);
    assert.equal((await read(pending, 'ops-token')).nextAction, null);
    assert.deepEqual(await held(stack, idOf(pending)), NOTHING);

    await stack.kill('worker');
    await settlePayment(pending, 'approve');

    const final = await stack.post(ORDER, { key, headers: { prefer: 'wait=60' } });
    assert.deepEqual([final.status, await held(stack, idOf(pending))], [201, ALL]);
    await workflowOf(pending).result();
    const history = await workflowOf(pending).fetchHistory();
    await replay('untraced', history);
    assert.ok(
      history.events?.some(
        (event) => event.workflowExecutionSignaledEventAttributes?.signalName === 'wake',
      ),
    );
    const secret = (nextAction as { url: string }).url.split('/').at(-1)!;
    const { rows } = await stack.ordersPool.query(
      'select o::text, c::text from orders o join claims c on resource_id = order_id where order_id = $1',
      [idOf(pending)],
    );
    const payloads = Buffer.from(
      proto.temporal.api.history.v1.History.encode(history).finish(),
    ).toString();
    const logs = await Promise.all((['api', 'worker', 'payment'] as const).map(stack.log));
    assert.ok(payloads.includes('pm_requires_action'));
    assert.ok(![JSON.stringify(rows), payloads, ...logs].some((text) => text.includes(secret)));
  });

  it('is declined if the customer declines', async () => {
    const pending = await stack.post(ORDER);

    await settlePayment(pending, 'decline');

    await ended(stack, idOf(pending));
    const { reason, failure, nextAction } = await read(pending);
    assert.deepEqual(
      [reason, typeof failure?.declineCode, nextAction],
      ['payment-declined', 'string', null],
    );
    assert.deepEqual(await held(stack, idOf(pending)), NOTHING);
  });

  it('is confirmed without a poll if its notification is lost', async () => {
    const pending = await stack.post(ORDER);
    const timers = async () =>
      (await eventsOf(workflowOf(pending))).filter((event) => event.timerStartedEventAttributes);
    // The deadline, the early poll, and the timer that the deadline overtakes.
    await until(async () => (await timers()).length === 3);

    const url = new URL((pending.json['nextAction'] as { url: string }).url);
    const response = await fetch(new URL(`/demo/orders/${idOf(pending)}/payment-result`, url), {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ status: 'succeeded', notify: false }),
    });
    assert.equal(response.status, 200);

    await workflowOf(pending).result();
    const events = await eventsOf(workflowOf(pending));
    assert.equal(events.filter((event) => event.timerFiredEventAttributes).length, 1);
    assert.deepEqual(await held(stack, idOf(pending)), ALL);
  });

  it('expires with 402, and a late approval takes nothing', async () => {
    const key = randomUUID();
    const pending = await stack.post(ORDER, { key, api });

    await ended(stack, idOf(pending));
    await settlePayment(pending, 'approve');

    const final = await stack.post(ORDER, { key });
    assert.deepEqual([final.status, final.json['type']], [402, '/problems/payment-expired']);
    assert.deepEqual(await held(stack, idOf(pending)), NOTHING);
  });

  it('ends paid and confirmed, or unpaid and cancelled, if the approval races a cancel or a terminate', async () => {
    const interruptions = [
      (order: WireResponse) => stack.send(`/orders/${idOf(order)}/cancel`),
      (order: WireResponse) => workflowOf(order).terminate(),
    ];
    await Promise.all(
      [...interruptions, ...interruptions].map(async (interrupt, index) => {
        const pending = await stack.post(ORDER);
        const acts = [() => settlePayment(pending, 'approve'), () => interrupt(pending)];

        await Promise.allSettled((index < 2 ? acts : acts.reverse()).map((act) => act()));

        const status = await ended(stack, idOf(pending));
        assert.deepEqual(await held(stack, idOf(pending)), status === 'confirmed' ? ALL : NOTHING);
      }),
    );
  });

  it('accepts a notification about any order without changing it', async () => {
    const confirmed = await stack.post({ ...ORDER, paymentMethod: 'pm_ok' });
    for (const orderId of [idOf(confirmed), idOf(confirmed), `ORD-${'0'.repeat(32)}`, 'other']) {
      const { status } = await fetch(`${api}/payment-notifications`, {
        method: 'POST',
        headers: { 'content-type': 'application/json' },
        body: JSON.stringify({ orderId }),
      });
      assert.equal(status, 204);
    }
    assert.deepEqual(await stack.payment.kinds(idOf(confirmed)), ['charge']);
  });

  describe('with PAYMENT_CAPTURE=manual', () => {
    const PAID = { ...ORDER, paymentMethod: 'pm_ok' };

    it('is authorized, then captured under its own key', async () => {
      await stack.payment.faults([{ operation: 'capture', fault: 'drop-after', times: 1 }]);

      const order = await stack.post(PAID, { api, headers: { prefer: 'wait=60' } });

      assert.deepEqual(
        [order.status, await stack.payment.kinds(idOf(order))],
        [201, ['authorize', 'charge']],
      );
      const keys = (await stack.payment.calls(idOf(order))).map(({ key }) => key.split(':')[1]);
      assert.deepEqual(keys, ['pay', 'cap', 'cap']);
    });

    it('needs no refund if the items are sold out', async () => {
      const order = await stack.post(
        { ...PAID, items: [{ sku: 'NO-SUCH-SKU', quantity: 1 }] },
        { api },
      );

      assert.deepEqual(
        [order.status, await stack.payment.kinds(idOf(order))],
        [422, ['authorize', 'void']],
      );
      const { steps, amountRefunded, failure } = await read(order);
      assert.deepEqual(
        [steps[0]?.compensationOutcome, amountRefunded, failure],
        ['voided', 0, { skus: ['NO-SUCH-SKU'] }],
      );
    });
  });
});
