import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { ApiError } from '../../support/fake-stripe/account.ts';
import type { FakeStripe } from '../../support/fake-stripe/server.ts';
import { readChanges } from '../../../src/services/payment/adapter/change-rows.ts';
import type {
  ChangePage,
  ChargeMoney,
  TotalsPage,
} from '../../../src/services/payment/payments.ts';
import { createDatabase } from '../../support/postgres.ts';
import type { TestDatabase } from '../../support/postgres.ts';
import { alertCount, backUp, newOrder, startOnFakeStripe } from './service.ts';
import type { StripeService } from './service.ts';

describe('the capability "changes" in Stripe mode', () => {
  let database: TestDatabase;
  let stripe: FakeStripe;
  let service: StripeService;
  let stop: () => Promise<void>;
  let order: string;
  let cursor: string;

  const paymentId = (): string => stripe.intentOf(order).id;
  const refundOutside = (amount: number) =>
    stripe.account.refund({ payment_intent: paymentId(), amount: String(amount) });
  const failRefund = (reason?: string): void =>
    stripe.account.settleRefund(stripe.account.refundsOf(paymentId()).at(-1)!.id, 'failed', reason);
  const money = async () => (await service.read(order)) as unknown as ChargeMoney;
  const refunds = async (): Promise<string[]> =>
    (await money()).providerRefunds.map(
      ({ origin, amount, status }) => `${origin} ${amount} ${status}`,
    );

  /** The orders in the feed since the last call, after a poll of Stripe's events. */
  async function changed(): Promise<string[]> {
    await database.pool.query("update provider_status set polled_at = '-infinity'");
    const orders: string[] = [];
    for (let hasMore = true; hasMore;) {
      const page = (await service.send(`/changes?cursor=${cursor}`)).body as unknown as ChangePage;
      orders.push(...page.changes.map(({ orderId }) => orderId));
      ({ cursor, hasMore } = page);
    }
    return orders;
  }

  before(async () => {
    ({ database, stripe, service, stop } = await startOnFakeStripe());
    cursor = String((await service.send('/changes')).body['cursor']);
  });
  beforeEach(async () => {
    stripe.heal();
    stripe.deny();
    stripe.account.setBalance(true);
    await changed();
    order = newOrder();
  });
  after(() => stop());

  describe('a charge', () => {
    it('lists every refund with its origin, under a growing version', async () => {
      await service.charge(order);
      const first = await money();
      await service.refund(order, 100);
      const { id, created } = refundOutside(200);
      await service.compensate(order);

      const { version, amountCharged, providerRefunds, dispute } = await money();
      assert.ok(Number.isSafeInteger(version) && version > first.version);
      assert.deepEqual([first.providerRefunds, amountCharged, dispute], [[], 1000, null]);
      assert.deepEqual(
        providerRefunds.map((one) => [one.refundKey, one.origin, one.isCompensation, one.amount]),
        [
          [`${order}:first:refund`, 'api', false, 100],
          [null, 'provider', false, 200],
          [null, 'api', true, 700],
        ],
      );
      assert.deepEqual(
        [providerRefunds[1]!.id, providerRefunds[1]!.createdAt],
        [id, new Date(created * 1000).toISOString()],
      );
    });

    it('has taken nothing if it was declined', async () => {
      await service.charge(order, { paymentMethod: 'pm_declined' });

      assert.equal((await money()).amountCharged, 0);
    });

    it("says why its compensation's refund is pending", async () => {
      await service.charge(order);
      stripe.account.setBalance(false);

      const { status, body } = await service.compensate(order);
      assert.deepEqual([status, body['pendingReason']], [503, 'insufficient_funds']);
      assert.deepEqual(await changed(), [order]);
      assert.equal((await money()).providerRefunds[0]!.pendingReason, 'insufficient_funds');
      failRefund();
      assert.equal((await money()).providerRefunds[0]!.pendingReason, null);
    });

    it('follows the reason of a pending refund, and keeps the last one that Stripe gave', async () => {
      await service.charge(order, { paymentMethod: 'pm_card_pendingRefund' });
      const refund = refundOutside(200);

      for (const [change, reason] of [
        [{}, 'processing'],
        [{ pending_reason: 'insufficient_funds' }, 'insufficient_funds'],
        [{ pending_reason: null }, 'insufficient_funds'],
        [{ status: 'requires_action' }, 'requires_action'],
      ] as const) {
        Object.assign(refund, change);
        const { status, pendingReason } = (await money()).providerRefunds[0]!;
        assert.deepEqual([status, pendingReason], ['pending', reason]);
      }
    });

    it('keeps a returned refund succeeded, with a reason until it succeeds or fails', async () => {
      await service.charge(order);
      const refund = refundOutside(200);

      for (const [status, expected] of [
        ['succeeded', ['succeeded', undefined]],
        ['pending', ['succeeded', undefined]],
        ['requires_action', ['succeeded', 'requires_action']],
        ['pending', ['succeeded', 'requires_action']],
        ['succeeded', ['succeeded', undefined]],
        ['requires_action', ['succeeded', 'requires_action']],
        ['failed', ['failed', undefined]],
        ['requires_action', ['failed', undefined]],
      ] as const) {
        Object.assign(refund, { status });
        const listed = (await money()).providerRefunds[0]!;
        assert.deepEqual([listed.status, listed.returnedReason], expected, status);
      }
    });

    it('ignores an outdated status of a refund', async () => {
      await service.charge(order);
      const refund = refundOutside(200);

      for (const [status, outdated] of [
        ['succeeded', 'pending'],
        ['failed', 'succeeded'],
      ] as const) {
        refund.status = status;
        await money();
        refund.status = outdated;
        assert.deepEqual(await refunds(), [`provider 200 ${status}`]);
      }
    });

    it('shows its dispute in our units, and keeps it if the key loses the permission', async () => {
      await service.charge(order, { currency: 'ISK' });
      const { id } = stripe.account.dispute(paymentId(), 'needs_response', { amount: 40_000 });
      assert.deepEqual((await money()).dispute, {
        id,
        status: 'needs_response',
        amount: 400,
        reason: 'fraudulent',
      });
      stripe.account.dispute(paymentId(), 'lost');
      assert.equal((await money()).dispute?.status, 'lost');

      stripe.deny('list-disputes');
      stripe.account.dispute(paymentId(), 'won');
      assert.equal((await money()).dispute?.status, 'lost');
    });

    it('is not reported without its dispute while Stripe fails', async () => {
      await service.charge(order);
      stripe.fail('list-disputes', 'key-in-use');

      assert.equal((await service.read(order))['status'], 503);
    });
  });

  describe('a refund', () => {
    it('returns the money of a compensation whose refund failed later, once', async () => {
      await service.charge(order);
      await service.compensate(order);
      assert.equal(
        (await service.refund(order, 1000, 'early')).body['failureCode'],
        'nothing_charged',
      );
      failRefund();

      const both = await Promise.all([
        service.refund(order, 1000, 'a'),
        service.refund(order, 1000, 'b'),
      ]);
      assert.deepEqual(both.map(({ status }) => status).sort(), [201, 422]);
      assert.deepEqual(await refunds(), ['api 1000 failed', 'api 1000 succeeded']);
      assert.equal((await service.compensate(order)).summary, '200 already-refunded');
    });

    it('returns a payment that succeeded after its compensation was given up', async () => {
      await service.charge(order, { paymentMethod: 'pm_processing' });
      assert.equal((await service.compensate(order)).status, 503);
      assert.deepEqual(await changed(), []);
      stripe.account.settle(paymentId(), true);

      assert.deepEqual(await changed(), [order]);
      assert.equal((await money()).amountCharged, 1000);
      assert.equal((await service.refund(order, 1000)).status, 201);
    });

    it('fits after one of unknown outcome was made in the Dashboard', async () => {
      await service.charge(order);
      stripe.fail('refund', 'error-before');
      assert.equal((await service.refund(order, 400)).status, 503);
      refundOutside(400);

      assert.equal(
        (await service.refund(order, 601, 'large')).body['failureCode'],
        'amount_too_large',
      );
      assert.equal((await service.refund(order, 600, 'rest')).status, 201);
      assert.equal(stripe.moneyOf(order).refunded, 1000);
    });

    it('fits if that refund in the Dashboard has failed, because the first may be resolved or withdrawn', async () => {
      await service.charge(order);
      stripe.fail('refund', 'error-before');
      await service.refund(order, 400);
      refundOutside(400);
      failRefund();

      const { status } = await service.refund(order, 1000, 'all');

      assert.deepEqual([status, stripe.moneyOf(order).refunded], [201, 1000]);
    });

    /** Makes a refund at Stripe under a key of ours, as a call does that takes effect late. */
    const refundLate = (amount: number, owner = order) =>
      stripe.account.refund({
        payment_intent: paymentId(),
        amount: String(amount),
        'metadata[refund_key]': `${owner}:first:refund`,
      });

    async function rejectRefund(amount: number): Promise<void> {
      await service.charge(order);
      const end = stripe.reject('refund', new ApiError(400, 'It cannot be refunded.'));
      assert.equal((await service.refund(order, amount).finally(end)).summary, '422 refund-failed');
    }
    const alerts = () => Promise.all(['unexpected-refund', 'refund-failed'].map(alertCount));

    it('alerts once, and is in the ledger, if it had failed and is paid after all', async () => {
      await rejectRefund(300);
      const [unexpected = 0, failed] = await alerts();
      refundLate(300);

      assert.deepEqual([await changed(), await refunds()], [[order], ['api 300 succeeded']]);

      assert.equal((await service.refund(order, 300)).summary, '201 succeeded');
      assert.equal((await service.compensate(order)).summary, '200 refunded');
      assert.deepEqual(await service.ledger(order), ['charge 1000', 'refund 300', 'refund 700']);
      assert.deepEqual(await alerts(), [unexpected + 1, failed]);
    });

    it('does not alert if it had failed and Stripe lists it as failed', async () => {
      await rejectRefund(300);
      const before = await alerts();
      refundLate(300);
      failRefund();

      assert.deepEqual([await refunds(), await alerts()], [['api 300 failed'], before]);
    });

    it('counts a second refund under its key as one made at the provider', async () => {
      await service.charge(order);
      await service.refund(order, 300);
      refundLate(300);

      assert.deepEqual(await refunds(), ['api 300 succeeded', 'provider 300 succeeded']);
    });

    it("is not ended by another payment's refund that has a copy of its key", async () => {
      const first = order;
      await service.charge(first);
      stripe.fail('refund', 'key-in-use');
      assert.equal((await service.refund(first, 300)).status, 503);
      order = newOrder();
      await service.charge(order);
      refundLate(300, first);

      assert.deepEqual(await refunds(), ['provider 300 succeeded']);

      assert.equal((await service.refund(first, 300)).summary, '201 succeeded');
      assert.equal(stripe.moneyOf(first).refunded, 300);
    });

    it('warns against paying by other means if a dispute has failed it', async () => {
      await service.charge(order, { paymentMethod: 'pm_card_pendingRefund' });
      await service.refund(order, 300);
      stripe.account.dispute(paymentId());
      failRefund('charge_for_pending_refund_disputed');

      for (const { status, body } of [
        await service.refund(order, 300),
        await service.refund(order, 300, 'second'),
        await service.compensate(order),
      ]) {
        assert.equal(status, 422);
        assert.match(
          String(body['detail']),
          /is disputed.*do not pay the disputed amount by other means/,
        );
      }
    });
  });

  describe('the feed', () => {
    it('lists each change that no webhook announced, once, and no ordinary charge', async () => {
      await service.charge(order);
      assert.deepEqual(await changed(), []);

      for (const change of [
        () => refundOutside(200),
        () => failRefund(),
        () => stripe.account.dispute(paymentId()),
        () => stripe.account.dispute(paymentId(), 'won'),
      ]) {
        change();
        assert.deepEqual([await changed(), await changed()], [[order], []]);
      }
    });

    it("passes over the refund of another program's charge, which has no PaymentIntent", async () => {
      stripe.addForeignPayments(1);
      const foreign = stripe.account.refund({
        payment_intent: stripe.account.intents().at(-1)!.id,
      });
      Object.assign(foreign, { payment_intent: null });
      await service.charge(order);
      refundOutside(200);

      assert.deepEqual(await changed(), [order]);
      assert.equal((await service.send(`/provider/objects/${foreign.id}`)).status, 404);
    });

    const PENDING = { paymentMethod: 'pm_card_authenticationRequired' };
    for (const [call, state, settle] of [
      ['charge', 'charged', () => stripe.account.settle(paymentId(), true)],
      ['authorize', 'authorized', () => stripe.account.settle(paymentId(), true)],
      ['charge', 'declined', () => stripe.account.settle(paymentId(), false)],
      ['authorize', 'declined', () => stripe.account.cancel(paymentId(), 'automatic')],
    ] as const) {
      it(`lists a pending ${call} that ends ${state} at Stripe`, async () => {
        await service[call](order, PENDING);
        // The feed may repeat an earlier test's hold.
        assert.ok(!(await changed()).includes(order));

        settle();

        assert.deepEqual([await changed(), (await service.read(order))['state']], [[order], state]);
      });
    }

    it('lists an approval that a read has seen before the poll of events', async () => {
      await service.charge(order, PENDING);
      stripe.account.settle(paymentId(), true);
      await service.read(order);

      assert.deepEqual(await changed(), [order]);
    });

    it('polls twice a minute while a payment is pending, however quiet the shop is', async () => {
      await service.charge(order, PENDING);
      stripe.account.settle(paymentId(), true);
      await database.pool.query(`
        update provider_payments set created_at = created_at - interval '1 hour';
        update provider_status set polled_at = now() - interval '31 s', last_position = 0`);

      const { body } = await service.send(`/changes?cursor=${cursor}`);

      assert.deepEqual(body['changes'], [{ chargeKey: `${order}:pay`, orderId: order }]);
    });

    it('catches up after Stripe failed, or the key could not read events', async () => {
      await service.charge(order);
      refundOutside(200);
      stripe.fail('list-events', 'rate-limit');
      assert.deepEqual(await changed(), []);
      stripe.deny('list-events');
      assert.deepEqual(await changed(), []);
      stripe.deny();

      assert.deepEqual(await changed(), [order]);
    });

    it('does not skip a change that commits after a later one', async () => {
      const later = newOrder();
      await Promise.all([service.charge(order), service.charge(later)]);
      const tx = await database.pool.connect();
      await tx.query('begin');
      await tx.query(`update provider_payments set dispute = '{}' where order_id = $1`, [order]);
      await service.refund(later, 100);
      const first = await changed();
      await tx.query('commit');
      tx.release();

      assert.deepEqual([first, await changed()], [[later], [order]]);
    });

    it('pages through more changes than fit on a page', async () => {
      await database.pool.query(
        "insert into provider_changes select 'key' || n, 'ORD-' || n from generate_series(1, 250) as n",
      );

      assert.equal(new Set(await changed()).size, 250);
    });

    it('continues from its cursor after a restore, with a higher version', async () => {
      await service.charge(order);
      const restore = await backUp(database.pool);
      refundOutside(200);
      const { version } = await money();
      await changed();
      await restore();

      assert.deepEqual(await changed(), [order]);
      assert.ok((await money()).version > version);
    });

    it("lists a charge whose payment's id a restore has lost, once that is adopted", async () => {
      await service.charge(order);
      await database.pool.query(
        "update provider_payments set payment_id = null, state = 'open' where order_id = $1",
        [order],
      );
      stripe.account.dispute(paymentId());
      await changed();
      // The overlap of the polls has passed.
      Object.assign(stripe.events.at(-1)!, { created: 0 });

      await service.compensate(newOrder());

      assert.ok((await changed()).includes(order));
    });

    it('starts with the charges of the previous release whose orders may be wrong', async () => {
      const old = await createDatabase('payment');
      const migration = (name: string): Promise<string> =>
        readFile(new URL(`../../../migrations/payment/${name}.sql`, import.meta.url), 'utf8');
      try {
        await old.pool.query(`
          drop schema public cascade; create schema public;
          ${await migration('0004.do.provider-payments')}
          insert into provider_payments (charge_key, order_id, payment_id, state, is_compensated)
            values ('plain', 'plain', 'pi_1', 'paid', false), ('late', 'late', 'pi_2', 'paid', true);
          insert into provider_refunds (refund_key, charge_key, order_id, kind, amount_minor, status, refund_id)
            values ('a', 'plain', 'plain', 'partial', 1, 'succeeded', 're_1'), ('b', 'outside', 'outside', 'outside', 1, 'succeeded', 're_2'),
              ('c', 'failed', 'failed', 'compensation', 1, 'failed', 're_3'), ('d', 'failed', 'failed', 'outside', 1, 'pending', 're_4');
          ${await migration('0005.do.provider-changes')}`);

        const { changes } = await readChanges(old.pool);
        assert.deepEqual(changes.map(({ orderId }) => orderId).sort(), [
          'failed',
          'late',
          'outside',
        ]);
      } finally {
        await old.drop();
      }
    });

    it('starts again for a cursor from the future, and rejects a malformed one', async () => {
      await service.charge(order);
      await service.refund(order, 100);
      cursor = '9'.repeat(18);

      assert.ok((await changed()).includes(order));
      assert.equal((await service.send('/changes?cursor=x')).summary, '400 validation-failed');
    });
  });

  it("finds the order of each of Stripe's objects, and of no other program's", async () => {
    await service.charge(order);
    const ids = [
      paymentId(),
      stripe.intentOf(order).latest_charge!,
      refundOutside(1).id,
      stripe.account.dispute(paymentId()).id,
    ];
    stripe.addForeignPayments(1);
    const find = (id: string) => service.send(`/provider/objects/${id}`);

    for (const id of ids)
      assert.deepEqual((await find(id)).body, { orderId: order, chargeKey: `${order}:pay` });
    for (const id of [stripe.account.charges().at(-1)!.id, 're_none', 'cus_1'])
      assert.equal((await find(id)).status, 404);
    stripe.fail('retrieve-refund', 'rate-limit');
    assert.equal((await find(ids[2]!)).status, 429);
  });

  it("lists a period's totals, also if the key cannot read charges", async () => {
    const [day, from] = [86_400_000, Date.now() + 86_400_000];
    stripe.advanceClock(day + 5_000);
    stripe.addForeignPayments(100);
    await service.charge(order);
    refundOutside(200);
    stripe.account.setBalance(false);
    refundOutside(300);
    stripe.account.dispute(paymentId());
    stripe.advanceClock(-day - 5_000);
    const path = `/provider/payments?from=${new Date(from).toISOString()}&to=${new Date(from + day).toISOString()}`;

    for (const denied of [[], ['retrieve-charge']] as const) {
      stripe.deny(...denied);
      stripe.fail('list-refunds', 'rate-limit');
      const first = (await service.send(path)).body as unknown as TotalsPage;
      const last = (await service.send(`${path}&cursor=${first.cursor!}`))
        .body as unknown as TotalsPage;

      const [ours, ...others] = [...first.payments, ...last.payments];
      const { chargeKey, amountCharged, amountRefunded, amountPending, dispute } = ours!;
      assert.deepEqual(
        [chargeKey, amountCharged, amountRefunded, amountPending, dispute?.amount],
        [`${order}:pay`, 1000, 200, 300, 1000],
      );
      assert.deepEqual(
        [others.filter(({ orderId }) => orderId === null).length, last.cursor],
        [100, null],
      );
    }
    const backwards = '/provider/payments?from=2026-01-02T00:00:00Z&to=2026-01-01T00:00:00Z';
    assert.equal((await service.send(backwards)).summary, '400 validation-failed');
  });
});
