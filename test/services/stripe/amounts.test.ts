import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { CURRENCIES } from '../../../src/domain/currencies.ts';
import { Rejected } from '../../../src/services/payment/adapter/provider.ts';
import { fromStripeAmount, toStripeAmount } from '../../../src/services/payment/stripe/amounts.ts';

describe("Stripe's amounts", () => {
  it('converts the currencies whose units differ from ISO 4217', () => {
    const sent = ['EUR', 'JPY', 'HUF', 'TWD', 'KWD', 'ISK', 'MGA'].map((currency) =>
      toStripeAmount(1500, currency),
    );

    assert.deepEqual(sent, [1500, 1500, 1500, 1500, 1500, 150_000, 15]);
  });

  it('rejects what it would have to round or guess', () => {
    assert.throws(() => toStripeAmount(1550, 'MGA'), { code: 'amount_not_representable' });
    assert.throws(() => toStripeAmount(1505, 'KWD'), { code: 'amount_not_representable' });
    assert.throws(() => toStripeAmount(2 ** 52, 'ISK'), { code: 'amount_not_representable' });
    assert.throws(() => toStripeAmount(1500, 'UGX'), { code: 'currency_not_supported' });
  });

  it('gets back every amount that it sends', async () => {
    const amounts = fc.integer({ min: 1, max: 999_999_999_999 });
    const currencies = fc.oneof(fc.constantFrom(...CURRENCIES), fc.constantFrom('ISK', 'MGA'));
    await fc.assert(
      fc.property(amounts, currencies, (amount, currency) => {
        try {
          return fromStripeAmount(toStripeAmount(amount, currency), currency) === amount;
        } catch (error) {
          return error instanceof Rejected;
        }
      }),
    );
  });
});
