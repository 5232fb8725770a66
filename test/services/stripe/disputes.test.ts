import assert from 'node:assert/strict';
import type { FakeStripe } from '../../support/fake-stripe/server.ts';
import type { DisputeStatus } from '../../support/fake-stripe/disputes.ts';
import { newOrder, startOnFakeStripe } from './service.ts';
import type { StripeService } from './service.ts';

describe('the disputes of a payment of 1000', () => {
  let stripe: FakeStripe;
  let service: StripeService;
  let stop: () => Promise<void>;
  let order: string;

  beforeEach(async () => {
    ({ stripe, service, stop } = await startOnFakeStripe());
    order = newOrder();
    await service.charge(order);
  });
  afterEach(() => stop());

  const dispute = (status: DisputeStatus, amount: number, caseType = 'chargeback') =>
    stripe.account.dispute(stripe.intentOf(order).id, status, {
      amount,
      caseType,
      isAnother: true,
    });
  const resolve = (amount: number) => dispute('prevented', amount, 'resolution');
  const refundOutside = (amount: number) =>
    stripe.account.refund({ payment_intent: stripe.intentOf(order).id, amount: String(amount) });

  /** The charge and the totals must agree. */
  async function reported(): Promise<string> {
    const { dispute, amountRefunded } = (await service.totals())[0]!;
    assert.deepEqual((await service.read(order))['dispute'], dispute);
    return `${dispute!.status} ${dispute!.amount}, refunded ${amountRefunded}`;
  }

  it('cost a compensation no read while none is known', async () => {
    assert.equal((await service.compensate(order)).summary, '200 refunded');
    assert.ok(!stripe.requests.some(({ operation }) => operation === 'list-disputes'));
  });

  it('stop a compensation that Stripe would accept, once they are known', async () => {
    resolve(1000).is_charge_refundable = true;
    await service.read(order);

    assert.equal((await service.compensate(order)).body['failureCode'], 'charge_disputed');
    assert.equal(stripe.moneyOf(order).refunded, 0);
  });

  it('stop a compensation until the key may read their win', async () => {
    dispute('needs_response', 1000);
    await service.read(order);
    stripe.deny('list-disputes');
    stripe.account.dispute(stripe.intentOf(order).id, 'won');

    assert.equal((await service.compensate(order)).body['failureCode'], 'charge_disputed');
    stripe.deny();
    assert.equal((await service.compensate(order)).summary, '200 refunded');
  });

  it('take nothing if Stripe has blocked them', async () => {
    dispute('prevented', 1000, 'block');

    assert.equal(await reported(), 'prevented 1000, refunded 0');
  });

  it('count a resolution as lost', async () => {
    resolve(1000);

    assert.equal(await reported(), 'lost 1000, refunded 0');
  });

  for (const amount of [400, 1000]) {
    it(`count a resolution and its refund once, for ${amount}`, async () => {
      resolve(amount);
      const { id } = refundOutside(amount);
      assert.equal(await reported(), `prevented ${amount}, refunded ${amount}`);

      stripe.account.settleRefund(id, 'failed');
      assert.equal(await reported(), `lost ${amount}, refunded 0`);
    });
  }

  it('count a resolution as lost if its refund was cancelled', async () => {
    resolve(1000);
    Object.assign(refundOutside(1000), { status: 'canceled' });

    assert.equal(await reported(), 'lost 1000, refunded 0');
  });

  for (const denied of ['retrieve', 'list-refunds'] as const) {
    it(`keep Stripe's status for a resolution if the key may not ${denied}`, async () => {
      resolve(1000);
      stripe.deny(denied);

      assert.equal((await service.totals())[0]?.dispute?.status, 'prevented');
    });
  }

  it('match a refund with only one resolution', async () => {
    resolve(300);
    resolve(300);
    refundOutside(300);

    assert.equal(await reported(), 'lost 300, refunded 300');
  });

  it('count a resolution beside an old refund, a smaller one and one of the service', async () => {
    refundOutside(200);
    stripe.advanceClock(86_400_000);
    refundOutside(100);
    await service.refund(order, 200);
    resolve(200);

    assert.equal(await reported(), 'lost 200, refunded 500');
  });

  it('exceed the charge with a resolution only if Stripe has withdrawn it', async () => {
    await service.refund(order, 300);
    const resolution = resolve(1000);
    assert.equal(await reported(), 'lost 700, refunded 300');
    refundOutside(700);
    assert.equal(await reported(), 'prevented 1000, refunded 1000');

    stripe.account.withdraw(resolution);
    assert.equal(await reported(), 'lost 1000, refunded 1000');
  });

  for (const [what, status, refunded, credits, expected] of [
    ['leave out a refund that Stripe gives back', 'lost', 300, [[300]], 700],
    ['are empty if Stripe gives back a whole refund', 'lost', 1000, [[1000]], 0],
    [
      'convert each credit at its own rate',
      'lost',
      300,
      [
        [50, 0.5],
        [200, 2],
      ],
      800,
    ],
    ['stay whole after a difference of exchange rates', 'lost', 0, [[7, 0.9]], 1000],
    ['leave out no more than the refund', 'lost', 300, [[280, 0.9]], 700],
    ['stay whole until Stripe gives the refund back', 'lost', 300, [], 1000],
    ['stay whole while they are open', 'under_review', 300, [[300]], 1000],
  ] as const) {
    it(what, async () => {
      if (refunded > 0) await service.refund(order, refunded);
      const opened = dispute(status, 1000);
      stripe.account.withdraw(opened);
      for (const [amount, rate] of credits) stripe.account.reinstate(opened, amount, rate);

      assert.equal(await reported(), `${status} ${expected}, refunded ${refunded}`);
    });
  }

  it('each have the time of their withdrawal, which an inquiry lacks', async () => {
    const [won, open] = [dispute('won', 600), dispute('needs_response', 300)];
    dispute('warning_needs_response', 100);
    stripe.account.withdraw(won, Date.parse('2030-01-31T23:00Z') / 1000);
    stripe.account.reinstate(won, 600);
    stripe.account.withdraw(open, Date.parse('2030-03-01T08:00Z') / 1000);

    const { withdrawals } = (await service.read(order))['dispute'] as { withdrawals: unknown };

    assert.deepEqual(withdrawals, [
      { disputeId: open.id, createdAt: '2030-03-01T08:00:00.000Z' },
      { disputeId: won.id, createdAt: '2030-01-31T23:00:00.000Z' },
    ]);
  });

  it('keep a lost one after a later one is won', async () => {
    dispute('lost', 1000);
    dispute('won', 1000).is_charge_refundable = false;

    assert.equal(await reported(), 'lost 1000, refunded 0');
  });

  it('add up, under the status of the open one', async () => {
    dispute('needs_response', 300);
    dispute('lost', 400);
    dispute('warning_needs_response', 100);

    assert.equal(await reported(), 'needs_response 700, refunded 0');
  });
});
