import assert from 'node:assert/strict';
import { ApiError, PAUSED } from '../../support/fake-stripe/account.ts';
import type { FakeStripe } from '../../support/fake-stripe/server.ts';
import { until } from '../../support/until.ts';
import { newOrder, NOTHING, PAID, startOnFakeStripe, TOKEN, TOTALS_PATH } from './service.ts';
import type { StripeService } from './service.ts';

describe('the payment service at Stripe’s rate limit', () => {
  let stripe: FakeStripe;
  let service: StripeService;
  let stop: () => Promise<void>;
  let order: string;
  let firstRequest: number;

  const operations = () => stripe.requests.slice(firstRequest).map(({ operation }) => operation);

  before(async () => {
    ({ stripe, service, stop } = await startOnFakeStripe());
    await service.charge(newOrder());
  });
  beforeEach(() => {
    stripe.heal();
    order = newOrder();
    firstRequest = stripe.requests.length;
  });
  after(() => stop());

  it('returns 429 with Retry-After at once for a new charge', async () => {
    stripe.fail('create', 'rate-limit');

    const response = await service.app.inject({
      method: 'POST',
      url: '/charges',
      headers: { authorization: `Bearer ${TOKEN}`, 'idempotency-key': `${order}:payment` },
      payload: { orderId: order, amount: 1000, currency: 'JPY', paymentMethod: 'pm_ok' },
    });

    assert.deepEqual(
      [
        response.statusCode,
        response.json<{ type: string }>().type,
        response.headers['retry-after'],
      ],
      [429, '/problems/provider-limited', '1'],
    );
    assert.deepEqual(operations(), ['create']);
  });

  it('repeats a confirm, and begins no other charge meanwhile', async () => {
    stripe.fail('confirm', 'rate-limit', 5);
    const charging = service.charge(order);
    // The last pause is the longest.
    await until(() => operations().filter((one) => one === 'confirm').length === 5);

    const other = await service.charge(newOrder());

    assert.deepEqual([other.summary, (await charging).status], ['429 provider-limited', 201]);
    assert.equal(operations().filter((one) => one === 'create').length, 1);
  });

  it('reads nothing after a confirm that stays limited', async () => {
    stripe.fail('confirm', 'rate-limit', 100);

    assert.equal((await service.charge(order)).summary, '429 provider-limited');
    assert.deepEqual([...new Set(operations())], ['create', 'confirm']);
  });

  it('returns 503 if only the read after a failed confirm is limited, because the card may be charged', async () => {
    stripe.fail('confirm', 'error-after');
    stripe.fail('retrieve', 'rate-limit', 100);

    assert.equal((await service.charge(order)).summary, '503 provider-unavailable');
  });

  it('refunds once through a limit', async () => {
    await service.charge(order);
    stripe.fail('list-refunds', 'rate-limit', 2);
    stripe.fail('refund', 'rate-limit', 2);

    assert.equal((await service.compensate(order)).summary, '200 refunded');
    assert.equal(stripe.moneyOf(order).refunded, 1000);
  });

  it('returns 429 for a refund that stays limited, and makes it once afterwards', async () => {
    await service.charge(order);
    stripe.fail('refund', 'rate-limit', 100);

    assert.equal((await service.refund(order, 300)).summary, '429 provider-limited');
    assert.equal(operations().at(-1), 'refund');

    stripe.heal();
    assert.equal((await service.refund(order, 300)).summary, '201 succeeded');
    assert.deepEqual(await service.ledger(order), ['charge 1000', 'refund 300']);
  });

  it('returns 429 for a read that stays limited', async () => {
    await service.charge(order);
    stripe.fail('list-refunds', 'rate-limit', 100);

    assert.equal((await service.send(`/charges/${order}:pay`)).summary, '429 provider-limited');
  });

  it('returns 429 instead of totals that lack a page', async () => {
    stripe.fail('list', 'rate-limit', 100);

    const { summary } = await service.send(TOTALS_PATH);

    assert.equal(summary, '429 provider-limited');
  });

  it('does not take a lock timeout for a limit', async () => {
    const end = stripe.reject('create', new ApiError(429, 'Locked.', { code: 'lock_timeout' }));

    const { summary } = await service.charge(order).finally(end);

    assert.equal(summary, '503 provider-unavailable');
  });

  describe('while Stripe is failing', () => {
    async function failTenCalls(): Promise<void> {
      const end = stripe.reject('create', PAUSED);
      for (let count = 0; count < 10; count += 1) await service.charge(newOrder());
      end();
    }

    afterEach(async () => {
      stripe.heal();
      await service.charge(newOrder());
    });

    for (const [operation, prepare, call, summary, money] of [
      ['create', undefined, 'charge', '201', PAID],
      ['confirm', undefined, 'charge', '201', PAID],
      ['capture', 'authorize', 'capture', '201', PAID],
      ['cancel', 'authorize', 'compensate', '200 voided', NOTHING],
      ['refund', 'charge', 'compensate', '200 refunded', { ...PAID, refunded: 1000 }],
      ['refund', 'charge', 'refund', '201 succeeded', { ...PAID, refunded: 300 }],
    ] as const) {
      it(`returns 503 for a ${call} whose ${operation} is limited, and keeps its key`, async () => {
        const send = () => (call === 'refund' ? service.refund(order, 300) : service[call](order));
        if (prepare) await service[prepare](order);
        await failTenCalls();
        firstRequest = stripe.requests.length;
        stripe.fail(operation, 'rate-limit');

        assert.equal((await send()).summary, '503 provider-unavailable');
        assert.equal((await send()).summary, summary);

        const keys = stripe.requests
          .slice(firstRequest)
          .flatMap((request) => (request.operation === operation ? [request.key] : []));
        assert.deepEqual([keys, stripe.moneyOf(order)], [[keys[0], keys[0]], money]);
      });
    }

    it('still returns 429 for a read, so that audit does not blame the payment', async () => {
      await service.charge(order);
      await failTenCalls();
      stripe.fail('list-refunds', 'rate-limit');

      assert.equal((await service.send(`/charges/${order}:pay`)).summary, '429 provider-limited');
    });

    it('returns 429 again once a payment has succeeded', async () => {
      await failTenCalls();
      await service.charge(newOrder());
      stripe.fail('create', 'rate-limit');

      assert.equal((await service.charge(order)).summary, '429 provider-limited');
    });
  });
});
