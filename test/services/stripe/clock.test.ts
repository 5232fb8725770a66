import assert from 'node:assert/strict';
import { newestPaymentIds } from '../../../src/services/payment/adapter/payment-rows.ts';
import { takeTurn } from '../../../src/services/payment/adapter/schedule.ts';
import type { ChangePage, ChargeMoney } from '../../../src/services/payment/payments.ts';
import { PAUSED } from '../../support/fake-stripe/account.ts';
import { startFakeStripe } from '../../support/fake-stripe/server.ts';
import type { FakeStripe } from '../../support/fake-stripe/server.ts';
import { withOwnClock } from '../../support/postgres-clock.ts';
import type { ClockedPool } from '../../support/postgres-clock.ts';
import { createDatabase } from '../../support/postgres.ts';
import type { TestDatabase } from '../../support/postgres.ts';
import { until } from '../../support/until.ts';
import { newOrder, startStripeService } from './service.ts';
import type { StripeService } from './service.ts';

const MINUTE_MS = 60_000;

describe('the payment service on Stripe, if the clock of Postgres was ahead,', () => {
  let database: TestDatabase;
  let clock: ClockedPool;
  let stripe: FakeStripe;
  let service: StripeService;
  let order: string;

  const query = (sql: string) => database.pool.query(sql);
  const paymentId = (): string => stripe.intentOf(order).id;
  const money = async () => (await service.read(order)) as unknown as ChargeMoney;
  const refundInDashboard = () =>
    stripe.account.refund({ payment_intent: paymentId(), amount: '200' });
  const polls = () => stripe.requests.filter(({ operation }) => operation === 'list-events');
  const lastPollSinceMs = (): number => Number(polls().at(-1)!.params['created[gte]']) * 1_000;

  /** @returns the orders in the feed. A read waits for the poll that it starts. */
  async function feed(): Promise<string[]> {
    const { changes } = (await service.send('/changes')).body as unknown as ChangePage;
    return changes.map(({ orderId }) => orderId);
  }

  async function poll(): Promise<void> {
    const before = polls().length;
    await until(async () => {
      await query("update provider_status set polled_at = '-infinity'");
      await feed();
      return polls().length > before;
    });
  }

  beforeEach(async () => {
    [database, stripe] = await Promise.all([createDatabase('payment'), startFakeStripe()]);
    clock = await withOwnClock(database);
    service = await startStripeService(clock.pool, stripe);
    order = newOrder();
    await service.charge(order);
  });
  afterEach(async () => {
    await service.app.close();
    await clock.pool.end();
    await Promise.all([stripe.close(), database.drop()]);
  });

  /** The compensation of an unknown charge lists Stripe's payments. */
  const listPayments = () => service.compensate(newOrder());

  for (const ahead of ['6 minutes', '1 hour', '1 year']) {
    for (const isListed of [true, false]) {
      it(`finds a Dashboard refund after a poll ${ahead} ahead, ${isListed ? 'after' : 'before'} the first listing of payments`, async () => {
        if (isListed) await listPayments();
        await clock.whileAhead(ahead, poll);

        refundInDashboard();

        await until(async () => (await feed()).includes(order));
      });
    }
  }

  it('finds a Dashboard refund while the clock stays ahead', async () => {
    await listPayments();
    await clock.whileAhead('1 hour', async () => {
      await poll();
      refundInDashboard();
      await poll();

      assert.deepEqual(await feed(), [order]);
    });
  });

  it('begins a poll five minutes before the newest event', async () => {
    stripe.advanceClock(20 * MINUTE_MS);
    refundInDashboard();

    await clock.whileAhead('1 hour', () => poll().then(poll));

    assert.equal(lastPollSinceMs(), stripe.events.at(-1)!.created * 1_000 - 5 * MINUTE_MS);
  });

  it('moves on with the payments of a shop that has no refunds', async () => {
    const later = newOrder();
    stripe.advanceClock(20 * MINUTE_MS);
    await service.charge(later);
    await listPayments();

    await clock.whileAhead('1 hour', () => poll().then(poll));

    assert.equal(lastPollSinceMs(), stripe.intentOf(later).created * 1_000 - 5 * MINUTE_MS);
  });

  it('does not follow an event from the future', async () => {
    stripe.advanceClock(60 * MINUTE_MS);
    refundInDashboard();
    await poll();

    const { rows } = await query(
      "select from provider_status where events_since <= now() - interval '5 minutes'",
    );
    assert.equal(rows.length, 1);
  });

  it('lists payments at once, in one replica', async () => {
    await clock.whileAhead('1 day', () => takeTurn(clock.pool, 'payments'));

    const turns = await Promise.all([1, 2, 3].map(() => takeTurn(clock.pool, 'payments')));

    assert.equal(turns.filter(Boolean).length, 1);
  });

  it('polls for the events of a hold that was placed then', async () => {
    await service.authorize(newOrder());
    await query("update provider_payments set created_at = now() + interval '1 hour'");

    await poll();

    assert.match(JSON.stringify(polls().at(-1)!.params), /payment_intent\.canceled/);
  });

  it('gives each later read a higher version', async () => {
    const first = await clock.whileAhead('1 hour', money);
    refundInDashboard();

    const [second, third] = [await money(), await money()];

    assert.ok(first.version < second.version && second.version < third.version);
  });

  it('stores the next status of a dispute', async () => {
    stripe.account.dispute(paymentId());
    await clock.whileAhead('1 hour', money);

    stripe.account.dispute(paymentId(), 'won');

    assert.equal((await money()).dispute?.status, 'won');
  });

  it('stops sending a refund before Stripe may forget its key', async () => {
    stripe.deny('refund');
    await service.refund(order, 100);
    await query("update provider_refunds set created_at = now() + interval '2 hours'");
    await service.refund(order, 100);
    stripe.deny();

    const { summary } = await clock.whileAhead('23.5 hours', () => service.refund(order, 100));

    assert.equal(summary, '422 refund-needs-operator');
  });

  it('watches the newest payment for a restore, beside one from the future', async () => {
    await query("update provider_payments set created_at = now() + interval '1 hour'");
    const later = newOrder();
    await service.charge(later);

    const ids = await newestPaymentIds(database.pool);

    assert.deepEqual(new Set(ids), new Set([paymentId(), stripe.intentOf(later).id]));
  });

  describe('reports to `doctor`', () => {
    const hasFinding = async () => 'findings' in (await service.send('/provider')).body;

    async function meetFault(): Promise<void> {
      stripe.account.setFault(PAUSED);
      await service.charge(newOrder());
      stripe.account.setFault(undefined);
    }

    it('no fault from then, once a payment has succeeded', async () => {
      await clock.whileAhead('1 hour', meetFault);
      await service.charge(newOrder());

      assert.equal(await hasFinding(), false);
    });

    it('a fault that follows a payment from then', async () => {
      await clock.whileAhead('1 hour', () => service.charge(newOrder()));
      await meetFault();

      assert.equal(await hasFinding(), true);
    });
  });
});
