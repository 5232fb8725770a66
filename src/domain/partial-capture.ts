/**
 * Staff can capture a part of a hold at the provider. The payment service then fails each call and each read, so the
 * error of a step is the order's only record of that money.
 */
import type { StepRecord } from '../saga/model/index.js';
import { formatMoney } from './money.js';

export type StepErrors = Pick<StepRecord, 'name' | 'lastError' | 'compensationLastError'>;

const CHARGED = /\(payment_unreadable: the provider has charged ([^()]+)\)$/;

/** The end of such an error. @returns undefined unless the service has reported an amount and a currency. */
export function chargedText(amount: unknown, currency: unknown): string | undefined {
  const isAmount = typeof amount === 'number' && Number.isSafeInteger(amount) && amount > 0;
  if (!isAmount || typeof currency !== 'string' || !/^[A-Z]{3}$/.test(currency)) return undefined;
  return `the provider has charged ${formatMoney(amount, currency)}`;
}

/** What the provider has charged in place of the order's amount, such as "$20.00". Undefined unless an error says so. */
export function partlyCharged(steps: readonly StepErrors[]): string | undefined {
  return steps
    .filter(({ name }) => name === 'payment' || name === 'capture')
    .flatMap(({ lastError = '', compensationLastError = '' }) => [compensationLastError, lastError])
    .map((error) => CHARGED.exec(error)?.[1])
    .find(Boolean);
}

/** @param charged from `partlyCharged`. */
export const partialCaptureAdvice = (charged: string, isResolved: boolean): string =>
  `Someone has captured ${charged} at the provider, which the order cannot refund. Unless someone already has, refund it in the provider's dashboard${isResolved ? '' : ', and then resolve the payment without paidOutside'}.`;
