import assert from 'node:assert/strict';
import type { Debt } from '../../../src/domain/account/index.ts';
import { totalOf } from '../../../src/domain/money.ts';
import type { OrderDocument, RefundDocument } from '../../../src/orders/documents.ts';
import { assertMovementsAddUp } from '../../support/movements.ts';
import { loseRows } from '../../support/records.ts';
import { resetToStart } from '../../support/reset.ts';
import { shortTimeoutStack } from '../../support/stack.ts';
import type { RunningStack } from '../../support/stack.ts';
import { placeWithFault, REJECTS, SOLD_OUT } from '../../support/stuck-money.ts';
import type { StuckOrder } from '../../support/stuck-money.ts';
import { until } from '../../support/until.ts';
import { startReceiver } from '../../webhooks/support.ts';
import type { Event, Receiver } from '../../webhooks/support.ts';

const OUTSIDE = { paidOutside: true };
const PENDING = { pendingReason: 'insufficient_funds' };
const HANGS = { operation: 'refund', fault: 'hold' } as const;

describe('the account of an order of $45', () => {
  let stack: RunningStack;
  let receiver: Receiver;
  let endpoint: string;
  let order: StuckOrder;
  let begunAt: string;

  before(async () => {
    [stack, receiver] = await Promise.all([shortTimeoutStack(), startReceiver()]);
    begunAt = new Date().toISOString();
    const { json } = await stack.send('/webhook-endpoints', { body: { url: receiver.url } });
    endpoint = `/webhook-endpoints/${String(json['id'])}`;
  });
  beforeEach(async () => void (order = await placeWithFault(stack, { amount: 4_500 })));
  afterEach(async () => {
    await stack.payment.faults([]);
    await stack.payment.release();
  });
  after(async () => {
    await fetch(`http://127.0.0.1:${stack.env['PORT'] ?? ''}${endpoint}`, {
      method: 'DELETE',
      headers: { authorization: 'Bearer demo-token' },
    });
    receiver.close();
  });

  type Refund = Awaited<ReturnType<StuckOrder['stickRefund']>>;

  const debtOf = async (refund: Refund): Promise<Debt> => (await refund.read()).debt!;
  const untilNext = (refund: Refund, expected: string) =>
    until(async () => {
      const { next } = await debtOf(refund);
      return expected === ('because' in next ? `${next.do} ${next.because}` : next.do);
    });
  const untilOverpaid = () => until(async () => (await order.read()).overpaid !== undefined);
  const untilInFlight = () =>
    until(async () =>
      (await stack.payment.calls(order.orderId)).some(({ status }) => status === null),
    );
  const announced = (type: string, orderId = order.orderId) =>
    receiver.received
      .map(({ body }) => JSON.parse(body) as Event)
      .filter((event) => event.type === type && event.data['orderId'] === orderId)
      .map(({ data }) => data);
  const redact = () => stack.send(`/orders/${order.orderId}/redact`, { body: {} });
  const workflowOf = async ({ refundId }: Refund): Promise<string> => {
    const sql = 'select workflow_id as id from order_refunds where refund_id = $1';
    return (await stack.ordersPool.query<{ id: string }>(sql, [refundId])).rows[0]!.id;
  };

  /** A refund that has succeeded, and then failed. */
  async function failedRefund(amount = 1_000): Promise<Refund> {
    const refund = await order.stickRefund(amount);
    await stack.payment.faults([]);
    await refund.act('retry');
    await refund.until('succeeded');
    await order.atProvider('refund-result', { status: 'failed' });
    await refund.until('failed');
    return refund;
  }

  describe('with a payment outside', () => {
    it('takes only what is due of $10 and $5 beside a dashboard refund of $7, once that is confirmed', async () => {
      const [ten, five] = [await order.stickRefund(1_000), await order.stickRefund(500)];
      await order.atProvider('refunds', { amount: 700 });
      await untilNext(ten, 'decide');

      assert.match(
        String((await ten.act('resolve', OUTSIDE, 409))['detail']),
        /\$3\.00 of \$10\.00 is due/,
      );
      await ten.act('resolve', { ...OUTSIDE, amount: 1_000 }, 409);
      await ten.act('resolve', { amount: 300 }, 400);
      const { warning } = await ten.act('resolve', { ...OUTSIDE, amount: 300 });
      const { amountDue, stop } = await debtOf(five);
      await five.act('resolve', { ...OUTSIDE, amount: amountDue });

      assert.match(String(warning), /Pay \$3\.00 now, outside/);
      assert.deepEqual([amountDue, stop], [500, undefined]);
      await Promise.all([ten.until('succeeded'), five.until('succeeded')]);
      const { amountRefunded, amountByOperator } = await order.read();
      assert.deepEqual([amountRefunded, amountByOperator], [1_500, 800]);
    });

    it('pays all if the dashboard refund is other money, and nothing if it is all of this', async () => {
      const refund = await order.stickRefund();
      await order.atProvider('refunds', { amount: 1_000 });
      await untilNext(refund, 'decide');
      await refund.act('resolve', OUTSIDE, 409);

      await refund.act('resolve', { ...OUTSIDE, inAdditionTo: (await refund.read()).stoppedBy });

      await refund.until('succeeded');
      assert.equal((await order.read()).amountRefunded, 2_000);
    });

    it('says who took it on and when, and tells nobody else to pay', async () => {
      const refund = await order.stickRefund(4_500);

      await refund.act('resolve', { ...OUTSIDE, who: 'ada' });

      const { debt, steps } = await refund.read();
      const { at } = steps[0]!.interventions![0]!;
      const next = {
        do: 'taken-on',
        amount: 4_500,
        way: 'outside',
        checkFirst: [],
        who: 'ada',
        operator: 'ops',
        at,
      };
      assert.deepEqual([debt?.next, debt?.actions], [next, []]);
    });

    it('is overpaid if the provider then returns everything, until an operator acknowledges that', async () => {
      const refund = await order.stickRefund(4_500);
      await refund.act('resolve');
      await order.atProvider('refunds', { amount: 1_500 });
      await refund.untilDue(3_000);
      await refund.act('resolve', OUTSIDE);
      await refund.until('succeeded');
      await order.acknowledge(409);

      await order.atProvider('refunds', { amount: 3_000 });

      await until(() => announced('order.needs_attention').length === 1);
      const { attention, overpaid, debts, amountRefunded } = await order.read();
      assert.deepEqual(
        [attention, overpaid?.map(({ cause, amount }) => [cause, amount]), debts?.[0]?.next.do],
        [['overpaid'], [['more-than-charge', 3_000]], 'taken-on'],
      );
      const isListed = async () =>
        (await stack.get('/orders?attention=true&limit=100')).text.includes(order.orderId);
      assert.deepEqual([await isListed(), (await redact()).status], [true, 409]);

      const after = await order.acknowledge();

      assert.deepEqual(
        [after['attention'], after['amountRefunded'], await isListed()],
        [[], amountRefunded, false],
      );
    });

    it('is overpaid if a call that has timed out takes effect after it', async () => {
      const refund = await order.stickRefund();
      await stack.payment.faults([HANGS]);
      await refund.act('retry');
      await untilInFlight();
      await refund.act('resolve', OUTSIDE);
      await refund.until('succeeded');

      await stack.payment.release();

      await untilOverpaid();
      assert.equal((await order.read()).overpaid?.[0]?.cause, 'late-call');
    });

    for (const kind of ['refund', 'compensation']) {
      it(`accepts only one of that and a hold of a ${kind}, while Temporal is frozen`, async () => {
        const call =
          kind === 'refund' ? await order.stickRefund() : await placeWithFault(stack, SOLD_OUT);
        const sagaId = 'refundId' in call ? call.refundId : call.orderId;
        const isHeld = async () =>
          (await stack.ordersPool.query('select from held_resolves where saga_id = $1', [sagaId]))
            .rowCount === 1;

        await stack.whileTemporalIsSuspended(async () => {
          const byBob = call.act('resolve', { ...OUTSIDE, who: 'bob' });
          await until(isHeld);
          await Promise.all([call.act('resolve', { who: 'ada' }, 409), byBob]);
        });

        const [step] = (await call.read()).steps;
        assert.deepEqual(
          [step?.interventions?.map(({ who }) => who), step?.hold],
          [['bob'], undefined],
        );
      });
    }
  });

  describe('with a hold', () => {
    it('stays pending while the refund that pays it is, and counts that once', async () => {
      const refund = await order.stickRefund();
      await refund.act('resolve');

      await order.atProvider('refunds', { amount: 1_000, ...PENDING });

      await untilNext(refund, 'wait pending');
      await refund.act('resolve', OUTSIDE, 409);
      const { amountRefunded, amountPending } = await order.read();
      assert.deepEqual(
        [
          (await refund.read()).status,
          amountRefunded,
          amountPending,
          announced('refund.succeeded'),
        ],
        ['pending', 0, 1_000, []],
      );
      await order.atProvider('refund-result', { status: 'succeeded' });
      await refund.until('succeeded');
    });

    it('has nothing to pay if that refund fails during a dispute of the whole charge', async () => {
      const refund = await order.stickRefund();
      await refund.act('resolve');
      await order.atProvider('refunds', { amount: 1_000, ...PENDING });
      await order.atProvider('dispute', {});

      await order.atProvider('refund-result', { status: 'failed' });

      await untilNext(refund, 'nothing disputed');
      assert.ok((await order.read()).debts?.every(({ next }) => next.do === 'nothing'));
    });

    it('is lifted after a payment of $9 of $10 only for $19 in all, and keeps who did what', async () => {
      const refund = await order.stickRefund();
      await refund.act('resolve', { who: 'ada', why: 'closed card' });
      await order.atProvider('refunds', { amount: 900 });
      await refund.untilDue(100);
      await stack.payment.faults([]);
      const lift = { who: 'ben', why: 'both are owed', liftHold: true };

      assert.match(String((await refund.act('retry', lift, 409))['detail']), /\$19\.00 in all/);
      await refund.act('retry', { ...lift, inAdditionTo: (await refund.read()).stoppedBy });

      await refund.until('succeeded');
      const said = async () =>
        (await order.read()).moneyActions?.map(({ action, who, why }) => `${action} ${who} ${why}`);
      assert.deepEqual(await said(), ['hold ada closed card', 'lift ben both are owed']);
      assert.deepEqual([await order.paid(), (await redact()).status], [[900, 1_000], 200]);
      assert.deepEqual(await said(), ['hold [redacted] [redacted]', 'lift [redacted] [redacted]']);
    });
  });

  describe('with a hold that a dashboard refund is no part of', () => {
    it('is sent by a lift that does not name that again', async () => {
      const refund = await order.stickRefund();
      await order.atProvider('refunds', { amount: 700 });
      await untilNext(refund, 'decide');
      await refund.act('resolve', { inAdditionTo: (await refund.read()).stoppedBy });
      await stack.payment.faults([]);

      await refund.act('retry', { liftHold: true });

      await refund.until('succeeded');
      assert.deepEqual(await order.paid(), [700, 1_000]);
    });

    it('takes a payment outside while that is pending', async () => {
      const refund = await order.stickRefund();
      await refund.act('resolve');
      await order.atProvider('refunds', { amount: 1_000, ...PENDING });
      await untilNext(refund, 'wait pending');
      const { refunds: inAdditionTo, amountDue: amount } = (await debtOf(refund)).stop!;

      await refund.act('resolve', { ...OUTSIDE, inAdditionTo, amount });

      assert.equal((await order.read()).amountByOperator, 1_000);
    });
  });

  it('keeps no operator’s text of money that a redacted order turns out to have kept', async () => {
    order = await placeWithFault(stack, SOLD_OUT, { ...REJECTS, orderId: order.orderId });
    assert.equal((await redact()).status, 200);
    await order.atProvider('refund-result', { status: 'failed' });

    await order.act('resolve', { ...OUTSIDE, who: 'Ada L', why: 'to Bob’s account' });

    assert.doesNotMatch(JSON.stringify(await order.read()), /Ada L|Bob/);
  });

  describe('with a stuck refund', () => {
    it('names a later refund in its retry, and then in its hold', async () => {
      const refund = await order.stickRefund();
      await stack.payment.faults([]);
      await order.refund({ replaces: refund.refundId }, 409);

      const checkFirst = [(await order.refund({ amount: 1_000 }))['refundId']];

      assert.deepEqual((await debtOf(refund)).next, { do: 'retry', checkFirst });
      const { debt, warning } = (await refund.act('resolve')) as RefundDocument;
      assert.deepEqual(debt?.next, { do: 'pay', amount: 1_000, way: 'dashboard', checkFirst });
      assert.ok(warning?.includes(String(checkFirst[0])));
    });

    it('takes no retry that does not fit beside a dashboard refund of $40', async () => {
      const refund = await order.stickRefund();
      await order.atProvider('refunds', { amount: 4_000 });
      await untilNext(refund, 'decide');
      const { debt, stoppedBy = [] } = await refund.read();

      await refund.act('retry', { inAdditionTo: stoppedBy }, 409);

      assert.deepEqual(debt?.actions, ['resolve', 'pay-outside', 'withdraw']);
      const found = await stack.get(`/orders?search=${stoppedBy.join()}`);
      assert.deepEqual(found.text.match(/"orderId":"[^"]+"/g), [`"orderId":"${order.orderId}"`]);
    });

    it('is sent once a resolve has used up the dashboard refund that stopped it', async () => {
      const [ten, five] = [await order.stickRefund(1_000), await order.stickRefund(500)];
      await order.atProvider('refunds', { amount: 1_000 });
      await ten.act('resolve');
      await stack.payment.faults([]);

      await five.act('retry');

      await five.until('succeeded');
      assert.deepEqual([await order.paid(), (await order.read()).attention], [[1_000, 500], []]);
    });

    it('is overpaid if someone refunds in the dashboard while its call is in flight', async () => {
      const refund = await order.stickRefund();
      await stack.payment.faults([HANGS]);
      await refund.act('retry');
      await untilInFlight();

      await order.atProvider('refunds', { amount: 1_000 });
      await stack.payment.release();

      await untilOverpaid();
      assert.equal((await order.read()).overpaid?.[0]?.cause, 'refund-in-flight');
    });
  });

  describe('with a failed refund of $10', () => {
    it('still owes it after a refund of $15, until an operator decides', async () => {
      const failed = await failedRefund();

      const { refundId } = await order.refund({ amount: 1_500 });

      const { failedRefunds } = await order.read();
      assert.deepEqual(failedRefunds, [{ refundId: failed.refundId, amountOwed: 1_000 }]);
      assert.deepEqual((await debtOf(failed)).next, {
        do: 'decide',
        about: [refundId],
        checkFirst: [],
      });
      await failed.act('resolve', OUTSIDE, 409);
      await failed.act('decide', { paidBy: ['re_typo'] }, 400);
      await failed.act('decide', { inAdditionTo: [refundId] }, 200);
      assert.equal((await debtOf(failed)).next.do, 'pay');
      await failed.act('decide', { paidBy: [refundId] }, 409);
    });

    it('owes the rest if an operator says that a dashboard refund of $4 has paid it', async () => {
      const failed = await failedRefund();
      await order.atProvider('refunds', { amount: 400 });
      await untilNext(failed, 'decide');
      const { next } = await debtOf(failed);

      await failed.act('decide', { paidBy: 'about' in next && next.about }, 200);

      assert.equal((await debtOf(failed)).left, 600);
    });

    it('owes nothing if its repeat has paid it, although less than that is left of the charge', async () => {
      const failed = await failedRefund(3_000);
      const { refundId } = await order.refund({ amount: 3_000 });

      await failed.act('decide', { paidBy: [refundId] }, 200);

      assert.deepEqual((await debtOf(failed)).next, { do: 'nothing', because: 'replaced' });
    });

    it('is replaced once, by its own amount, and then takes no payment outside', async () => {
      const failed = await failedRefund();
      const replace = (key: string) =>
        stack.send(`/orders/${order.orderId}/refunds`, {
          body: { replaces: failed.refundId },
          headers: { 'idempotency-key': key },
        });
      await order.refund({ amount: 1_001, replaces: failed.refundId }, 409);

      const both = await Promise.all([replace('ada'), replace('ben')]);

      assert.deepEqual(both.map(({ status }) => status).sort(), [201, 409]);
      await failed.act('resolve', OUTSIDE, 409);
      const { amountRefunded, failedRefunds } = await order.read();
      assert.deepEqual([amountRefunded, failedRefunds], [1_000, undefined]);
    });

    it('takes a payment outside for what is left, which is a refund of its own', async () => {
      const failed = await failedRefund();
      await order.refund({ amount: 600, replaces: failed.refundId });
      await failed.act('resolve', OUTSIDE, 409);

      await failed.act('resolve', { ...OUTSIDE, amount: 400 });

      const listed = (await order.refunds()).map(({ amount, status }) => `${amount} ${status}`);
      assert.deepEqual(listed, ['1000 failed', '600 succeeded', '400 succeeded']);
      assert.equal((await order.read()).amountRefunded, 1_000);
      await until(() => announced('refund.succeeded').some(({ amount }) => amount === 400));
      await failed.act('resolve', { ...OUTSIDE, amount: 400 }, 409);
    });

    it('owes nothing after its withdrawal, and stays failed', async () => {
      const failed = await failedRefund();

      await failed.act('withdraw');

      const { failedRefunds, amountRefunded } = await order.read();
      assert.deepEqual(
        [(await failed.read()).status, failedRefunds, amountRefunded],
        ['failed', undefined, 0],
      );
      await failed.act('withdraw', {}, 409);
    });
  });

  describe('with a withdrawal', () => {
    /** The service is healthy, so only the withdrawal keeps the call from being paid. */
    async function assertWithdrawn(refund: Refund): Promise<void> {
      await until(async () => (await order.refunds()).at(-1)?.status === 'failed');
      const { amountRefunded, amountPending, returnable, items, failedRefunds, attention } =
        await order.read();
      assert.deepEqual(
        [(await refund.read()).failureCode, await order.paid(), amountRefunded, amountPending],
        ['withdrawn', [], 0, undefined],
      );
      assert.deepEqual([returnable, failedRefunds, attention], [items, undefined, []]);
      const stock = await stack.inventory.ledger(order.orderId);
      assert.deepEqual(
        stock.map(({ kind }) => kind),
        ['reserve'],
      );
    }

    it('frees the amount and the units, announces a failure, and lets the order be redacted', async () => {
      const refund = await order.stickRefund(4_500, { restock: true });
      await stack.payment.faults([]);

      await refund.act('withdraw');

      await assertWithdrawn(refund);
      await until(() => announced('refund.failed')[0]?.['failureCode'] === 'withdrawn');
      await refund.act('retry', { liftHold: true }, 409);
      const body = { amount: 4_500, restock: true };
      const headers = { 'idempotency-key': refund.key };
      const { text } = await stack.send(`/orders/${order.orderId}/refunds`, { body, headers });
      assert.match(text, /refund-failed.*has withdrawn the refund/);
      await order.refund(body);
      assert.equal((await redact()).status, 200);
    });

    it('takes over a colleague’s hold only if it says so', async () => {
      const refund = await order.stickRefund();
      await refund.act('resolve', { who: 'ada' });
      await refund.act('withdraw', { who: 'ben' }, 409);

      await refund.act('withdraw', { who: 'ben', liftHold: true });

      await assertWithdrawn(refund);
    });

    it('waits for a call in flight, and gives way if that pays', async () => {
      const refund = await order.stickRefund();
      await stack.payment.faults([HANGS]);
      await refund.act('retry');
      await untilInFlight();

      const { debt } = (await refund.act('withdraw')) as RefundDocument;
      await stack.payment.release();

      assert.equal(debt?.state, 'held');
      await refund.until('succeeded');
      assert.deepEqual(await order.paid(), [1_000]);
    });

    it('is refused for a refund that has succeeded', async () => {
      const refund = await order.stickRefund();
      await stack.payment.faults([]);
      await refund.act('retry');
      await refund.until('succeeded');

      await refund.act('withdraw', {}, 409);
    });

    it('holds for a workflow that was terminated before', async () => {
      const refund = await order.stickRefund(1_000, { restock: true });

      await stack.whileDown('worker', async () => {
        await stack.temporal.workflow.getHandle(await workflowOf(refund)).terminate();
        await stack.payment.faults([]);
        await refund.act('withdraw');
      });

      await assertWithdrawn(refund);
    });

    for (const [what, interrupt] of Object.entries({
      reset: async (refund: Refund) => {
        const workflowId = await workflowOf(refund);
        await resetToStart(stack.temporal, workflowId);
        await stack.temporal.workflow.getHandle(workflowId).result();
      },
      'restore of Postgres': ({ refundId }: Refund) => loseRows(stack, { ids: [refundId] }),
    })) {
      it(`survives a ${what}`, async () => {
        const refund = await order.stickRefund(1_000, { restock: true });
        await stack.payment.faults([]);
        await refund.act('withdraw');
        await stack.temporal.workflow.getHandle(await workflowOf(refund)).result();

        await interrupt(refund);

        await assertWithdrawn(refund);
      });
    }
  });

  describe('after all of these', () => {
    it('has movements that add up to the audit’s net', () => assertMovementsAddUp(stack, begunAt));

    it('has announced each refund that needs a credit note, and those add up to what is refunded', async () => {
      const queued = `select from webhook_deliveries where status = 'pending' and endpoint_id = $1`;
      const values = [endpoint.split('/').at(-1)];
      await until(async () => (await stack.ordersPool.query(queued, values)).rowCount === 0);
      const { json } = await stack.get(`/orders?status=confirmed&limit=100&createdFrom=${begunAt}`);
      for (const { orderId, amount, amountRefunded, debts = [] } of json[
        'orders'
      ] as OrderDocument[]) {
        const { refunds } = (await stack.get(`/orders/${orderId}/refunds`)).json as {
          refunds: RefundDocument[];
        };
        // A dashboard refund that may yet pay an open one is announced once that has ended.
        if (refunds.some(({ status }) => status === 'pending')) continue;
        const notes = refunds.filter(({ status }) => status === 'succeeded');

        const disputed = debts
          .flatMap(({ state, paidBy }) => (state === 'closed' ? paidBy : []))
          .filter(({ kind }) => kind === 'dispute');
        // `amountRefunded` stops at the amount, even if the customer is overpaid.
        assert.equal(Math.min(amount, totalOf(notes) - totalOf(disputed)), amountRefunded, orderId);
        const ids = announced('refund.succeeded', orderId).map((data) => data['refundId']);
        assert.deepEqual(
          notes.filter(({ refundId }) => !ids.includes(refundId)),
          [],
        );
      }
    });
  });
});
