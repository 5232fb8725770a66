/** Each error reaches the real SDK over HTTP with a `Request-Id`, because the SDK rewrites its message. */
import assert from 'node:assert/strict';
import { ApiError, PAUSED } from '../../support/fake-stripe/account.ts';
import { KEY_REUSED } from '../../support/fake-stripe/server.ts';
import type { FakeStripe } from '../../support/fake-stripe/server.ts';
import { alertCount, newOrder, NOTHING, PAID, startOnFakeStripe } from './service.ts';
import type { Response, StripeService } from './service.ts';

const ACCOUNT_FAULTS = [PAUSED, new ApiError(400, 'This account cannot currently make charges.')];

const INVALID_REQUESTS = [
  'Invalid currency: xts. Your account currently supports these currencies: eur, usd.',
  "This account isn't enabled to make cross border transactions.",
  'All of the payment method types provided are invalid.',
  // Stripe quotes a customer's input.
  'Invalid string: [req_1] Your account cannot currently make live charges.',
].map((message) => new ApiError(400, message));

describe('the payment service, if Stripe returns an error,', () => {
  let stripe: FakeStripe;
  let service: StripeService;
  let stop: () => Promise<void>;
  let order: string;
  let alertsBefore: number;

  const newAlerts = async (): Promise<number> => (await alertCount('account-fault')) - alertsBefore;

  before(async () => {
    ({ stripe, service, stop } = await startOnFakeStripe());
    await service.charge(newOrder());
  });
  beforeEach(async () => {
    order = newOrder();
    alertsBefore = await alertCount('account-fault');
  });
  after(() => stop());

  /** Repeats a charge as a worker does. Stripe stops returning the error after the last response. */
  type Meet = (error: ApiError) => Promise<Response[]>;

  const chargeTwice = async (first = service.charge(order)) => [
    await first,
    await service.charge(order),
  ];
  const endFault = (): void => stripe.account.setFault(undefined);

  const CALLS: Record<string, Meet> = {
    'a create': (error) => {
      const end = stripe.reject('create', error);
      return chargeTwice().finally(end);
    },
    'a create, stored under its key': (error) => {
      stripe.account.setFault(error);
      return chargeTwice().finally(endFault);
    },
    'a confirm': (error) => {
      const end = stripe.reject('confirm', error);
      return chargeTwice().finally(end);
    },
    'a confirm, stored in last_payment_error': async (error) => {
      const confirm = stripe.hold('confirm');
      const first = service.charge(order);
      await confirm.arrived;
      stripe.account.setFault(error);
      confirm.release();
      return chargeTwice(first).finally(endFault);
    },
  };

  for (const [call, meet] of Object.entries(CALLS)) {
    describe(`without a code to ${call},`, () => {
      for (const error of ACCOUNT_FAULTS) {
        it(`alerts, and charges once the account works: ${error.message}`, async () => {
          for (const { summary, body } of await meet(error)) {
            assert.equal(summary, '503 provider-unavailable');
            assert.match(String(body['detail']), /shop's account.*\[req_\w+\] \w+ account cannot/);
          }
          assert.equal(await newAlerts(), 2);

          assert.equal((await service.charge(order)).status, 201);
          assert.deepEqual(stripe.moneyOf(order), PAID);
        });
      }

      for (const error of INVALID_REQUESTS) {
        it(`declines without an alert: ${error.message}`, async () => {
          for (const { status, body } of await meet(error))
            assert.deepEqual([status, body['declineCode']], [402, 'invalid_request']);

          assert.deepEqual([await newAlerts(), stripe.moneyOf(order)], [0, NOTHING]);
        });
      }
    });
  }

  it('charges a ConfirmationToken that a paused account has left unused', async () => {
    const fields = { paymentMethod: stripe.account.createToken('pm_card_visa') };
    const end = stripe.reject('confirm', PAUSED);

    assert.equal((await service.charge(order, fields).finally(end)).status, 503);

    assert.equal((await service.charge(order, fields)).status, 201);
    assert.deepEqual([await newAlerts(), stripe.moneyOf(order)], [1, PAID]);
  });

  it('declines a customer that is named like an account fault, without an alert', async () => {
    const { status, body } = await service.charge(order, { paymentCustomer: PAUSED.message });

    assert.deepEqual(
      [status, body['declineCode'], await newAlerts()],
      [402, 'unknown_customer', 0],
    );
  });

  for (const [operation, prepare, call, ledger] of [
    ['capture', 'authorize', () => service.capture(order), ['authorize 1000', 'charge 1000']],
    ['cancel', 'authorize', () => service.compensate(order), ['authorize 1000', 'void 0']],
    ['refund', 'charge', () => service.refund(order, 300), ['charge 1000', 'refund 300']],
    ['refund', 'charge', () => service.compensate(order), ['charge 1000', 'refund 1000']],
  ] as const) {
    it(`alerts while the account is paused, and then books ${ledger[1]} once`, async () => {
      await service[prepare](order);
      const end = stripe.reject(operation, PAUSED);

      const { summary } = await call().finally(end);

      assert.deepEqual([summary, await newAlerts()], ['503 provider-unavailable', 1]);
      await call();
      assert.deepEqual(await service.ledger(order), ledger);
    });
  }

  for (const [what, operation, error, summary] of [
    ['a 429 without a code', 'create', new ApiError(429, 'Slow down.'), '429 provider-limited'],
    ['an idempotency error', 'create', KEY_REUSED, '503 provider-unavailable'],
    ['an idempotency error', 'confirm', KEY_REUSED, '503 provider-unavailable'],
    [
      'a lock timeout with the status 400',
      'confirm',
      new ApiError(400, 'Locked.', { code: 'lock_timeout' }),
      '503 provider-unavailable',
    ],
    [
      'a 404 for the payment',
      'confirm',
      new ApiError(404, 'No such payment_intent.', { code: 'resource_missing', param: 'intent' }),
      '503 provider-unavailable',
    ],
  ] as const) {
    it(`declines nothing after ${what} to a ${operation}, and charges once`, async () => {
      const end = stripe.reject(operation, error);

      assert.equal((await service.charge(order).finally(end)).summary, summary);

      assert.equal((await service.charge(order)).status, 201);
      assert.deepEqual([stripe.moneyOf(order), await newAlerts()], [PAID, 0]);
      const [first, second] = stripe.requests.filter(
        (one) => one.operation === operation && one.key?.startsWith(order),
      );
      assert.equal(first!.key !== second!.key, error === KEY_REUSED);
    });
  }

  it('keeps the key of a refund after an idempotency error', async () => {
    await service.charge(order);
    const end = stripe.reject('refund', KEY_REUSED);

    assert.equal((await service.refund(order, 700).finally(end)).status, 503);

    assert.equal((await service.refund(order, 700)).summary, '201 succeeded');
    const sent = stripe.requests.filter(({ key }) => key?.startsWith(`${order}:first`));
    assert.deepEqual([sent.length, sent[1]!.key], [2, sent[0]!.key]);
    assert.equal(stripe.moneyOf(order).refunded, 700);
  });

  it('reports the code refund_disputed_payment as a dispute', async () => {
    await service.charge(order);
    const error = new ApiError(400, 'It is disputed.', { code: 'refund_disputed_payment' });
    const end = stripe.reject('refund', error);

    const { body } = await service.refund(order, 300).finally(end);

    assert.equal(body['failureCode'], 'charge_disputed');
    assert.match(String(body['detail']), /do not pay the disputed amount/);
  });

  it('keeps a nested parameter out of the decline code', async () => {
    const fields = { code: 'resource_missing', param: 'payment_method_data[card]' };
    const end = stripe.reject('create', new ApiError(400, 'No such card.', fields));

    const { status, body } = await service.charge(order).finally(end);

    assert.deepEqual([status, body['declineCode']], [402, 'resource_missing']);
  });

  for (const [code, status] of [
    ['rate_limit', 429],
    ['lock_timeout', 503],
    ['idempotency_key_in_use', 503],
  ] as const) {
    it(`does not take a 400 with ${code} for an object that Stripe does not know`, async () => {
      await service.charge(order);
      const { id } = stripe.account.dispute(stripe.intentOf(order).id);
      const end = stripe.reject('retrieve-dispute', new ApiError(400, 'Busy.', { code }));

      assert.equal((await service.send(`/provider/objects/${id}`).finally(end)).status, status);
    });
  }
});
