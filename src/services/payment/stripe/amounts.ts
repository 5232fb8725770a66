/** Converts between minor units by ISO 4217 and Stripe's units (https://docs.stripe.com/currencies). It never rounds what it sends. */
import { decimalsOf } from '../../../domain/currencies.ts';
import { Rejected } from '../adapter/provider.ts';

/** Currencies to which Stripe gives other decimals than ISO 4217 does. */
const STRIPE_DECIMALS: Readonly<Record<string, number>> = { ISK: 2, MGA: 0 };

/** Stripe documents UGX with both 0 and 2 decimals, and IQD and LYD not at all. A guess could charge a multiple. */
const UNCERTAIN = new Set(['UGX', 'IQD', 'LYD']);

const extraDecimals = (currency: string): number =>
  (STRIPE_DECIMALS[currency] ?? decimalsOf(currency)) - decimalsOf(currency);

/** @throws Rejected `currency_not_supported` or `amount_not_representable`. */
export function toStripeAmount(amount: number, currency: string): number {
  if (UNCERTAIN.has(currency)) throw new Rejected('currency_not_supported');
  const converted = shift(amount, extraDecimals(currency));
  // Stripe takes three decimals only if the last one is 0.
  const step = decimalsOf(currency) === 3 ? 10 : 1;
  if (!Number.isSafeInteger(converted) || converted % step !== 0) {
    throw new Rejected('amount_not_representable');
  }
  return converted;
}

export const fromStripeAmount = (amount: number, currency: string): number =>
  shift(amount, -extraDecimals(currency));

/** Converts an amount that others have chosen, such as a dispute's. The contract has no fractions of a minor unit. */
export const reportedAmount = (amount: number, currency: string): number =>
  Math.ceil(fromStripeAmount(amount, currency));

const shift = (amount: number, places: number): number =>
  places < 0 ? amount / 10 ** -places : amount * 10 ** places;
