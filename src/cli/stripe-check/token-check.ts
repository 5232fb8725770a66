/** A storefront pays with a ConfirmationToken. Stripe's test helper makes one without a browser. */
import assert from 'node:assert/strict';
import type Stripe from 'stripe';
import { translate } from '../../services/payment/stripe/errors.ts';
import type { Log } from '../../services/payment/stripe/errors.ts';
import { requireStatus, RETURN_URL } from './checks.ts';
import type { Check } from './checks.ts';
import { rejectionOf } from './sandbox.ts';

export const tokenCheck = (stripe: Stripe, log: Log): Check => ({
  name: 'token',
  claim: 'a ConfirmationToken pays, and only once',
  async run(sandbox) {
    // A return URL changes the payment methods that the PaymentIntent allows.
    for (const fields of [{}, RETURN_URL]) {
      const { id: paymentMethod } = await stripe.testHelpers.confirmationTokens
        .create({ payment_method: 'pm_card_visa' })
        .catch((error: unknown) => {
          throw translate(error, log);
        });
      const request = { ...fields, paymentMethod };
      const payment = await sandbox.create(request);
      await requireStatus(sandbox, payment, 'created');
      await sandbox.confirm(payment);
      await requireStatus(sandbox, payment, 'paid');
      assert.ok(await rejectionOf(sandbox.confirmed(request)), 'a used token was accepted');
    }
    return undefined;
  },
});
