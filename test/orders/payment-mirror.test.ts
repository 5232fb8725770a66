import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { unpaidResolveCheck } from '../../src/cli/doctor/resolve-check.ts';
import { moneyStatement } from '../../src/domain/money-words/money-statement.ts';
import type { PaymentView, ReportedRefund } from '../../src/domain/payment-contract.ts';
import { documentOfRow } from '../../src/orders/documents.ts';
import { readChangesOnce } from '../../src/money/mirror/change-feed.ts';
import type { ChangeFeed } from '../../src/money/mirror/change-feed.ts';
import { createHeldResolves } from '../../src/money/operators/holds.ts';
import { createMoneyDecisions } from '../../src/money/operators/operator-decisions.ts';
import type { MoneyDecisions } from '../../src/money/operators/operator-decisions.ts';
import { createPaymentMirror } from '../../src/money/mirror/payment-mirror.ts';
import type { PaymentMirror } from '../../src/money/mirror/payment-mirror.ts';
import { createPaymentUpdates } from '../../src/money/mirror/payment-updates.ts';
import type { PaymentUpdateDependencies } from '../../src/money/mirror/payment-updates.ts';
import { refundDocuments } from '../../src/orders/refund-documents.ts';
import { createHeldCallStore } from '../../src/orders/store/held-calls.ts';
import { checkAccounts } from '../../src/orders/store/account-checks.ts';
import { createOrderPeriods } from '../../src/orders/store/order-periods.ts';
import { createOrderReader } from '../../src/orders/store/orders.ts';
import { createRefundStore } from '../../src/orders/store/refunds.ts';
import { limitsOf, parseConfig } from '../../src/platform/config/config.ts';
import { paymentViewOf } from '../../src/platform/downstream/charges.ts';
import { createLogger } from '../../src/platform/process/logger.ts';
import { createEndpoints, EVENT_TYPES } from '../../src/webhooks/endpoints.ts';
import { renderBody } from '../../src/webhooks/event-body.ts';
import type { PendingDelivery, Query } from '../../src/webhooks/queue.ts';
import { onDatabases } from '../support/doctor.ts';
import { startServer } from '../support/local-server.ts';
import { anOrder, NO_HOLDS } from '../support/orders.ts';
import { createDatabase } from '../support/postgres.ts';
import type { TestDatabase } from '../support/postgres.ts';
import { reported } from '../support/reported-refund.ts';
import { insertOrder, insertRefund } from '../webhooks/support.ts';
import type { Event } from '../webhooks/support.ts';

const LIMITS = limitsOf(parseConfig({}));
const UI = { namespace: 'default', temporalUiUrl: undefined };
const LOGGER = createLogger('test', 'silent');
const BY = { who: 'ada', operator: 'ops', why: 'bank transfer' };

const cancelled = (payment: object, status = 'cancelled') => ({
  status,
  decision: 'undo',
  reason: 'out-of-stock',
  steps: [{ name: 'payment', state: 'done', ...payment }],
});
const REFUNDED = { compensationState: 'done', details: { outcome: 'refunded' } };
const resolved = (state: string) => ({
  state,
  compensationState: 'resolved',
  interventions: [{ action: 'resolve', ...BY, at: new Date().toISOString() }],
});
const refundIn = (state: string, status = 'confirmed') => ({
  status,
  decision: { confirmed: 'keep', cancelled: 'undo' }[status],
  steps: [{ name: 'refund', state }],
});

const FAILED = { status: 'failed', failureCode: 'expired_or_canceled_card' } as const;
const failedCompensation = () => reported(1_000, { isCompensation: true, ...FAILED });
const dispute = (status: string) => ({ id: 'du_1', status, amount: 1_000, reason: 'fraudulent' });

