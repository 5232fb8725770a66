/** Stripe's API repeats an amount without its unit, so only the Dashboard shows whether a conversion is right. */
import type Stripe from 'stripe';
import { formatMoney } from '../../domain/money.ts';
import { Rejected } from '../../services/payment/adapter/provider.ts';
import { translate } from '../../services/payment/stripe/errors.ts';
import type { Log } from '../../services/payment/stripe/errors.ts';
import type { Check } from './checks.ts';

/** Each is worth a few dollars, in minor units by ISO 4217. */
const AMOUNTS = { JPY: 1_000, ISK: 1_000, MGA: 2_000_000, HUF: 200_000, TWD: 20_000, KWD: 2_500 };

export function currencyChecks(stripe: Stripe, log: Log): readonly Check[] {
  const converted = Object.entries(AMOUNTS).map(([currency, amount]) =>
    check(currency, 'amounts are converted exactly', async (sandbox) => {
      const { id } = await sandbox.confirmed({ amount, currency });
      return `the Dashboard must show ${formatMoney(amount, currency)} for ${id}`;
    }),
  );
  const unknown = check(
    'UGX',
    'the service declines UGX, because its unit at Stripe is unclear',
    async () => {
      try {
        const { id } = await stripe.paymentIntents.create({ amount: 2_000_000, currency: 'ugx' });
        await stripe.paymentIntents.cancel(id);
        return `the Dashboard shows ${id} as 20,000 UGX with two decimals, or as 2,000,000 with none`;
      } catch (error) {
        throw translate(error, log);
      }
    },
  );
  return [...converted, unknown];
}

/** An account need not support every currency. */
const check = (currency: string, claim: string, run: Check['run']): Check => ({
  name: `currency-${currency.toLowerCase()}`,
  claim,
  needsLook: true,
  run: (sandbox) =>
    run(sandbox).catch((error: unknown) => {
      if (error instanceof Rejected) return `your account rejects this currency: ${error.code}`;
      throw error;
    }),
});
