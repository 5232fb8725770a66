import assert from 'node:assert/strict';
import { startFakeStripe } from '../../support/fake-stripe/server.ts';
import type { FakeStripe } from '../../support/fake-stripe/server.ts';
import { ApiError, missing } from '../../support/fake-stripe/account.ts';
import { metricsText } from '../../../src/platform/metrics/registry.ts';
import { createDatabase } from '../../support/postgres.ts';
import type { TestDatabase } from '../../support/postgres.ts';
import { until } from '../../support/until.ts';
import { alertCount, newOrder, startStripeService } from './service.ts';
import type { StripeService } from './service.ts';

describe('a payment that differs from its record', () => {
  let database: TestDatabase;
  let stripe: FakeStripe;
  let service: StripeService;
  let order: string;

  beforeEach(async () => {
    [database, stripe] = await Promise.all([createDatabase('payment'), startFakeStripe()]);
    service = await startStripeService(database.pool, stripe);
    order = newOrder();
  });
  afterEach(async () => {
    await service.app.close();
    await Promise.all([stripe.close(), database.drop()]);
  });

  async function failedRead(): Promise<string> {
    const { status, failureCode = 'temporary', detail } = await service.read(order);
    return [status, failureCode, detail].join(' ');
  }
  const totals = async (): Promise<number[][]> =>
    (await service.totals()).map((one) => [one.amountCharged, one.amountRefunded]);

  const alertCounts = async () => (await metricsText()).match(/^\w+_alerts_total\{.*/gm)!;

  async function switchAccount(): Promise<void> {
    await service.app.close();
    await stripe.close();
    stripe = await startFakeStripe();
    service = await startStripeService(database.pool, stripe);
  }

  it('is absent from the totals of another account, whose lists for it are empty', async () => {
    await service.charge(order);
    await switchAccount();

    assert.deepEqual([(await service.read(order))['state'], await totals()], ['charged', []]);
  });

  for (const [call, status] of [
    ['charge', 404],
    ['charge', 400],
    ['authorize', 404],
  ] as const) {
    it(`is named if Stripe does not know it: ${call}, ${status}`, async () => {
      await service[call](order);
      await switchAccount();
      stripe.reject('list-refunds', missing(status, 'payment_intent'));

      assert.match(await failedRead(), /^503 payment_unknown Stripe does not know the payment pi_/);
    });
  }

  it('shows what a partial capture took, and does not hold up the feed', async () => {
    const other = newOrder();
    await service.authorize(order);
    stripe.account.capture(stripe.intentOf(order).id).amount_received = 600;
    await service.charge(other);
    for (const id of [order, other])
      stripe.account.refund({ payment_intent: stripe.intentOf(id).id, amount: '100' });

    assert.match(await failedRead(), /^503 payment_unreadable .* of 1000 EUR, but .* of 600 EUR/);
    assert.deepEqual(await totals(), [
      [1000, 100],
      [600, 100],
    ]);
    await until(async () => JSON.stringify((await service.send('/changes')).body).includes(other));
  });

  for (const [change, found] of [
    [{ amount: 1200 }, '1200 EUR'],
    [{ currency: 'usd' }, '1000 USD'],
  ] as const) {
    it(`shows nothing as charged if its hold has become one of ${found}`, async () => {
      await service.authorize(order);
      Object.assign(stripe.intentOf(order), change);

      assert.match(await failedRead(), new RegExp(`^503 payment_unreadable .* of ${found}`));
      assert.equal((await service.read(order))['amountCharged'], undefined);
    });
  }

  it('is named if Stripe rejects its read as invalid', async () => {
    await service.charge(order);
    stripe.reject('list-refunds', new ApiError(400, 'This object is not supported.'));

    assert.match(await failedRead(), /^503 payment_unreadable .*This object is not supported/);
  });

  it('counts as nothing in the totals if it was declined', async () => {
    await service.charge(order, { paymentMethod: 'pm_declined' });

    assert.deepEqual(await totals(), [[0, 0]]);
  });

  for (const name of ['charge_key', 'order_id']) {
    it(`is not adopted if it is another program's, which uses our metadata key ${name}`, async () => {
      const fields = { amount: '1000', currency: 'eur', payment_method: 'pm_ok' };
      const { id } = stripe.account.create({ ...fields, [`metadata[${name}]`]: `${order}:pay` });
      stripe.account.confirm(id, {});
      const before = await alertCounts();

      assert.equal((await service.compensate(order)).summary, '200 voided');

      assert.deepEqual(await alertCounts(), before);
      assert.deepEqual([await totals(), (await service.totals())[0]?.orderId], [[[1000, 0]], null]);
    });
  }

  it('alerts, and does not hide the other payments, if it is listed without a currency', async () => {
    await service.charge(order);
    Object.assign(stripe.intentOf(order), { currency: null });
    const before = await alertCount('unreadable-payment');

    assert.equal((await service.compensate(newOrder())).summary, '200 voided');

    assert.equal(await alertCount('unreadable-payment'), before + 1);
  });

  it('does not fail the totals with a refund that cannot be read', async () => {
    await service.charge(order);
    await service.refund(order, 300);
    Object.assign(stripe.account.refunds()[0]!, { status: 'novel' });

    assert.deepEqual(await totals(), [[1000, 300]]);
    assert.match(await failedRead(), /^503 payment_unreadable .*unknown status novel/);
  });

  it('does not fail the totals with a fraction of a minor unit', async () => {
    await service.charge(order, { currency: 'ISK' });
    stripe.account.dispute(stripe.intentOf(order).id, 'lost', { amount: 99_850 });

    assert.equal((await service.totals())[0]?.dispute?.amount, 999);
  });

  it('is not blamed for an outage', async () => {
    await service.charge(order);
    stripe.fail('list-refunds', 'key-in-use');

    assert.match(await failedRead(), /^503 temporary Stripe responded with 409/);
  });
});