describe('the payment mirror of an order of ¥1,000', () => {
  let database: TestDatabase;
  let mirror: PaymentMirror;
  let decisions: MoneyDecisions;
  let version = 0;

  const order = (columns?: object) => insertOrder(database.pool, 'demo', columns);
  const refund = (id: string, columns: object) => insertRefund(database.pool, 'demo', id, columns);
  const stateOf = async (id: string) => (await mirror.store.read(id))!;
  const viewOf = (fields: Partial<PaymentView>): PaymentView => ({
    version: (version += 1),
    state: 'charged',
    amountCharged: 1_000,
    providerRefunds: [],
    dispute: null,
    ...fields,
  });
  const show = async (id: string, providerRefunds: ReportedRefund[], fields = {}) =>
    mirror.add(await stateOf(id), viewOf({ providerRefunds, ...fields }));
  const update = (table: string, set: string, ...values: unknown[]) =>
    database.pool.query(`update ${table} set ${set}`, values);

  /** It also checks that the SQL of lists and metrics agrees about `money-kept`. */
  async function read(id: string) {
    await checkAccounts(database.pool, LIMITS);
    const { order: row } = await stateOf(id);
    const document = documentOfRow(UI, row);
    const rows = await createRefundStore(database.pool).ofOrder('demo', id);
    const refunds = refundDocuments(UI, row, rows);
    const reader = createOrderReader(database.pool, LIMITS);
    const counted = (await reader.countByAttention()).map(({ attention }) => attention);
    assert.deepEqual(counted, document.attention);
    assert.equal((await reader.mirrorHealth()).kept['JPY'], document.amountKept);
    const statement = moneyStatement(document, refunds);
    return { ...document, refunds, statement, remainder: row.money.remainder };
  }

  async function events(...types: string[]): Promise<Event[]> {
    const query: Query = async (sql, values) =>
      (await database.pool.query(sql, values)).rows as never;
    const rows = await query<PendingDelivery>(
      'select event_id as "eventId", type from webhook_events where type = any($1) order by created_at',
      [types],
    );
    const bodies = await Promise.all(rows.map((row) => renderBody(query, UI, LIMITS, row)));
    return bodies.map((body) => JSON.parse(body!) as Event);
  }

  before(async () => {
    database = await createDatabase('orders');
    mirror = createPaymentMirror(database.pool, LIMITS, UI, LOGGER);
    decisions = createMoneyDecisions(mirror, createRefundStore(database.pool), UI, LOGGER);
    await createEndpoints(database.pool).create('demo', 'https://shop.example/hook', EVENT_TYPES);
  });
  beforeEach(() =>
    database.pool.query(
      'delete from orders; delete from order_refunds; delete from order_payments; delete from payment_reads; delete from webhook_events; delete from account_attention',
    ),
  );
  after(() => database.drop());

  it('shows what is refundable, which is nothing during a dispute', async () => {
    const id = await order({ status: 'confirmed', decision: 'keep' });
    await refund(id, {});
    const refunds = [reported(100)];

    await show(id, refunds);
    assert.equal((await read(id)).refundable, 600);
    await show(id, refunds, { dispute: dispute('needs_response') });
    assert.equal((await read(id)).refundable, 0);
    await show(id, refunds, { dispute: dispute('won') });
    assert.equal((await read(id)).refundable, 600);
  });

  it('keeps the last status of a dispute that the service no longer reports', async () => {
    const id = await order(cancelled({ compensationState: 'resolved' }));
    await show(id, [], { dispute: dispute('needs_response') });

    await show(id, []);

    assert.equal((await read(id)).dispute?.status, 'needs_response');
    await show(id, [], { dispute: dispute('won') });
    assert.equal((await read(id)).dispute?.status, 'won');
  });

  for (const [how, change] of [
    ['a returnedReason', { returnedReason: 'requires_action' }],
    ['the status pending', { status: 'pending', pendingReason: 'requires_action' }],
  ] as const) {
    for (const [kind, columns, isCompensation] of [
      ['a dashboard refund', {}, false],
      ['a compensation', cancelled(REFUNDED), true],
    ] as const) {
      it(`needs an operator each time that ${kind} has ${how} after its success`, async () => {
        const id = await order(columns);
        const paid = reported(1_000, { isCompensation });
        await show(id, [paid]);

        for (const count of [1, 2]) {
          await show(id, [{ ...paid, ...change }]);
          await show(id, [{ ...paid, ...change }]);
          const { attention, amountRefunded, statement } = await read(id);
          assert.deepEqual(
            [attention, amountRefunded, statement],
            [
              ['refund-returned'],
              1_000,
              'Refunded ¥1,000, refund of ¥1,000 returned (requires_action)',
            ],
          );
          assert.equal((await events('order.needs_attention')).length, count);

          await show(id, [paid]);
          assert.deepEqual((await read(id)).attention, []);
        }
        assert.equal((await events('refund.succeeded')).length, isCompensation ? 0 : 1);
      });
    }
  }

  for (const source of ['a failed call', 'an earlier view', 'a later view']) {
    it(`shows a partial capture as refunded with its own amount, from ${source}`, async () => {
      const id = await order(cancelled({ compensationState: 'running' }, 'compensating'));
      const part = { amountCharged: 400 };
      if (source === 'a failed call')
        await mirror.store.savePartialCapture(id, { ...part, currency: 'JPY' });
      if (source === 'an earlier view') await show(id, [], part);

      await update(
        'orders',
        `status = 'cancelled', steps = $1`,
        JSON.stringify(cancelled(REFUNDED).steps),
      );
      if (source === 'a later view')
        await show(id, [reported(400, { isCompensation: true })], part);

      const { amountCaptured, amountRefunded, statement } = await read(id);
      assert.deepEqual([amountCaptured, amountRefunded, statement], [400, 400, 'Refunded ¥400']);
    });
  }

  it('counts an outside refund beside its own, and reports each change once', async () => {
    const id = await order();
    const own = reported(300, { refundKey: `${await refund(id, refundIn('done'))}:refund` });
    const outside = reported(200);

    await Promise.all([show(id, [own, outside]), show(id, [own, outside])]);

    const shown = await read(id);
    assert.deepEqual([shown.amountRefunded, shown.remainder], [500, 500]);
    assert.deepEqual(shown.refunds.map(({ origin }) => origin).sort(), ['api', 'provider']);
    assert.equal((await events('refund.succeeded')).length, 2);

    await show(id, [
      { ...own, ...FAILED },
      { ...outside, ...FAILED },
    ]);

    assert.deepEqual(
      [(await read(id)).remainder, (await events('refund.failed')).length],
      [1_000, 2],
    );
  });

  for (const state of ['running', 'stuck']) {
    it(`states that a ${state} refund is paid once the provider says so`, async () => {
      const id = await order();
      const status = state === 'stuck' ? 'needs_attention' : 'processing';
      const refundKey = `${await refund(id, refundIn(state, status))}:refund`;
      const word = state === 'stuck' ? 'stuck' : 'pending';
      assert.equal((await read(id)).statement, `Charged ¥1,000, refund of ¥300 ${word}`);

      await show(id, [reported(300, { refundKey })]);

      assert.equal((await read(id)).statement, 'Charged ¥1,000, refunded ¥300');
    });
  }

  it('ignores a read that finishes after a later one', async () => {
    const id = await order();
    const [before, older] = [await stateOf(id), viewOf({ providerRefunds: [reported(1)] })];

    await show(id, [reported(200)]);
    await mirror.add(before, older);

    assert.equal((await read(id)).amountRefunded, 200);
  });

  describe('after a clock was ahead', () => {
    const inAnHour = () => ({ version: (Date.now() + 3_600_000) * 1_000 });

    it('takes a read that began after a version from the future was stored', async () => {
      const id = await order();
      await show(id, [reported(1)], inAnHour());

      await show(id, [reported(200)]);

      assert.equal((await read(id)).amountRefunded, 200);
    });

    it('still ignores a read that began before', async () => {
      const id = await order();
      const before = await stateOf(id);
      await show(id, [reported(200)], inAnHour());

      await mirror.add(before, viewOf({ providerRefunds: [reported(1)] }));

      assert.equal((await read(id)).amountRefunded, 200);
    });

    for (const ahead of ['5 minutes', '1 hour']) {
      it(`takes a read that was requested ${ahead} in the future, once`, async () => {
        const [id, unreadable] = [await order(), await order()];
        await mirror.store.requestRead(id);
        await update('payment_reads', 'due_at = now() + $1, created_at = now() + $1', ahead);
        await mirror.store.markUnreadable(unreadable);

        const [first, second] = [await mirror.store.takeDue(3), await mirror.store.takeDue(3)];

        assert.deepEqual([first.map(({ orderId }) => orderId), second], [[id], []]);
      });
    }
  });

  it('reserves a pending refund, and shows its reason', async () => {
    const id = await order();

    await show(id, [reported(400, { status: 'pending', pendingReason: 'insufficient_funds' })]);

    const { statement, remainder } = await read(id);
    assert.equal(statement, 'Charged ¥1,000, refund of ¥400 pending (insufficient_funds)');
    assert.deepEqual([remainder, await events('refund.succeeded')], [600, []]);
  });

  it('counts a resolved refund and the same amount refunded later at the provider once', async () => {
    const id = await order();
    const earlier = reported(300);
    await show(id, [earlier]);
    await refund(id, refundIn('resolved'));
    assert.equal((await read(id)).amountRefunded, 600);

    const made = reported(300);
    await show(id, [earlier, made]);
    const linked = await read(id);
    assert.deepEqual([linked.amountRefunded, linked.refunds.length], [600, 2]);
    assert.equal(linked.refunds[1]?.providerRefundId, made.id);

    await show(id, [earlier, made, reported(300)]);
    assert.equal((await read(id)).amountRefunded, 900);
  });

  for (const [end, status, paid] of [
    ['resolved', 'confirmed', 1],
    ['done', 'confirmed', 2],
    ['refused', 'cancelled', 1],
  ] as const) {
    it(`reports an outside refund with the amount of a stuck one once that is ${end}`, async () => {
      const id = await order();
      await refund(id, refundIn('stuck', 'needs_attention'));
      const made = reported(300);
      await show(id, [made]);
      assert.deepEqual(
        [(await read(id)).amountRefunded, await events('refund.succeeded')],
        [300, []],
      );

      const { decision, steps } = refundIn(end, status);
      await update(
        'order_refunds',
        'status = $1, decision = $2, steps = $3, updated_at = now()',
        status,
        decision,
        JSON.stringify(steps),
      );
      await show(id, [made]);

      assert.deepEqual(
        [(await read(id)).amountRefunded, (await events('refund.succeeded')).length],
        [paid * 300, paid],
      );
    });
  }

  it('does not report an outside refund yet that may pay a stuck one whose own refund has failed', async () => {
    const id = await order();
    const refundKey = `${await refund(id, refundIn('stuck', 'needs_attention'))}:refund`;

    await show(id, [reported(300, { refundKey, ...FAILED }), reported(100)]);

    assert.deepEqual(await events('refund.succeeded'), []);
  });

  it('gives no pending reason for a refund that has succeeded since the last read', async () => {
    const id = await order();
    const refundKey = `${await refund(id, refundIn('running', 'processing'))}:refund`;
    await show(id, [reported(300, { refundKey, status: 'pending', pendingReason: 'processing' })]);

    await update(
      'order_refunds',
      `status = 'confirmed', steps = $1`,
      JSON.stringify(refundIn('done').steps),
    );

    assert.equal((await events('refund.succeeded'))[0]?.data['pendingReason'], null);
  });

  describe('with a rejected refund that a view shows as paid', () => {
    let id: string;
    let paid: ReportedRefund;

    const reject = (status = 'cancelled') =>
      update(
        'order_refunds',
        `status = $1, decision = 'undo', steps = $2, updated_at = now()`,
        status,
        JSON.stringify(refundIn('refused').steps),
      );
    async function shown() {
      const { refunds, amountRefunded, remainder } = await read(id);
      return [refunds[0]?.status, amountRefunded, remainder];
    }
    async function sent() {
      const all = await events('refund.failed', 'refund.succeeded');
      for (const { type, data } of all) assert.equal(type, `refund.${String(data['status'])}`);
      return all.map(({ data }) => data['status']);
    }

    beforeEach(async () => {
      id = await order();
      const refundId = await refund(id, refundIn('running', 'processing'));
      paid = reported(300, { refundKey: `${refundId}:refund` });
    });

    it('follows the newer rejection, and frees the amount once a read agrees', async () => {
      await show(id, [paid]);
      await reject();
      assert.deepEqual(await shown(), ['failed', 0, 700]);

      await show(id, [{ ...paid, ...FAILED }]);

      assert.deepEqual([await shown(), await sent()], [['failed', 0, 1_000], ['failed']]);
    });

    it('follows a rejection that came during the read', async () => {
      const before = await stateOf(id);
      await reject();

      await mirror.add(before, viewOf({ providerRefunds: [paid] }));

      assert.deepEqual([await shown(), await sent()], [['failed', 0, 700], ['failed']]);
    });

    it('reports only the one of two that an operator has paid outside, and only once', async () => {
      const refundId = await refund(id, refundIn('running', 'processing'));
      await reject();
      const row = await show(id, [{ ...paid, ...FAILED }]);
      const [, second] = (await read(id)).refunds;
      await decisions.settleRefund(row, BY, false, () => ({
        refundId: second!.refundId,
        amount: 300,
      }));

      await show(id, [{ ...paid, ...FAILED }]);

      const successes = await events('refund.succeeded');
      assert.deepEqual(
        successes.map(({ data }) => data['refundId']),
        [refundId],
      );
      assert.deepEqual(await shown(), ['failed', 300, 700]);
    });

    for (const [when, prepare] of Object.entries({
      'only after the rejection': () => Promise.resolve(),
      'before and after the rejection': () => show(id, [paid]),
      'between the rejection and the end': () => reject('processing').then(() => show(id, [paid])),
    })) {
      it(`counts and reports one that is paid in a read ${when}`, async () => {
        await prepare();
        await reject();

        await show(id, [paid]);
        await show(id, [paid]);

        assert.deepEqual(await shown(), ['succeeded', 300, 700]);
        await show(id, [{ ...paid, ...FAILED }]);
        assert.deepEqual(await sent(), ['failed', 'succeeded', 'failed']);
      });
    }
  });

  describe('with a view from before its compensation’s result', () => {
    const stuck = (error: string) => ({
      compensationState: 'stuck',
      compensationLastError: `/refunds returned ${error}`,
    });

    for (const [what, status, result, expected] of [
      ['a success over a pending refund', 'pending', REFUNDED, [1_000, []]],
      [
        'a failure over a success',
        'succeeded',
        stuck('422 refund-needs-operator'),
        [0, ['failed']],
      ],
      [
        'a failure over a pending refund',
        'pending',
        stuck('422 refund-needs-operator'),
        [0, ['failed']],
      ],
      ['the view over an outage', 'succeeded', stuck('503 provider-unavailable'), [1_000, []]],
    ] as const) {
      it(`prefers ${what}`, async () => {
        const id = await order(cancelled({ compensationState: 'running' }, 'compensating'));
        const made = reported(1_000, { isCompensation: true, status });
        await show(id, [made]);

        await update('orders', 'steps = $1', JSON.stringify(cancelled(result).steps));

        const { amountRefunded, amountPending, refunds } = await read(id);
        assert.deepEqual([amountRefunded, refunds.map((one) => one.status)], expected);
        assert.equal(amountPending, undefined);
        await show(id, [{ ...made, status: 'succeeded' }]);
        assert.equal((await read(id)).amountRefunded, 1_000);
      });
    }

    it('sends refund.failed only when a read confirms the failure', async () => {
      const id = await order(cancelled({ compensationState: 'running' }, 'compensating'));
      const made = reported(1_000, { isCompensation: true, status: 'pending' });
      const before = await stateOf(id);
      const { steps } = cancelled(stuck('422 refund-needs-operator'));
      await update('orders', 'steps = $1', JSON.stringify(steps));

      await mirror.add(before, viewOf({ providerRefunds: [made] }));
      assert.deepEqual(await events('refund.failed'), []);

      await show(id, [{ ...made, ...FAILED }]);
      assert.equal((await events('refund.failed')).length, 1);
    });

    for (const [other, expected] of [
      ['pending', [700, false]],
      ['failed', [700, false]],
      ['succeeded', [300, true]],
    ] as const) {
      it(`${expected[1] ? 'fails' : 'keeps'} its paid refund beside one that is ${other}`, async () => {
        const id = await order(cancelled({ compensationState: 'running' }, 'compensating'));
        await show(id, [reported(300, { status: other }), reported(700, { isCompensation: true })]);

        const { steps } = cancelled(stuck('422 refund-needs-operator'));
        await update('orders', 'steps = $1', JSON.stringify(steps));

        const { amountRefunded, refunds } = await read(id);
        const own = refunds.find(({ amount }) => amount === 700);
        assert.deepEqual([amountRefunded, own?.status === 'failed'], expected);
      });
    }
  });

  it('never frees an amount that a resolve without terms has settled', async () => {
    const id = await order();
    const refundKey = `${await refund(id, refundIn('resolved'))}:refund`;

    await show(id, [reported(300, { refundKey, ...FAILED }), reported(300, FAILED)]);

    const { amountRefunded, remainder } = await read(id);
    assert.deepEqual([amountRefunded, remainder], [300, 700]);
  });

  it('sends refund.failed for a resolved refund that comes to light as failed, and refund.succeeded once it is paid outside', async () => {
    const id = await order();
    const interventions = [
      { action: 'resolve', ...BY, at: new Date().toISOString(), terms: { view: null } },
    ];
    const refundId = await refund(id, {
      ...refundIn('resolved'),
      steps: [{ name: 'refund', state: 'resolved', interventions }],
    });

    const row = await show(id, [reported(300, { refundKey: `${refundId}:refund`, ...FAILED })]);
    const { remainder } = await read(id);
    assert.equal(remainder, 1_000);
    await decisions.settleRefund(row, BY, false, () => ({ refundId, amount: 300 }));

    const sent = await events('refund.succeeded', 'refund.failed');
    assert.deepEqual(
      sent.map(({ data }) => data['status']),
      ['succeeded', 'failed', 'succeeded'],
    );
    assert.doesNotMatch(JSON.stringify(sent), /terms/);
    assert.equal((await read(id)).statement, 'Charged ¥1,000, refund of ¥300 left to an operator');
  });

  it('sends each status of a dispute with the amounts of its time, also one that recurs', async () => {
    const id = await order();
    const statuses = ['needs_response', 'under_review', 'needs_response', 'won'];
    for (const status of statuses) {
      await show(id, [], { dispute: dispute(status) });
      await show(id, [], { dispute: dispute(status) });
    }
    await show(id, [reported(200)], { dispute: dispute('won') });

    assert.deepEqual(
      (await events('order.disputed')).map(({ data }) => [data['dispute'], data['amountRefunded']]),
      statuses.map((status) => [dispute(status), 0]),
    );
  });

  it('keeps a workflow’s error out of the stored events', async () => {
    const id = await order({
      ...cancelled({ compensationState: 'stuck' }, 'needs_attention'),
      step_notes: { '#workflow': { state: 'stuck', lastError: 'no address for Ada' } },
    });

    await show(id, [], { dispute: dispute('lost') });

    const sent = await events('order.needs_attention', 'order.disputed');
    assert.equal((await read(id)).workflowError, 'no address for Ada');
    assert.deepEqual(
      sent.map(({ data }) => data['workflowError']),
      [undefined, undefined],
    );
  });

  describe('after a resolve', () => {
    async function resolveIn(kind: string, daysAgo: number, more = {}): Promise<string> {
      const at = new Date(Date.now() - daysAgo * 86_400_000).toISOString();
      const interventions = [{ action: 'resolve', ...BY, at, terms: { view: null, ...more } }];
      const id = await order(
        kind === 'payment' ? cancelled({ compensationState: 'resolved', interventions }) : {},
      );
      const steps = [{ name: 'refund', state: 'resolved', interventions }];
      const sagaId =
        kind === 'payment'
          ? id
          : await refund(id, { ...refundIn('resolved'), amount_minor: 1_000, steps });
      await database.pool.query(
        `insert into operator_actions (saga, tenant, saga_id, step, action, who, why, at, is_signalled)
         values ('any', 'demo', $1, $2, 'resolve', 'ada', '', $3, true)`,
        [sagaId, kind, at],
      );
      return id;
    }
    /** @returns whether the document has the debt, and whether `doctor` names the order. */
    async function debtOf(id: string, refundedInLedger = 0): Promise<boolean[]> {
      const entry = { key: 'key', orderId: id, currency: 'JPY', createdAt: new Date() };
      const ledger = [
        { ...entry, kind: 'charge', amount: 1_000 },
        { ...entry, kind: 'refund', amount: refundedInLedger },
      ];
      const server = await startServer((_request, response) =>
        response.end(JSON.stringify(ledger)),
      );
      const config = parseConfig({ DATABASE_URL: database.url, PAYMENT_URL: server.url });
      const found = await onDatabases(config, (databases) =>
        unpaidResolveCheck(config, databases),
      ).finally(server.close);
      const isNamed = found.detail.includes(id);
      assert.equal(found.state, isNamed ? 'warn' : 'ok');
      return [(await read(id)).hasUnpaidResolve === true, isNamed];
    }

    for (const kind of ['payment', 'refund']) {
      it(`of a ${kind} shows the debt until the provider has the refund`, async () => {
        const id = await resolveIn(kind, 29);
        assert.deepEqual(await debtOf(id), [true, true]);

        await show(id, [reported(600), reported(400)]);

        assert.deepEqual(await debtOf(id), [false, false]);
      });
    }

    it('shows no debt if it is paid outside', async () => {
      assert.deepEqual(await debtOf(await resolveIn('refund', 0, { paidOutside: true })), [
        false,
        false,
      ]);
    });

    it('ends the warning after 30 days, or if only the ledger can show the refund', async () => {
      assert.deepEqual(await debtOf(await resolveIn('payment', 31)), [true, false]);
      assert.deepEqual(await debtOf(await resolveIn('payment', 0), 1_000), [true, false]);
    });
  });

  it('gives an event of the saga the amounts of its time', async () => {
    const id = await order(cancelled({ compensationState: 'running' }, 'compensating'));
    const first = reported(200);
    await show(id, [first]);
    await update('orders', `status = 'needs_attention'`);
    await show(id, [first, reported(100)]);

    assert.equal((await events('order.needs_attention'))[0]?.data['amountRefunded'], 200);
  });

  it('sends refund.needs_attention once for each step that gets stuck', async () => {
    await refund(await order(), { status: 'processing' });

    for (const states of [
      ['stuck', 'pending'],
      ['stuck', 'pending'],
      ['done', 'stuck'],
    ]) {
      const steps = ['refund', 'restock'].map((name, at) => ({ name, state: states[at] }));
      await update(
        'order_refunds',
        `status = 'needs_attention', steps = $1`,
        JSON.stringify(steps),
      );
    }

    assert.equal((await events('refund.needs_attention')).length, 2);
  });

  describe('that is cancelled', () => {
    it('keeps the money if its refund fails later, until a refund takes it', async () => {
      const id = await order(cancelled(REFUNDED));
      const failed = { ...failedCompensation(), createdAt: '2020-01-01T00:00:00.000Z' };

      await show(id, [failed]);
      const kept = await read(id);
      assert.ok(kept.refunds[0]!.updatedAt >= kept.updatedAt);
      assert.deepEqual([kept.attention, kept.amountRefunded], [['money-kept'], 0]);
      assert.equal(kept.statement, 'Charged ¥1,000, ¥1,000 not returned: needs an operator');

      await refund(id, { amount_minor: 1_000 });
      assert.deepEqual((await read(id)).attention, []);

      await update('order_refunds', `status = 'cancelled', decision = 'undo'`);
      await show(id, [failed]);
      assert.deepEqual((await read(id)).attention, ['money-kept']);
      assert.equal((await events('order.needs_attention')).length, 2);
    });

    it('keeps the same amount in lists and in its document as a hold comes and goes', async () => {
      const { pool } = database;
      const id = await order(cancelled(REFUNDED));
      const sagaId = await refund(id, refundIn('stuck', 'needs_attention'));
      const row = await show(id, [failedCompensation(), reported(100)]);
      const holds = createHeldResolves({
        pool,
        store: mirror.store,
        refundStore: createRefundStore(pool),
        calls: createHeldCallStore(pool, false),
        logger: LOGGER,
        orders: undefined as never,
        refunds: undefined as never,
      });
      const call = { orderId: id, sagaId };
      assert.equal((await read(id)).amountKept, 600);

      const hold = await holds.place(row, call, () => ({ add: BY }));
      assert.equal((await read(id)).amountKept, 700);

      await mirror.add(await stateOf(id), row.payment!.view);
      await holds.lift(row, call, hold, BY);
      assert.equal((await read(id)).amountKept, 600);
    });

    it('takes one resolve of that money, which is then not refundable', async () => {
      const id = await order(cancelled(REFUNDED));
      const row = await show(id, [failedCompensation()]);

      const settle = () =>
        decisions
          .settleKept(row, BY, { isStale: false, paidOutside: true }, ({ money }) => {
            assert.ok(money.amountKept > 0);
            return money.amountKept;
          })
          .then(
            () => true,
            () => false,
          );

      const accepted = await Promise.all([settle(), settle()]);

      const { attention, remainder, amountRefunded, statement, steps } = await read(id);
      assert.deepEqual(
        [accepted.sort(), attention, remainder, amountRefunded],
        [[false, true], [], 0, 0],
      );
      assert.equal(statement, 'Charged ¥1,000, refund of ¥1,000 left to an operator');
      assert.equal(steps[0]?.interventions?.[0]?.why, BY.why);
    });

    it('keeps nothing because of a view from before its compensation', async () => {
      const id = await order(cancelled({ compensationState: 'running' }, 'compensating'));
      const [before, view] = [await stateOf(id), viewOf({})];
      await update(
        'orders',
        `status = 'cancelled', steps = $1`,
        JSON.stringify(cancelled(REFUNDED).steps),
      );

      await mirror.add(before, view);

      const { attention, statement } = await read(id);
      assert.deepEqual([attention, statement], [[], 'Refunded ¥1,000']);
    });

    it('still keeps the money if a read from before its compensation finishes last', async () => {
      const id = await order(cancelled({ compensationState: 'running' }, 'compensating'));
      const [before, view] = [await stateOf(id), viewOf({})];
      const { steps } = cancelled(REFUNDED);
      await update('orders', `status = 'cancelled', steps = $1`, JSON.stringify(steps));
      await show(id, [failedCompensation()]);

      await mirror.add(before, view);

      assert.equal((await read(id)).amountKept, 1_000);
    });

    it('keeps nothing while a dispute has returned the money, and all of it once that is won', async () => {
      const id = await order(cancelled(REFUNDED));
      const failed = failedCompensation();

      for (const [status, kept] of [['needs_response'], ['lost'], ['won', 1_000]] as const) {
        await show(id, [failed], { dispute: dispute(status) });
        assert.equal((await read(id)).amountKept, kept);
      }
    });

    for (const [status, kept] of [['succeeded', 400], ['pending']] as const) {
      it(`${kept ? 'keeps' : 'has settled'} a failed refund that was ${status} at a resolve without terms`, async () => {
        const id = await order(cancelled({ compensationState: 'stuck' }, 'needs_attention'));
        const part = reported(400, { status });
        await show(id, [part]);
        const { steps } = cancelled(resolved('done'));
        await update('orders', `status = 'cancelled', steps = $1`, JSON.stringify(steps));
        await show(id, [part]);
        assert.equal((await read(id)).amountKept, undefined);

        await show(id, [{ ...part, ...FAILED }]);
        assert.equal((await read(id)).amountKept, kept);

        await show(id, [{ ...part, ...FAILED }, reported(400)]);
        assert.equal((await read(id)).amountKept, undefined);
      });
    }

    for (const [what, state, isSeenBefore, kept] of [
      ['was known to be charged', 'done', false, undefined],
      ['the provider had taken before', 'unknown', true, undefined],
      ['arrives afterwards', 'unknown', false, 1_000],
    ] as const) {
      it(`${kept ? 'keeps' : 'has settled'} a resolved payment that ${what}`, async () => {
        const id = await order(cancelled({ state, compensationState: 'stuck' }, 'needs_attention'));
        await show(id, [], { amountCharged: isSeenBefore ? 1_000 : 0 });
        await update(
          'orders',
          `status = 'cancelled', steps = $1`,
          JSON.stringify(cancelled(resolved(state)).steps),
        );
        await database.pool.query('select pg_sleep(0.002)');

        await show(id, []);

        assert.equal((await read(id)).amountKept, kept);
      });
    }
  });

  describe('the change feed', () => {
    /** @returns the orders that it has tried to read. */
    async function follow(
      pages: readonly (readonly string[])[],
      unreadable = '',
      cursorLength = 1,
    ): Promise<string[]> {
      await update('payment_feed', 'cursor = null');
      const server = await startServer((request, response) => {
        const at = Number(new URL(request.url!, server.url).searchParams.get('cursor'));
        const changes = (pages[at] ?? []).map((orderId) => ({ orderId }));
        response.setHeader('content-type', 'application/json');
        response.end(
          JSON.stringify({
            changes,
            cursor: String(at + 1).padStart(cursorLength, '0'),
            hasMore: at + 1 < pages.length,
          }),
        );
      });
      const tried: string[] = [];
      const refresh = async ({ id }: { id: string }) => {
        tried.push(id);
        return id !== unreadable && Boolean(await show(id, []));
      };
      const given = { payment: { url: server.url }, store: mirror.store, updates: { refresh } };
      try {
        await readChangesOnce(given as unknown as ChangeFeed, new AbortController().signal);
      } finally {
        server.close();
      }
      return tried.sort();
    }
    const makeDue = () => update('payment_reads', `due_at = now() where due_at < 'infinity'`);

    async function followThreeRounds(feed: ChangeFeed): Promise<void> {
      for (let round = 0; round < 3; round += 1) {
        await readChangesOnce(feed, new AbortController().signal);
        await makeDue();
      }
    }

    it('reads every page, and comes back to a payment that it could not read', async () => {
      const ids = [await order(), await order(), await order()].sort();

      assert.deepEqual(await follow([[ids[0]!, 'not an order', ids[1]!], [ids[2]!]], ids[0]), ids);
      await makeDue();
      assert.deepEqual(await follow([]), [ids[0]]);
      await makeDue();
      assert.deepEqual(await follow([]), []);
    });

    for (const length of [300, 4_000]) {
      it(`follows a cursor of ${length} characters`, async () => {
        const ids = [await order(), await order()].sort();

        assert.deepEqual(await follow([[ids[0]!], [ids[1]!]], '', length), ids);
      });
    }

    it('waits for an order that a restore has lost', async () => {
      const { orderId } = anOrder();
      assert.deepEqual(await follow([[orderId]]), []);

      await order({ order_id: orderId });
      await makeDue();

      assert.deepEqual(await follow([]), [orderId]);
    });

    it('gives up an order that is still unknown after a day', async () => {
      await follow([[anOrder().orderId]]);
      await update('payment_reads', `due_at = now(), created_at = now() - interval '25 hours'`);

      await follow([]);

      assert.equal((await database.pool.query('table payment_reads')).rowCount, 0);
    });

    it('ends its round if the service promises more, but does not move its cursor', async () => {
      const id = await order();
      let pages = 0;
      const server = await startServer((_request, response) => {
        pages += 1;
        response.end(JSON.stringify({ changes: [{ orderId: id }], cursor: 'same', hasMore: true }));
      });
      const refresh = async () => Boolean(await show(id, [reported(200)]));
      const given = { payment: { url: server.url }, store: mirror.store, updates: { refresh } };

      await followThreeRounds(given as unknown as ChangeFeed).finally(server.close);

      assert.deepEqual([pages, (await read(id)).amountRefunded], [4, 200]);
    });

    it('takes the feed’s changes in turn while other requests keep its queue from emptying', async () => {
      const [busy, changed] = [await order(), await order()];
      const tried: string[] = [];
      const server = await startServer((_request, response) => {
        const changes = tried.length === 1 ? [{ orderId: changed }] : [];
        response.end(JSON.stringify({ changes, cursor: String(tried.length), hasMore: false }));
      });
      const refresh = async ({ id }: { id: string }) => {
        tried.push(id);
        if (id === busy && tried.length < 10) await mirror.store.requestRead(busy);
        return true;
      };
      const payment = { url: server.url };
      const given = { payment, store: mirror.store, updates: { refresh }, everySeconds: 0 };
      await mirror.store.requestRead(busy);

      await readChangesOnce(given as unknown as ChangeFeed, new AbortController().signal).finally(
        server.close,
      );

      assert.deepEqual(new Set(tried.slice(0, 3)), new Set([busy, changed]));
      assert.equal((await database.pool.query('table payment_reads')).rowCount, 0);
    });

    it('reads a view again once a refund that a restore has lost is rebuilt', async () => {
      const id = await order();
      const refundId = id.replace('ORD', 'REF');
      await show(id, [reported(300, { refundKey: `${refundId}:refund`, ...FAILED })]);

      await refund(id, { ...refundIn('done'), refund_id: refundId });

      assert.deepEqual([await follow([]), await follow([])], [[id], []]);
    });

    it('reads again if an older replica of the payment service has answered', async () => {
      const id = await order();
      const outside = viewOf({ providerRefunds: [reported(200)] });
      const charges = [{ state: 'charged' }, outside];
      const server = await startServer((request, response) => {
        const isFeed = request.url!.startsWith('/changes');
        response.setHeader('content-type', 'application/json');
        response.end(
          JSON.stringify(isFeed ? { changes: [], cursor: '0', hasMore: false } : charges.shift()),
        );
      });
      const payment = { url: server.url };
      const refundStore = createRefundStore(database.pool);
      const dependencies = {
        payment,
        mirror,
        refundStore,
        holds: NO_HOLDS,
        hasChanges: true,
        logger: LOGGER,
      };
      const updates = createPaymentUpdates(dependencies as unknown as PaymentUpdateDependencies);
      const given = { payment, store: mirror.store, updates } as unknown as ChangeFeed;
      await mirror.store.requestRead(id);

      try {
        await readChangesOnce(given, new AbortController().signal);
        await makeDue();
        await readChangesOnce(given, new AbortController().signal);
      } finally {
        server.close();
      }

      assert.equal((await read(id)).amountRefunded, 200);
    });

    for (const [failureCode, isLasting] of [
      ['payment_unknown', true],
      ['payment_unreadable', true],
      [undefined, false],
    ] as const) {
      it(`${isLasting ? 'reports' : 'repeats'} a read that fails with ${failureCode ?? 'no code'}`, async () => {
        const id = await order({ created_at: new Date(0) });
        // Its stored view is outdated, which asks for a read in each round.
        await refund(id, refundIn('running', 'processing'));
        await show(id, [reported(1)]);
        await update('order_refunds', `status = 'confirmed', decision = 'keep'`);
        let reads = 0;
        const server = await startServer((request, response) => {
          if (request.url!.startsWith('/changes'))
            return response.end(JSON.stringify({ changes: [], cursor: '0', hasMore: false }));
          reads += 1;
          return response.writeHead(503).end(JSON.stringify({ failureCode }));
        });
        const payment = { url: server.url };
        const dependencies = { payment, mirror, holds: NO_HOLDS, hasChanges: true, logger: LOGGER };
        const updates = createPaymentUpdates(dependencies as unknown as PaymentUpdateDependencies);
        const given = { payment, store: mirror.store, updates } as unknown as ChangeFeed;

        await followThreeRounds(given).finally(server.close);

        assert.equal(reads, isLasting ? 1 : 3);
        await update('payment_reads', `created_at = now() - interval '2 days'`);
        const reader = createOrderReader(database.pool, LIMITS);
        const period = {
          from: new Date(1),
          to: new Date(Date.now() - 86_400_000),
          tenant: undefined,
        };
        const audited = await createOrderPeriods(database.pool, LIMITS).changed(
          period,
          undefined,
          9,
        );
        const listed = isLasting ? [id] : [];
        assert.equal((await reader.mirrorHealth()).lagSeconds < 900, isLasting);
        assert.deepEqual([await reader.withUnreadablePayment(7), audited], [listed, listed]);
        await show(id, []);
        assert.deepEqual(await reader.withUnreadablePayment(7), []);
      });
    }

    it('reads an unreadable payment again after the manual’s statement', async () => {
      const runbook = await readFile(new URL('../../docs/alerts.md', import.meta.url), 'utf8');
      const id = await order();
      await mirror.store.markUnreadable(id);
      assert.deepEqual(await follow([]), []);

      await database.pool.query(/^update payment_reads .*/m.exec(runbook)![0]);

      assert.deepEqual(await follow([]), [id]);
    });

    it('comes back to an order that it could not wake', async () => {
      const id = await order({ status: 'processing', decision: null });
      let wakes = 0;
      const wake = () =>
        (wakes += 1) === 1 ? Promise.reject(new Error('down')) : Promise.resolve();
      const server = await startServer((request, response) => {
        const isFeed = request.url!.startsWith('/changes');
        response.setHeader('content-type', 'application/json');
        response.end(
          JSON.stringify(isFeed ? { changes: [], cursor: '0', hasMore: false } : viewOf({})),
        );
      });
      const payment = { url: server.url };
      const updates = createPaymentUpdates({
        payment,
        mirror,
        refundStore: createRefundStore(database.pool),
        holds: NO_HOLDS,
        hasChanges: true,
        logger: LOGGER,
        orders: { wake, definition: { idField: 'orderId' } },
      } as unknown as PaymentUpdateDependencies);
      const given = { payment, store: mirror.store, updates } as unknown as ChangeFeed;
      await mirror.store.requestRead(id);

      await followThreeRounds(given).finally(server.close);

      assert.equal(wakes, 2);
    });

    it('reads a view again once a refund that was open has ended', async () => {
      const id = await order();
      await refund(id, refundIn('running', 'processing'));
      await show(id, [reported(1)]);
      assert.deepEqual(await follow([]), []);

      await update('order_refunds', `status = 'confirmed', decision = 'keep'`);

      assert.deepEqual([await follow([]), await follow([])], [[id], []]);
    });
  });

  it('stores long IDs and reasons whole', async () => {
    const id = await order();
    const long = Array.from({ length: 200 }, () => randomUUID()).join();
    const view = viewOf({
      providerRefunds: [reported(200, { id: long, status: 'failed', failureCode: long })],
      dispute: { ...dispute('needs_response'), id: long, reason: long },
    });

    await mirror.add(await stateOf(id), paymentViewOf({ ...view })!);

    assert.deepEqual((await stateOf(id)).order.payment?.view, view);
    assert.equal((await events('refund.failed', 'order.disputed')).length, 2);
  });

  it('stores only the known fields of a view, and names a malformed one', () => {
    const view = viewOf({ providerRefunds: [reported(1)] });

    assert.deepEqual(paymentViewOf({ ...view, nextAction: { clientSecret: 's' } }), view);
    assert.equal(paymentViewOf({ state: 'charged', refunds: [] }), undefined);
    assert.throws(
      () => paymentViewOf({ ...view, providerRefunds: [reported(-1)] }),
      /body\/providerRefunds\/0\/amount/,
    );
    assert.throws(() => paymentViewOf({ ...view, state: 'a\0' }), /body\/state/);
  });
});
