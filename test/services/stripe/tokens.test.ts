import assert from 'node:assert/strict';
import { FAULTS } from '../../support/fake-stripe/faults.ts';
import type { FakeStripe } from '../../support/fake-stripe/server.ts';
import type { TestDatabase } from '../../support/postgres.ts';
import { backUp, definite, newOrder, NOTHING, PAID, startOnFakeStripe } from './service.ts';
import type { StripeService } from './service.ts';

describe('a charge with a ConfirmationToken', () => {
  let database: TestDatabase;
  let stripe: FakeStripe;
  let service: StripeService;
  let stop: () => Promise<void>;
  let order: string;
  const token = (method = 'pm_card_visa', isManual = false) => ({
    paymentMethod: stripe.account.createToken(method, { isManual }),
  });
  const assertDeclined = async (fields: object, declineCode: string): Promise<void> => {
    const { status, body } = await service.charge(order, fields);
    assert.deepEqual([status, body['declineCode']], [402, declineCode]);
    assert.deepEqual(stripe.moneyOf(order), NOTHING);
  };

  before(async () => {
    ({ database, stripe, service, stop } = await startOnFakeStripe());
    await service.charge(newOrder());
  });
  beforeEach(() => {
    stripe.heal();
    order = newOrder();
  });
  after(() => stop());

  it('sends the description with the create, and the token with the confirm', async () => {
    const fields = { ...token(), description: '2 × Bücher', returnUrl: 'https://shop.example/' };

    const { status } = await service.charge(order, fields);

    assert.deepEqual([status, stripe.moneyOf(order)], [201, PAID]);
    assert.equal(stripe.intentOf(order).description, fields.description);
    assert.deepEqual(stripe.requests.findLast((one) => one.operation === 'confirm')?.params, {
      confirmation_token: fields.paymentMethod,
      return_url: fields.returnUrl,
    });
  });

  it('places a hold', async () => {
    await service.authorize(order, token('pm_card_visa', true));

    assert.deepEqual(stripe.moneyOf(order), { ...NOTHING, held: 1000 });
  });

  it('is declined with the code of its card', () =>
    assertDeclined(token('pm_card_visa_chargeDeclinedInsufficientFunds'), 'insufficient_funds'));

  it('is declined if the token is unknown', () =>
    assertDeclined({ paymentMethod: 'ctoken_none' }, 'unknown_confirmation_token'));

  it('is declined if another order has used the token', async () => {
    const fields = token();
    await service.charge(newOrder(), fields);

    await assertDeclined(fields, 'invalid_confirmation_token');
  });

  it('is declined if the token has expired', async () => {
    stripe.advanceClock(-13 * 3_600_000);
    const fields = token();
    stripe.advanceClock(13 * 3_600_000);

    await assertDeclined(fields, 'invalid_confirmation_token');
  });

  for (const [isApproved, status, money] of [
    [true, 201, PAID],
    [false, 402, NOTHING],
  ] as const) {
    it(`waits for 3-D Secure, and ends with ${status} without a second confirm`, async () => {
      const fields = token('pm_card_authenticationRequired');
      assert.equal((await service.charge(order, fields)).status, 202);
      const { id, client_secret: clientSecret } = stripe.intentOf(order);
      const { nextAction } = await service.read(order);
      assert.deepEqual(nextAction, { type: 'client_secret', clientSecret });

      stripe.account.settle(id, isApproved);

      assert.equal((await service.charge(order, fields)).status, status);
      assert.deepEqual(stripe.moneyOf(order), money);
      assert.equal(stripe.requests.filter(({ path }) => path.endsWith(`${id}/confirm`)).length, 1);
    });
  }

  for (const operation of ['create', 'confirm'] as const) {
    for (const fault of FAULTS) {
      it(`pays once after the fault ${fault} in its ${operation}`, async () => {
        const fields = token();
        stripe.fail(operation, fault, 2);

        const { status } = await definite(() => service.charge(order, fields));

        await stripe.deliverLate();
        const { charges, charged } = stripe.moneyOf(order);
        assert.deepEqual([status, charges, charged], [201, 1, 1000]);
      });
    }
  }

  it('finds its payment after a restore, when the token is used and the keys have expired', async () => {
    const restore = await backUp(database.pool);
    const fields = token();
    await service.charge(order, fields);
    await restore();
    stripe.expireKeys();

    const { status } = await definite(() => service.charge(order, fields));

    assert.deepEqual([status, stripe.moneyOf(order)], [201, PAID]);
  });

  it('is cancelled by a compensation that comes before its confirm', async () => {
    stripe.fail('confirm', 'key-in-use');
    const fields = token();
    assert.equal((await service.charge(order, fields)).status, 503);

    await service.compensate(order);

    assert.equal((await service.charge(order, fields)).summary, '409 charge-voided');
    assert.deepEqual(stripe.moneyOf(order), NOTHING);
  });
});
