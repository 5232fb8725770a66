import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { EXIT } from '../../../src/cli/exit-codes.ts';
import type { OrderDocument, RefundDocument } from '../../../src/orders/documents.ts';
import { command, jsonOf } from '../../cli/command.ts';
import { ended } from '../../support/money.ts';
import { shortTimeoutStack } from '../../support/stack.ts';
import type { RunningStack } from '../../support/stack.ts';
import { REJECTS, SOLD_OUT } from '../../support/stuck-money.ts';
import { until } from '../../support/until.ts';
import { apiClient } from '../../support/wire.ts';

const SLOW = { paymentMethod: 'pm_refund_pending' };
const OUTSIDE = { paidOutside: true };
const FAILED = { status: 'failed' };

describe('the money of an order of 3000 after a person steps in', () => {
  let stack: RunningStack;
  let orderId: string;
  /** Of the refund or the compensation that the test is about. */
  let path: string;

  before(async () => void (stack = await shortTimeoutStack()));
  afterEach(() => stack.payment.faults([]));

  const cli = (...args: string[]) => command({ DATA_DIR: stack.env['DATA_DIR'] }, args);
  const order = async () =>
    (await stack.get(`/orders/${orderId}`)).json as unknown as OrderDocument;
  const refund = async () => (await stack.get(path)).json as unknown as RefundDocument;
  const atProvider = (what: string, body: object) =>
    stack.payment.json(`/demo/orders/${orderId}/${what}`, {
      method: 'POST',
      body: JSON.stringify(body),
    });
  const act = (action: string, body: object = {}) =>
    stack.send(`${path}/${action}`, {
      token: 'ops-token',
      body: { why: 'by hand', ...(path.endsWith('undo') && { step: 'payment' }), ...body },
    });
  const requestRefund = (amount: number, prefer = 'respond-async') =>
    stack.send(`/orders/${orderId}/refunds`, {
      body: { amount },
      headers: { 'idempotency-key': randomUUID(), prefer },
    });
  const refundable = async () => (await requestRefund(9_999)).json['refundable'];
  const untilKept = (amount?: number) => until(async () => (await order()).amountKept === amount);
  const untilRefund = (status: string) => until(async () => (await refund()).status === status);
  const untilResolved = () =>
    path.endsWith('undo') ? ended(stack, orderId) : untilRefund('succeeded');

  async function place(body: object, fault?: object): Promise<void> {
    await stack.payment.faults(fault ? [{ operation: 'refund', ...fault }] : []);
    const { json } = await stack.post(
      { userId: 'u1', amount: 3_000, currency: 'USD', ...body },
      { headers: { prefer: 'respond-async' } },
    );
    orderId = String(json['orderId']);
    path = `/orders/${orderId}/undo`;
    await until(async () => !['processing', 'compensating'].includes((await order()).status));
  }

  async function stickRefund(body: object = {}, fault: object = REJECTS): Promise<void> {
    await place(body, fault);
    await stickAnother();
  }

  async function stickAnother(): Promise<void> {
    path = `/orders/${orderId}/refunds/${String((await requestRefund(1_000)).json['refundId'])}`;
    await until(async () => (await refund()).needsAttention);
  }

  /** @returns the warning. */
  async function resolve(body?: object): Promise<string> {
    const { status, json, text } = await act('resolve', body);
    assert.equal(status, 202, text);
    await untilResolved();
    return (json['warning'] as string | undefined) ?? '';
  }

  /** A bare signal counts at once on the operator's word, as the stored resolves of older releases do. */
  async function resolveBySignal(): Promise<void> {
    const step = path.endsWith('undo') ? 'payment' : 'refund';
    const { rows } = await stack.ordersPool.query<{ id: string }>(
      'select workflow_id as id from claims where resource_id = $1',
      [step === 'payment' ? orderId : (await refund()).refundId],
    );
    const handle = stack.temporal.workflow.getHandle(rows[0]!.id);
    await handle.signal('resolveUndo', { step, who: 'ada', why: 'by hand' });
    await untilResolved();
  }

  async function resolveAndRefund(amount: number, body?: object): Promise<void> {
    assert.equal((await act('resolve', body)).status, 202);
    await atProvider('refunds', { amount });
    await untilResolved();
  }

  async function assertRefused(says: RegExp, body?: object): Promise<void> {
    const { status, json, text } = await act('resolve', { ...OUTSIDE, ...body });
    assert.deepEqual([status, json['type']], [409, '/problems/paid-outside-refused'], text);
    assert.match(String(json['detail']), says);
  }

  async function assertExplained(says?: RegExp): Promise<void> {
    const { exitCode, out } = await cli('explain', orderId);
    assert.equal(exitCode, says ? 5 : 0, out);
    if (says) assert.match(out, says);
  }

  const statusText = async () => (await cli('status', orderId, '--operator')).out;

  async function auditDifferences(): Promise<string> {
    const { out } = await cli('audit', '--from', (await order()).createdAt);
    assert.match(out, /Orders: [1-9]/);
    return out
      .split('\n')
      .filter((line) => line.includes(orderId))
      .join('\n');
  }

  async function assertOwedAgain(): Promise<void> {
    await untilRefund('failed');
    assert.deepEqual([(await order()).amountRefunded, await refundable()], [0, 3_000]);
    await assertExplained();
  }

  describe('with a stuck refund of 1000', () => {
    it('stays held while the refund of its call is pending, and is due if that fails', async () => {
      await stickRefund(SLOW, { fault: 'drop-after' });
      // A rejection ends the attempts. One in flight would hold the resolve, which then has another warning.
      await stack.payment.faults([{ operation: 'refund', ...REJECTS }]);
      await act('retry');
      await until(async () => (await refund()).steps[0]?.lastError?.includes('422') === true);
      await assertRefused(/is pending at the provider/);

      assert.match(String((await act('resolve')).json['warning']), /is held.*refund is pending/);
      assert.deepEqual([(await order()).amountPending, await refundable()], [1_000, 2_000]);

      await atProvider('refund-result', FAILED);
      await until(async () => (await refund()).steps[0]?.hold?.amountDue === 1_000);
      assert.deepEqual([(await refund()).status, await refundable()], ['pending', 2_000]);
    });

    it('counts once after paidOutside if its call lands late, and is owed again if that fails', async () => {
      await stickRefund({}, { fault: 'hold' });
      await resolve(OUTSIDE);

      await stack.payment.release();

      await until(async () => (await refund()).providerRefundId !== undefined);
      assert.deepEqual([(await order()).amountRefunded, await refundable()], [1_000, 2_000]);
      await assertExplained(/its call has also made the refund .*whether they have paid/);
      await atProvider('refund-result', FAILED);
      await untilRefund('failed');
      assert.deepEqual([(await order()).amountRefunded, await refundable()], [0, 3_000]);
      await assertExplained(/its call has also made the refund .*failed/);
      assert.match(await statusText(), /Ask the operator of the resolve whether they have paid/);
      await resolve(OUTSIDE);
      assert.equal((await order()).amountRefunded, 1_000);
    });

    it('neither shows nor audits a resolve as paid until the provider has its refund', async () => {
      await stickRefund();
      assert.match(await statusText(), /Charged \$30.00, refund of \$10.00 stuck\n/);

      await resolveBySignal();

      assert.match(await statusText(), /Charged \$30.00, refund of \$10.00 left to an operator\n/);
      assert.doesNotMatch(await statusText(), /refunded +\$|succeeded/);
      assert.match(await auditDifferences(), /REF-.* shows no refund of its \$10.00/);
      await atProvider('refunds', { amount: 1_000 });
      await until(async () => (await statusText()).includes('Charged $30.00, refunded $10.00\n'));
      assert.equal(await auditDifferences(), '');
    });

    it('is not unpaid in the audit once a dispute has returned its amount', async () => {
      await stickRefund();
      await resolveBySignal();

      await atProvider('dispute', { amount: 1_000, status: 'lost' });

      assert.doesNotMatch(await auditDifferences(), /shows no refund/);
    });

    it('asks what was paid during a partial dispute once the shop wins', async () => {
      await stickRefund();
      await atProvider('dispute', { amount: 500 });
      await resolveBySignal();
      assert.match(
        await statusText(),
        /took on \$5.00 .*outside the provider.*\$5.00 left to an operator/s,
      );

      await atProvider('dispute', { status: 'won' });

      await untilRefund('failed');
      assert.match(await statusText(), /Ask the operator of the resolve whether they have paid/);
    });

    it('follows the dispute that was open at the resolve', async () => {
      await stickRefund();
      await atProvider('dispute', { notify: false });
      await assertRefused(/is disputed/);

      assert.match(await resolve(), /^Pay nothing: .* in a dispute/);
      assert.match(
        (await cli('status', orderId)).out,
        /^(?![^]*Pay \$)[^]*Charged \$30.00, dispute/,
      );

      await atProvider('dispute', { status: 'won' });
      await assertOwedAgain();
    });

    it('follows a linked refund from the dashboard, and takes one payment outside after its failure', async () => {
      await stickRefund();
      await resolveAndRefund(1_000);
      assert.equal((await order()).amountRefunded, 1_000);
      await atProvider('refund-result', FAILED);
      await assertOwedAgain();

      assert.equal((await act('resolve')).status, 409);
      const since = new Date().toISOString();
      const responses = await Promise.all([1, 2, 3].map(() => act('resolve', OUTSIDE)));

      assert.deepEqual(responses.map(({ status }) => status).sort(), [202, 409, 409]);
      assert.deepEqual([(await refund()).status, await refundable()], ['succeeded', 2_000]);
      await assertExplained();
      assert.match((await cli('audit', '--from', since)).out, /Orders: 1,/);
    });

    it('names the later refund that may have repaid a debt', async () => {
      await stickRefund();
      await resolveAndRefund(1_000);
      await atProvider('refund-result', FAILED);
      await assertOwedAgain();
      await stack.payment.faults([]);

      const { json } = await requestRefund(1_000, 'wait=60');

      const says = new RegExp(`Decide whether .*\\(${String(json['refundId'])}, `);
      assert.match((await cli('list-refunds', orderId)).out, says);
      await assertRefused(says);
    });

    it('links a refund from the dashboard with the first of two resolves', async () => {
      await stickRefund();
      const older = path;
      await stickAnother();
      await atProvider('refunds', { amount: 1_000 });

      assert.match(await resolve(), /the provider has refunded it/);
      path = older;
      assert.match(String((await act('resolve')).json['warning']), /The call is held/);
      assert.equal((await refund()).steps[0]?.hold?.amountDue, 1_000);
      assert.match(
        await resolve(OUTSIDE),
        /later refund of .*\(REF-.* is this money. Then pay what is left of \$10.00/,
      );

      assert.equal((await refund()).providerRefundId, undefined);
    });

    for (const [amount, due] of [
      [1_000, 1_000],
      [2_500, 500],
    ] as const) {
      it(`takes ${due} outside only in addition to a refund of ${amount} from the dashboard`, async () => {
        await stickRefund();
        await atProvider('refunds', { amount });

        await assertRefused(/has paid this refund as re_/);
        await resolve({ ...OUTSIDE, inAdditionTo: (await refund()).stoppedBy, amount: due });

        assert.equal((await order()).amountByOperator, due);
      });
    }

    it('withdraws the advice to resolve it once the refund from the dashboard fails', async () => {
      await stickRefund();
      await atProvider('refunds', { amount: 1_000 });
      await act('retry');
      await until(
        async () => (await refund()).steps[0]?.lastError?.startsWith('Not sent') === true,
      );
      assert.match(
        (await cli('list-refunds', orderId)).out,
        /\(re_\w+, .* If that is this refund’s money/,
      );

      await atProvider('refund-result', FAILED);

      await until(async () => (await refund()).warning === undefined);
      assert.doesNotMatch((await cli('list-refunds', orderId)).out, /is this refund’s money/);
      assert.equal(await resolve(OUTSIDE), '');
    });

    it('never links a payment outside, and reports a total above the charge', async () => {
      await stickRefund();
      const { refundId } = await refund();
      const ran = await cli(
        'ops',
        'resolve-refund',
        orderId,
        refundId,
        '--paid-outside',
        '--why',
        'bank',
      );
      assert.equal(ran.exitCode, 0, ran.err);
      await untilRefund('succeeded');
      assert.match((await cli('list-refunds', orderId)).out, /resolve \(paid outside\)/);

      await atProvider('refunds', { amount: 1_000 });
      assert.equal(await refundable(), 1_000);
      await assertExplained();

      await atProvider('refunds', { amount: 2_000 });
      await assertExplained(/returned 4000, more than its charge of 3000/);
    });

    it('reports a later refund from the dashboard that is not linked', async () => {
      await stickRefund();
      await resolveBySignal();

      await atProvider('refunds', { amount: 1_200 });

      await assertExplained(/later refund re_\w+ of 1200 at the provider is not linked/);

      await atProvider('refund-result', FAILED);
      await assertExplained(/later refund re_\w+ of 1200 at the provider has failed/);
    });

    it('is retried with all others, except one that may be a duplicate', async () => {
      const retryAll = (...args: string[]) =>
        cli('ops', 'retry-refund', '--all', '--why', 'fixed', ...args);
      await stickRefund();
      const held = await refund();
      await atProvider('refunds', { amount: 1_000 });
      await act('retry');
      await until(async () => /^Not sent/.test((await refund()).steps[0]?.lastError ?? ''));
      const { warning } = await refund();
      await stickRefund();
      const first = await refund();
      await stickAnother();
      const second = await refund();
      await stack.payment.faults([]);
      assert.doesNotMatch((await retryAll('--step', 'restock')).out, new RegExp(orderId));
      assert.equal((await retryAll(orderId)).exitCode, EXIT.usage);

      const ran = await retryAll('--json');

      const listed = (name: string) =>
        (jsonOf(ran)[name] as RefundDocument[]).filter((one) =>
          [orderId, held.orderId].includes(one.orderId),
        );
      assert.equal(ran.exitCode, 0, ran.err);
      assert.deepEqual(
        listed('retried'),
        [first, second].map(({ refundId }) => ({ orderId, refundId })),
      );
      assert.deepEqual(listed('skipped'), [
        { orderId: held.orderId, refundId: held.refundId, warning },
      ]);
      assert.deepEqual(listed('failed'), []);
      await until(async () => (await order()).amountRefunded === 2_000);
      assert.match(
        (await retryAll()).out,
        new RegExp(`${held.refundId}: skipped. Since it was requested`),
      );
    });

    it('keeps its date, and so its guard, if the request is repeated after a restore', async () => {
      await stickRefund();
      const { refundId, createdAt } = await refund();
      const { rows } = await stack.ordersPool.query<{ key: string }>(
        // oxlint-disable-next-line local/no-record-deletion -- the workflow is stuck, and stays open
        `with lost as (delete from order_refunds where refund_id = $1)
         delete from claims where resource_id = $1 returning idempotency_key as key`,
        [refundId],
      );

      const headers = { 'idempotency-key': rows[0]!.key, prefer: 'respond-async' };
      await stack.send(`/orders/${orderId}/refunds`, { body: { amount: 1_000 }, headers });

      assert.equal((await refund()).createdAt, createdAt);
    });
  });

  it('sends a refund although the dashboard had one of its amount before', async () => {
    await place({}, { fault: 'error-before', status: 503, times: 1 });
    await atProvider('refunds', { amount: 1_000, notify: false });

    assert.equal((await requestRefund(1_000, 'wait=60')).status, 201);
  });

  it('does not settle a failed refund that a later one may have paid', async () => {
    await place({});
    path = `/orders/${orderId}/refunds/${String((await requestRefund(1_000, 'wait=60')).json['refundId'])}`;
    await atProvider('refund-result', FAILED);
    await atProvider('refunds', { amount: 2_500, notify: false });

    await assertRefused(/did not get \$10.00 .* Decide whether .*\(re_/);
    await assertRefused(/returns no money/, { step: 'restock' });
  });

  it('asks for no second payment when the restock of a settled refund is resolved', async () => {
    await place({});
    await stack.inventory.faults([{ operation: 'release', orderId, times: 1, ...REJECTS }]);
    const { json } = await stack.send(`/orders/${orderId}/refunds`, {
      body: { restock: true },
      headers: { 'idempotency-key': randomUUID(), prefer: 'respond-async' },
    });
    const refundId = String(json['refundId']);
    const resolveWith = async (...args: string[]) =>
      (await cli('ops', 'resolve-refund', orderId, refundId, ...args)).out;
    path = `/orders/${orderId}/refunds/${refundId}`;
    await until(async () => (await refund()).needsAttention);
    await atProvider('refund-result', FAILED);
    await untilRefund('failed');

    assert.match(await resolveWith('--paid-outside', '--why', 'bank'), /Pay \S+ now, outside/);
    assert.match(
      await resolveWith('--why', 'counted'),
      /is stored\.\n(Wait:|Put the returned items)/,
    );
    await until(async () => !(await refund()).needsAttention);
  });

  it('keeps the rules of a resolve that was stored without terms', async () => {
    await place({ ...SOLD_OUT, ...SLOW });
    const body = { step: 'payment', why: 'bank' };
    assert.equal((await stack.send(`${path}/resolve`, { token: 'ops-token', body })).status, 202);
    await ended(stack, orderId);
    await stack.ordersPool.query(
      `with actions as (update operator_actions set terms = null where saga_id = $1)
       update orders set steps = steps #- '{0,interventions,0,terms}' where order_id = $1`,
      [orderId],
    );

    await atProvider('refund-result', FAILED);

    assert.equal((await order()).amountKept, undefined);
    await assertExplained(
      /resolved without a record of who pays and counts as paid, but the provider’s refund/,
    );
  });

  describe('without the capability changes', () => {
    let api: ReturnType<typeof apiClient>;
    before(async () => {
      const settings = { PAYMENT_CAPABILITIES: 'pending,capture,refunds' };
      api = apiClient(await stack.startApi(settings));
    });

    for (const [step, stick, body] of [
      ['refund', () => stickRefund(), {}],
      ['payment', () => place(SOLD_OUT, REJECTS), OUTSIDE],
    ] as const) {
      it(`says to look for refunds and disputes before a resolved ${step} is paid`, async () => {
        await stick();

        await api.send(`${path}/resolve`, {
          token: 'ops-token',
          body: { step, why: 'by hand', ...body },
        });

        await until(async () => (await order()).attention.length === 0);
        assert.match(await statusText(), /Check the provider first: its refunds and disputes/);
      });
    }
  });

  describe('that is sold out', () => {
    it('says who has taken on a payment outside', async () => {
      await place(SOLD_OUT);
      await atProvider('refund-result', FAILED);
      await untilKept(3_000);

      await resolve(OUTSIDE);

      assert.match(await statusText(), /took on \$30.00 .*outside the provider.* only they pay/);
      assert.equal(await auditDifferences(), '');
    });

    for (const what of ['refunds', 'dispute']) {
      it(`is in the audit after a resolve, until the provider shows its ${what}`, async () => {
        await place(SOLD_OUT, REJECTS);
        await resolveBySignal();
        assert.match(await auditDifferences(), /the payment .* shows no refund of its \$30.00/);

        await atProvider(what, {});

        assert.doesNotMatch(await auditDifferences(), /shows no refund/);
      });
    }

    it('returns 2500 outside during a dispute of 500, and the 500 after a win', async () => {
      await place(SOLD_OUT, REJECTS);
      await atProvider('dispute', { amount: 500 });
      await until(async () => /paid outside.*the \$25.00 that is left/.test(await statusText()));

      assert.match(await resolve(OUTSIDE), /Pay \$25.00 now, outside/);

      assert.match(
        await statusText(),
        /took on \$25.00 .*outside.*taken back \$5.00.*Do not return that amount/s,
      );
      await atProvider('dispute', { status: 'won' });
      await untilKept(500);
      await stack.payment.faults([]);
      assert.equal((await requestRefund(500, 'wait=60')).status, 201);
      await untilKept();
      assert.equal(await auditDifferences(), '');
    });

    it('keeps the money if a refund fails that was pending at a bare signal', async () => {
      await place({ ...SOLD_OUT, ...SLOW });
      await assertRefused(/is pending at the provider/);
      await resolveBySignal();

      await atProvider('refund-result', FAILED);

      await untilKept(3_000);
      await assertExplained();
    });

    it('keeps the disputed part once the shop wins', async () => {
      await place(SOLD_OUT, REJECTS);
      await atProvider('dispute', { amount: 2_000 });
      await resolveBySignal();
      assert.match(await auditDifferences(), /the other \$10.00 were paid outside/);

      await atProvider('dispute', { status: 'won' });

      await untilKept(2_000);
    });

    it('takes a payment outside for what a lost dispute has left', async () => {
      await place(SOLD_OUT, REJECTS);
      await atProvider('dispute', { amount: 1_000, status: 'lost' });

      assert.match(await resolve(OUTSIDE), /Pay \$20.00 now, outside/);

      await assertExplained();
    });

    it('says only that it may have returned too much if a resolve has no link', async () => {
      await place(SOLD_OUT, REJECTS);
      await resolveBySignal();

      await atProvider('refunds', { amount: 1_000 });

      await assertExplained(/may have returned 4000/);
    });

    it('follows each refund from the dashboard, until it is paid outside', async () => {
      await place(SOLD_OUT, REJECTS);
      await assertRefused(/returns no money/, { step: 'inventory' });
      for (const what of ['the compensation', 'money-kept']) {
        await resolveAndRefund(3_000, { why: what });
        const { amountRefunded, amountSettled } = await order();
        assert.deepEqual([amountRefunded, amountSettled], [3_000, undefined], what);
        await atProvider('refund-result', FAILED);
        await untilKept(3_000);
      }

      assert.equal(
        (await cli('ops', 'resolve', orderId, 'payment', '--paid-outside', '--why', 'bank'))
          .exitCode,
        0,
      );
      await atProvider('refunds', {});
      await assertExplained(/returned 6000, more than its charge of 3000/);
      await atProvider('refund-result', FAILED);
      assert.deepEqual((await order()).attention, []);
    });

    it('has its date and its payment outside again after a restore', async () => {
      await place(SOLD_OUT, REJECTS);
      await resolve(OUTSIDE);
      const handle = stack.temporal.workflow.getHandle((await order()).sagaId);
      await handle.result();

      await stack.ordersPool.query(
        // oxlint-disable-next-line local/no-record-deletion -- the workflow has closed, and a restore loses all rows at once
        `with a as (delete from operator_actions where saga_id = $1), b as (delete from persistent_calls where saga_id = $1),
           c as (delete from claims where resource_id = $1), d as (delete from order_payments where order_id = $1)
         delete from orders where order_id = $1`,
        [orderId],
      );

      await ended(stack, orderId);
      const { steps, createdAt } = await order();
      assert.equal(steps[0]?.interventions?.[0]?.paidOutside, true);
      assert.equal(createdAt, (await handle.describe()).startTime.toISOString());
    });
  });
});
