import assert from 'node:assert/strict';
import { ended } from '../../support/money.ts';
import { shortTimeoutStack } from '../../support/stack.ts';
import type { RunningStack } from '../../support/stack.ts';
import { IS_DOWN, placeWithFault, REJECTS, SOLD_OUT } from '../../support/stuck-money.ts';
import type { StuckOrder } from '../../support/stuck-money.ts';
import { until } from '../../support/until.ts';
import { apiClient } from '../../support/wire.ts';
import { startReceiver } from '../../webhooks/support.ts';
import type { Event, Receiver } from '../../webhooks/support.ts';

const OUTSIDE = { paidOutside: true };

describe('a stuck call that returns money of an order of 3000', () => {
  let stack: RunningStack;
  let receiver: Receiver;
  let endpoint: string;

  before(async () => {
    [stack, receiver] = await Promise.all([shortTimeoutStack(), startReceiver()]);
    const { json } = await stack.send('/webhook-endpoints', { body: { url: receiver.url } });
    endpoint = `/webhook-endpoints/${String(json['id'])}`;
  });
  afterEach(() => stack.payment.faults([]));
  after(async () => {
    await fetch(`http://127.0.0.1:${stack.env['PORT'] ?? ''}${endpoint}`, {
      method: 'DELETE',
      headers: { authorization: 'Bearer demo-token' },
    });
    receiver.close();
  });

  const announced = ({ orderId }: StuckOrder, type = 'refund.succeeded') =>
    receiver.received
      .map(({ body }) => JSON.parse(body) as Event)
      .filter((event) => event.type === type && event.data['orderId'] === orderId)
      .map(({ data }) => data['amount'] as number)
      .sort((one, other) => one - other);

  /** The order, its list of refunds, its events, `explain` and `audit` all have these amounts as refunded. */
  async function assertRefunded(order: StuckOrder, amounts: number[]): Promise<void> {
    const listed = async () =>
      (await order.refunds())
        .filter(({ status }) => status === 'succeeded')
        .map(({ amount }) => amount);
    await until(
      async () =>
        (await listed()).length === amounts.length && announced(order).length >= amounts.length,
    );
    assert.deepEqual(
      [(await listed()).sort((one, other) => one - other), announced(order)],
      [amounts, amounts],
    );
    assert.equal(
      (await order.read()).amountRefunded,
      amounts.reduce((sum, one) => sum + one),
    );
    await order.assertAgreed();
  }

  /** Counts the attempts that the guard has stopped. */
  async function timesStopped(refundId: string): Promise<number> {
    const { rows } = await stack.ordersPool.query<{ id: string }>(
      'select workflow_id as id from order_refunds where refund_id = $1',
      [refundId],
    );
    const { events } = await stack.temporal.workflow.getHandle(rows[0]!.id).fetchHistory();
    return events!.filter((one) =>
      one.activityTaskFailedEventAttributes?.failure?.message?.startsWith('Not sent'),
    ).length;
  }

  describe('beside a refund from the dashboard', () => {
    it('sends neither of two refunds that it has paid together, and counts it once for their resolves', async () => {
      const order = await placeWithFault(stack, {}, IS_DOWN);
      const both = await Promise.all([order.stickRefund(1_000), order.stickRefund(500)]);
      await order.atProvider('refunds', { amount: 1_500 });
      await stack.payment.faults([]);

      await order.cli('ops', 'retry-refund', '--all', '--why', 'the outage is over');
      for (const refund of both) await refund.act('retry');
      for (const refund of both)
        await refund.untilError(/^Not sent: someone has made a refund of \$15.00/);
      assert.deepEqual([await order.paid(), announced(order)], [[1_500], []]);

      for (const refund of both) await refund.act('resolve');

      await assertRefunded(order, [500, 1_000]);
      assert.deepEqual(await order.paid(), [1_500]);
    });

    it('is sent only by a retry that names it, however many others come first', async () => {
      const order = await placeWithFault(stack);
      const refund = await order.stickRefund();
      await stack.payment.faults([]);
      await order.atProvider('refunds', { amount: 700, notify: false });
      for (const [index, body] of [{ who: 'ada' }, { who: 'bob' }, { bulk: true }].entries()) {
        await refund.act('retry', body);
        await until(async () => (await timesStopped(refund.refundId)) > index);
      }
      const [first = ''] = (await refund.read()).stoppedBy!;
      assert.match(
        String((await refund.act('retry', { inAdditionTo: ['re_typo'] }, 400))['detail']),
        /inAdditionTo\/0/,
      );
      await refund.act('retry', { inAdditionTo: [first], bulk: true }, 400);

      await order.atProvider('refunds', { amount: 100, notify: false });
      await refund.act('retry', { inAdditionTo: [first] });
      await refund.untilError(/a refund of \$1.00/);
      assert.deepEqual(await order.paid(), [700, 100]);

      const { err } = await order.cli('list-refunds', order.orderId);
      const [, hint = ''] = /owed both, \$18\.00 in all: npx order-saga (.*) "…"/.exec(err) ?? [];
      assert.match((await order.cli(...hint.split(' '), 'owed')).out, /in addition to .*\(re_/);
      await assertRefunded(order, [100, 700, 1_000]);
    });
  });

  describe('after a resolve of a refund', () => {
    it('stays pending and says what to pay, until the provider shows the sum', async () => {
      const order = await placeWithFault(stack);
      const refund = await order.stickRefund();
      const { updatedAt } = await refund.read();

      const { out } = await order.cli(
        'ops',
        'resolve-refund',
        order.orderId,
        refund.refundId,
        '--why',
        'card',
      );

      assert.match(out, /Pay \$10.00 now, as a refund in the provider's dashboard/);
      const held = await refund.read();
      assert.deepEqual(
        [held.status, held.steps[0]?.state, held.updatedAt],
        ['pending', 'stuck', updatedAt],
      );
      assert.equal((await order.read()).amountRefunded, 0);
      const listed = (await stack.get('/refunds/needing-attention')).json[
        'refunds'
      ] as (typeof held)[];
      assert.deepEqual(
        listed.find(({ refundId }) => refundId === refund.refundId)?.steps,
        held.steps,
      );
      await order.atProvider('refunds', { amount: 400 });
      await refund.untilDue(600);
      assert.deepEqual(announced(order), []);

      await order.atProvider('refunds', { amount: 800, notify: false });

      await assertRefunded(order, [200, 1_000]);
      assert.doesNotMatch(await order.statusText(), /Pay |took on/);
    });

    it('is lifted only by a retry that says so', async () => {
      const order = await placeWithFault(stack, {}, IS_DOWN);
      const refund = await order.stickRefund();
      await refund.act('resolve');
      await refund.untilDue(1_000);
      await stack.payment.faults([]);

      await refund.act('resolve');
      await refund.act('resolve', { why: 'me too' }, 409);
      await refund.act('retry', {}, 409);
      await refund.act('retry', { bulk: true }, 409);
      assert.match(
        (await order.cli('ops', 'retry-refund', '--all', '--why', 'over')).out,
        new RegExp(`${refund.refundId}: skipped`),
      );
      await refund.untilError(/^Not sent: an operator has resolved it/);
      assert.deepEqual(await order.paid(), []);

      await order.cli(
        'ops',
        'retry-refund',
        order.orderId,
        refund.refundId,
        '--lift-hold',
        '--why',
        'unpaid',
      );

      await assertRefunded(order, [1_000]);
    });

    it('is taken over by a colleague only if they say so', async () => {
      const order = await placeWithFault(stack);
      const refund = await order.stickRefund();
      await refund.act('resolve', { who: 'ada' });
      const byBob = { ...OUTSIDE, who: 'bob', why: 'bank' };

      assert.match(String((await refund.act('resolve', byBob, 409))['detail']), /Ask them first/);
      await refund.act('resolve', { ...byBob, liftHold: true });

      await assertRefunded(order, [1_000]);
    });

    it('is announced once if the dashboard replaces its call’s failed refund', async () => {
      const order = await placeWithFault(stack);
      await stack.payment.faults([
        { operation: 'refund', fault: 'drop-after', times: 1 },
        { operation: 'refund', ...REJECTS },
      ]);
      const refund = await order.stickRefund();
      await order.atProvider('refund-result', { status: 'failed' });
      await refund.act('resolve');
      await refund.untilDue(1_000);

      await order.atProvider('refunds', { amount: 1_000 });

      await assertRefunded(order, [1_000]);
    });

    it('says nothing to pay while its call is in flight, and ends with that call', async () => {
      const order = await placeWithFault(stack);
      const refund = await order.stickRefund();
      await stack.payment.faults([{ operation: 'refund', fault: 'hold' }]);
      await refund.act('retry');
      await until(async () =>
        (await stack.payment.calls(order.orderId)).some(({ status }) => status === null),
      );

      const { steps } = (await refund.act('resolve')) as Awaited<ReturnType<typeof refund.read>>;
      await stack.payment.release();

      assert.deepEqual(Object.keys(steps[0]!.hold!).sort(), ['at', 'operator', 'who', 'why']);
      await assertRefunded(order, [1_000]);
    });

    it('takes a payment outside for what a dispute has left, which still counts after a win', async () => {
      const order = await placeWithFault(stack);
      const refund = await order.stickRefund();
      await order.atProvider('dispute', { amount: 300 });
      assert.match(
        String((await refund.act('resolve'))['warning']),
        /^The call is held.*has taken back \$3\.00/,
      );
      assert.match(
        await order.statusText(),
        /as paid outside the provider, before you pay the \$7.00/,
      );

      await refund.act('resolve', { ...OUTSIDE, why: 'bank' });
      await refund.until('succeeded');
      assert.match(
        await order.statusText(),
        /took on \$7.00 on .* outside.*Charged \$30.00, refund of \$7.00 left to an operator, dispute/s,
      );
      await order.assertAgreed();

      await order.atProvider('dispute', { status: 'won' });

      await refund.until('failed');
      assert.equal((await order.read()).amountRefunded, 700);
      assert.match(await order.statusText(), /Replace it with a new refund of \$3.00/);
      await refund.act('resolve', { ...OUTSIDE, why: 'again' }, 409);
      await order.assertAgreed();
    });

    it('is owed again, less what was paid, if one of its refunds fails', async () => {
      const order = await placeWithFault(stack);
      const refund = await order.stickRefund();
      await refund.act('resolve');
      await order.atProvider('refunds', { amount: 400 });
      await order.atProvider('refunds', { amount: 600 });
      await assertRefunded(order, [1_000]);

      await order.atProvider('refund-result', { status: 'failed' });

      await until(
        () => announced(order).length > 1 && announced(order, 'refund.failed').length > 0,
      );
      assert.deepEqual(
        [announced(order), announced(order, 'refund.failed')],
        [[400, 1_000], [1_000]],
      );
      assert.deepEqual(
        (await order.refunds()).map(({ status, amount }) => `${amount} ${status}`),
        ['1000 failed', '400 succeeded'],
      );
      assert.equal((await order.read()).amountRefunded, 400);
      await order.assertAgreed();
    });
  });

  describe('after a resolve of a compensation', () => {
    it('stays stuck and says what to pay, until the provider holds nothing', async () => {
      const order = await placeWithFault(stack, SOLD_OUT);

      assert.match(
        String((await order.act('resolve', { who: 'ada' }))['warning']),
        /The call is held/,
      );

      assert.match(await order.statusText(), /Pay \$30.00 now, as a refund/);
      await stack.payment.faults([]);
      await order.act('retry', {}, 409);
      await order.act('resolve', { ...OUTSIDE, who: 'bob', why: 'bank' }, 409);
      assert.match(
        (await order.cli('ops', 'retry', '--all', 'payment', '--why', 'over')).err,
        new RegExp(`${order.orderId}: skipped`),
      );
      await order.atProvider('refunds', { amount: 1_000 });
      await order.untilDue(2_000);
      assert.equal((await order.read()).status, 'needs_attention');

      await order.atProvider('refunds', { amount: 2_000 });

      await ended(stack, order.orderId);
      const { reason, amountRefunded, amountSettled } = await order.read();
      assert.deepEqual(
        [reason, amountRefunded, amountSettled],
        ['resolved-by-operator', 3_000, undefined],
      );
      assert.deepEqual(await order.paid(), [1_000, 2_000]);
      await order.assertAgreed();
    });

    it('warns of a dispute, although the call is held', async () => {
      const order = await placeWithFault(stack, SOLD_OUT);
      await order.atProvider('dispute', { amount: 300 });

      const { warning } = await order.act('resolve');

      assert.match(String(warning), /^The call is held.*has taken back \$3\.00/);
      await order.act('resolve', { ...OUTSIDE, why: 'bank' });
      await ended(stack, order.orderId);
    });

    for (const [action, body, state, paid] of [
      ['retry', { liftHold: true }, 'done', [3_000]],
      ['resolve', OUTSIDE, 'resolved', []],
    ] as const) {
      it(`ends by a ${action} with ${Object.keys(body).join()}`, async () => {
        const order = await placeWithFault(stack, SOLD_OUT);
        await order.act('resolve');
        await stack.payment.faults([]);

        await order.act(action, { ...body, why: 'another way' });

        await ended(stack, order.orderId);
        const [step] = (await order.read()).steps;
        assert.deepEqual(
          [step?.compensationState, step?.hold, await order.paid()],
          [state, undefined, paid],
        );
        await order.assertAgreed();
      });
    }

    it('takes effect at once if the provider has only held the card', async () => {
      const api = apiClient(await stack.startApi({ PAYMENT_CAPTURE: 'manual' }));
      const order = await placeWithFault(stack, SOLD_OUT, REJECTS, api);

      await order.act('resolve');

      assert.equal(await ended(stack, order.orderId), 'cancelled');
    });
  });

  it('is not sent by itself an hour after its last attempt, but by the bulk retries', async () => {
    const cancelled = await placeWithFault(stack, SOLD_OUT, IS_DOWN);
    const confirmed = await placeWithFault(stack, {}, IS_DOWN);
    const refund = await confirmed.stickRefund();
    const isHeld = async () =>
      [
        (await cancelled.read()).steps[0]?.compensationLastError,
        (await refund.read()).steps[0]?.lastError,
      ].every((error) => error?.includes('over an hour old'));
    // An attempt in flight stores its time again.
    await until(async () => {
      await stack.ordersPool.query(
        `update persistent_calls set last_attempt_at = now() - interval '2 hours' where saga_id = any($1)`,
        [[cancelled.orderId, refund.refundId]],
      );
      return isHeld();
    });
    await stack.payment.faults([]);
    assert.match(await confirmed.statusText(), /First repeat any resolves that a restore has lost/);
    assert.deepEqual([await cancelled.paid(), await confirmed.paid()], [[], []]);

    await cancelled.cli('ops', 'retry', '--all', 'payment', '--why', 'checked');
    await confirmed.cli('ops', 'retry-refund', '--all', '--why', 'checked');

    await Promise.all([ended(stack, cancelled.orderId), refund.until('succeeded')]);
    assert.deepEqual([await cancelled.paid(), await confirmed.paid()], [[3_000], [1_000]]);
  });
});
