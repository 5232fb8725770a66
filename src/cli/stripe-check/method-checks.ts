/** A storefront's payment method works only once, unlike Stripe's test methods such as `pm_card_visa`. */
import assert from 'node:assert/strict';
import type Stripe from 'stripe';
import { translate } from '../../services/payment/stripe/errors.ts';
import type { Log } from '../../services/payment/stripe/errors.ts';
import { requireStatus, RETURN_URL } from './checks.ts';
import type { Check } from './checks.ts';
import { rejectionOf } from './sandbox.ts';

export function methodChecks(stripe: Stripe, log: Log): readonly Check[] {
  async function newMethod(): Promise<{ paymentMethod: string }> {
    const { id } = await stripe.paymentMethods
      .create({ type: 'card', card: { token: 'tok_visa' } })
      .catch((error: unknown) => {
        throw translate(error, log);
      });
    return { paymentMethod: id };
  }

  return [
    {
      name: 'second-create',
      claim: 'a payment that was never confirmed does not use up its payment method',
      async run(sandbox) {
        const method = await newMethod();
        await sandbox.create(method);
        return requireStatus(sandbox, await sandbox.confirmed(method), 'paid');
      },
    },
    {
      name: 'used-method',
      claim: 'a payment method that is not saved pays only once',
      async run(sandbox) {
        const method = await newMethod();
        await sandbox.confirmed(method);
        const code = await rejectionOf(sandbox.confirmed(method));
        assert.ok(code !== undefined, 'a used payment method was accepted');
        return `its decline code is ${code}`;
      },
    },
    {
      name: 'return-url',
      claim: 'Stripe accepts the payment method types of an order with a return URL',
      run: async (sandbox) => requireStatus(sandbox, await sandbox.confirmed(RETURN_URL), 'paid'),
    },
  ];
}
