import assert from 'node:assert/strict';
import { ApiError } from '../../support/fake-stripe/account.ts';
import { startFakeStripe } from '../../support/fake-stripe/server.ts';
import type { FakeStripe, FakeStripeOptions } from '../../support/fake-stripe/server.ts';
import { createDatabase } from '../../support/postgres.ts';
import type { TestDatabase } from '../../support/postgres.ts';
import { until } from '../../support/until.ts';
import { alertCount, backUp, definite, newOrder, startStripeService } from './service.ts';
import type { StripeService } from './service.ts';

const DAY_MS = 86_400_000;

describe("the payment service and the shop's Stripe account", () => {
  let database: TestDatabase;
  let stripe: FakeStripe;
  let services: StripeService[];
  let order: string;

  async function start(options?: FakeStripeOptions): Promise<StripeService> {
    stripe = await startFakeStripe(options);
    return replica();
  }
  async function replica(env = {}): Promise<StripeService> {
    services.push(await startStripeService(database.pool, stripe, env));
    return services.at(-1)!;
  }
  const chargeWithDigest = (service: StripeService, orderId: string) =>
    service.send(
      '/charges',
      `${orderId}:pay`,
      { orderId, amount: 1_000, currency: 'USD', paymentMethod: 'pm_card_visa' },
      { 'order-saga-key-digest': 'a'.repeat(32) },
    );
  const count = (wanted: string): number =>
    stripe.requests.filter(({ operation }) => operation === wanted).length;
  async function findings(service: StripeService): Promise<string[]> {
    const found = (await service.send('/provider')).body['findings'] ?? [];
    return (found as { feature: string }[]).map(({ feature }) => feature);
  }

  beforeEach(async () => {
    database = await createDatabase('payment');
    services = [];
    order = newOrder();
  });
  afterEach(async () => {
    await Promise.all(services.map(({ app }) => app.close()));
    await Promise.all([stripe.close(), database.drop()]);
  });

  describe('a fault of the account', () => {
    it('alerts, declines nothing, and is reported until a charge succeeds', async () => {
      const [service, before] = [await start(), await alertCount('account-fault')];
      stripe.account.setFault('testmode_charges_only');

      for (const { summary, body } of [await service.charge(order), await service.charge(order)]) {
        assert.equal(summary, '503 provider-unavailable');
        assert.match(String(body['detail']), /shop's account.*testmode_charges_only/);
      }
      assert.equal(await alertCount('account-fault'), before + 2);
      assert.deepEqual(await findings(service), ['account']);
      stripe.account.setFault(undefined);
      assert.equal((await service.charge(order)).status, 201);
      assert.deepEqual([await findings(service), stripe.moneyOf(order).charges], [[], 1]);
    });

    it('is no decline if it fails the confirm and detaches the card', async () => {
      const service = await start();
      const confirm = stripe.hold('confirm');
      const first = service.charge(order);
      await confirm.arrived;
      stripe.account.setFault('testmode_charges_only');
      confirm.release();
      assert.equal((await first).status, 503);
      assert.equal(stripe.intentOf(order).status, 'requires_payment_method');
      stripe.account.setFault(undefined);

      assert.equal((await service.charge(order)).status, 201);
      assert.equal(stripe.moneyOf(order).charged, 1000);
    });

    it('delays a refund and a compensation, which are each made once', async () => {
      const service = await start();
      await service.charge(order);

      for (const call of [() => service.refund(order, 300), () => service.compensate(order)]) {
        stripe.account.setFault('balance_insufficient');
        assert.deepEqual([(await call()).status, (await call()).status], [503, 503]);
        stripe.account.setFault(undefined);
        assert.ok((await call()).status < 300);
      }
      assert.deepEqual(await service.ledger(order), ['charge 1000', 'refund 300', 'refund 700']);
    });

    it("does not change the key of a refund whose earlier attempt's outcome is unknown", async () => {
      const service = await start();
      await service.charge(order);
      stripe.fail('refund', 'late', 2);
      await service.refund(order, 300);
      stripe.deny('refund');
      assert.equal((await service.refund(order, 300)).status, 503);
      stripe.deny();

      assert.equal((await service.refund(order, 300)).status, 201);
      await stripe.deliverLate();
      assert.equal(stripe.moneyOf(order).refunded, 300);
    });
  });

  it('names what a restricted key lacks, and works without disputes and events', async () => {
    const service = await start();
    stripe.deny('refund', 'list-disputes', 'list-events');

    assert.equal((await service.charge(order)).status, 201);
    assert.equal((await service.read(order))['state'], 'charged');
    assert.equal((await service.send('/changes')).status, 200);
    assert.equal((await service.compensate(order)).status, 503);
    assert.deepEqual(await findings(service), ['refunds', 'disputes', 'events']);
    stripe.deny();
    assert.deepEqual([await findings(service), stripe.account.refunds()], [[], []]);
  });

  for (const [status, isOk] of [
    [400, true],
    [500, false],
  ] as const) {
    it(`${isOk ? 'passes' : 'fails'} the check of a permission that gets a ${status}`, async () => {
      const service = await start();
      stripe.reject('refund', new ApiError(status, 'No.'));

      const { body } = await service.send('/provider');

      assert.deepEqual([body['ok'], body['findings']], [isOk, undefined]);
    });
  }

  it('declines a bank debit before it starts, with and without a return URL', async () => {
    const service = await start();

    for (const fields of [{}, { returnUrl: 'https://shop.example/done' }]) {
      const { status, body } = await service.charge(newOrder(), {
        ...fields,
        paymentMethod: 'pm_usBankAccount_success',
      });
      assert.deepEqual(
        [status, body['declineCode']],
        [402, 'payment_intent_incompatible_payment_method'],
      );
    }
    assert.deepEqual(stripe.account.intents(), []);
  });

  it('charges once if workers with and without the digest take turns', async () => {
    const service = await start();
    const restore = await backUp(database.pool);
    assert.equal((await service.charge(order, { currency: 'USD' })).status, 201);
    assert.equal((await chargeWithDigest(service, order)).status, 201);
    await restore();

    await until(async () => (await chargeWithDigest(service, order)).status === 201);

    assert.equal(stripe.moneyOf(order).charges, 1);
  });

  it('rejects another order with the same key digest, without a call to Stripe', async () => {
    const [service, other] = [await start(), newOrder()];
    assert.equal((await chargeWithDigest(service, order)).status, 201);

    const { summary, body } = await chargeWithDigest(service, other);

    assert.deepEqual([summary, body['firstOrderId']], ['422 duplicate-order', order]);
    assert.deepEqual([count('create'), count('search')], [1, 0]);
    assert.equal((await service.compensate(other)).summary, '200 voided');
    assert.equal((await chargeWithDigest(service, other)).summary, '409 charge-voided');
    assert.equal((await chargeWithDigest(service, order)).status, 201);
    assert.deepEqual([await service.ledger(other), stripe.moneyOf(order).refunded], [[], 0]);
  });

  it('makes no payment for a duplicate whose repeat lacks the digest', async () => {
    const [service, other] = [await start(), newOrder()];
    await chargeWithDigest(service, order);
    await chargeWithDigest(service, other);

    const { status } = await service.charge(other, { currency: 'USD' });

    assert.deepEqual([status, count('create')], [402, 1]);
  });

  it('charges if the other order with the digest has no payment', async () => {
    const service = await start();
    const recover = stripe.reject('create', new ApiError(503, 'Stripe is down.'));
    assert.equal((await chargeWithDigest(service, order)).status, 503);
    recover();

    assert.equal((await definite(() => chargeWithDigest(service, newOrder()))).status, 201);
  });

  describe('while a listing of its payments has not finished', () => {
    /** Starts a process whose first listing waits until the test ends. */
    async function stalled(): Promise<StripeService> {
      const listing = stripe.hold('list');
      // By default the listing would time out after 8 s, just when a charge stops waiting for it.
      const service = await replica({ STEP_TIMEOUT_MS: '60000' });
      await listing.arrived;
      return service;
    }

    /** Charges the order, stops the process, and restores a backup from before. */
    async function loseCharge(service: StripeService): Promise<void> {
      await service.charge(newOrder());
      await service.compensate(newOrder());
      const restore = await backUp(database.pool);
      await service.charge(order);
      await service.app.close();
      await restore();
      stripe.expireKeys();
    }

    it('charges on a new install, even without the search', async () => {
      stripe = await startFakeStripe();
      stripe.deny('search');

      assert.equal((await (await stalled()).charge(order)).status, 201);
    });

    it('charges a new order after a restore, and a lost one only once', async () => {
      await loseCharge(await start());
      const service = await stalled();

      assert.deepEqual(
        [(await service.charge(newOrder())).status, (await service.charge(order)).status],
        [201, 201],
      );
      assert.equal(stripe.intentsOf(order).length, 1);
    });

    it('rejects another order with the key digest of a lost one', async () => {
      const first = await start();
      const restore = await backUp(database.pool);
      assert.equal((await chargeWithDigest(first, order)).status, 201);
      await first.app.close();
      await restore();
      stripe.expireKeys();
      const [service, other] = [await stalled(), newOrder()];

      const { summary, body } = await chargeWithDigest(service, other);

      assert.deepEqual([summary, body['firstOrderId']], ['422 duplicate-order', order]);
      assert.equal(stripe.account.intents().length, 1);
    });

    it('does not take a search result whose key differs in case', async () => {
      await loseCharge(await start());
      const service = await stalled();
      const other = order.toLowerCase();

      assert.equal((await service.charge(other)).status, 201);

      assert.deepEqual([stripe.moneyOf(other).charges, await service.ledger(order)], [1, []]);
    });

    it('waits if it cannot search, and a restore has emptied the database under it', async () => {
      const restore = await backUp(database.pool);
      stripe = await startFakeStripe();
      const service = await replica({ STEP_TIMEOUT_MS: '60000' });
      await service.charge(order);
      stripe.deny('search');
      stripe.hold('list');
      await restore();
      stripe.expireKeys();

      assert.equal((await service.charge(order)).status, 503);
      assert.equal(stripe.intentsOf(order).length, 1);
    });

    it('waits after a restore if it cannot search', async () => {
      await loseCharge(await start());
      stripe.deny('search');

      assert.equal((await (await stalled()).charge(order)).status, 503);
      assert.equal(stripe.intentsOf(order).length, 1);
    });
  });

  it('lists again from the older checkpoint if a restore overtakes a listing', async () => {
    const service = await start();
    const chargeAndList = (id: string) =>
      service.charge(id).then(() => service.compensate(newOrder()));
    await chargeAndList(newOrder());
    const restore = await backUp(database.pool);
    await service.charge(order);
    stripe.advanceClock(3_600_000);
    await chargeAndList(newOrder());
    const listing = stripe.hold('list');
    const compensation = service.compensate(newOrder());
    await listing.arrived;
    await restore();
    listing.release();

    assert.equal((await compensation).status, 503);
    assert.equal((await service.compensate(order)).summary, '200 refunded');
  });

  it('voids nothing if the second page of a listing keeps failing', async () => {
    const service = await start();
    await service.charge(order);
    await service.app.close();
    await database.pool.query('truncate provider_payments, provider_checkpoint cascade');
    stripe.addForeignPayments(100);
    const firstPage = stripe.hold('list');
    const restarted = await replica();
    await firstPage.arrived;
    stripe.fail('list', 'key-in-use', 100);
    firstPage.release();

    await until(() => restarted.log().includes("Could not list the provider's payments"));

    assert.equal((await restarted.compensate(order)).status, 503);
    stripe.heal();
    assert.equal((await definite(() => restarted.compensate(order))).summary, '200 refunded');
  });

  it('charges once after a 503 that Stripe has not stored, a restore, and a list that lags', async () => {
    const service = await start();
    const restore = await backUp(database.pool);
    const recover = stripe.reject(
      'create',
      new ApiError(503, 'Unavailable.', { type: 'api_error' }),
    );
    assert.equal((await service.charge(order)).status, 503);
    recover();
    // The payment's date keeps it out of the list, so only its key leads to it.
    await service.charge(order);
    Object.assign(stripe.intentOf(order), { created: 0 });
    await restore();

    assert.equal((await service.charge(order)).status, 201);
    assert.equal(stripe.moneyOf(order).charges, 1);
  });

  it('polls events once for all replicas, and rarely when idle', async () => {
    const service = await start();
    await Promise.all([replica(), replica()]);
    await until(() => count('list') === 3);
    const pollAfter = async (sql: string): Promise<number> => {
      await database.pool.query(sql);
      const before = count('list-events');
      await Promise.all(services.map((one) => one.send('/changes')));
      return count('list-events') - before;
    };
    const polled = (ago: string): string =>
      `update provider_status set polled_at = now() - interval '${ago}'`;

    assert.equal(await pollAfter(polled('1 day')), 0, 'there is no payment');
    await service.charge(order);
    assert.equal(await pollAfter(polled('1 min')), 1);
    await database.pool.query('update provider_payments set created_at = $1', [
      new Date(Date.now() - DAY_MS),
    ]);
    assert.deepEqual(
      [await pollAfter(polled('14 min')), await pollAfter(polled('15 min'))],
      [0, 1],
    );
  });
});
