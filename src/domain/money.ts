import type { StepRecord } from '../saga/common/index.js';
import { decimalsOf } from './currencies.js';

/** A formatter is slow to make, and holds memory that the garbage collector does not count. */
const formats = new Map<string, Intl.NumberFormat>();

/** 4500 USD is "$45.00". @param locale `[]` is the reader's own. */
export function formatMoney(
  amountMinor: number,
  currency: string,
  locale: Intl.LocalesArgument = 'en-US',
): string {
  const decimals = decimalsOf(currency);
  const fraction = { minimumFractionDigits: decimals, maximumFractionDigits: decimals };
  // As text, because a division would round the largest amounts.
  const amount = `${amountMinor}e-${decimals}` as Intl.StringNumericLiteral;
  const name = `${currency} ${String(locale)}`;
  const format =
    formats.get(name) ??
    new Intl.NumberFormat(locale, { style: 'currency', currency, ...fraction });
  formats.set(name, format);
  return format.format(amount);
}

/** Whether the payment is a hold that no capture can have turned into a charge. */
export const isOnlyHeld = (steps: readonly StepRecord[]): boolean =>
  steps.some(
    ({ name, state }) => name === 'capture' && (state === 'pending' || state === 'refused'),
  );

/** Says where an order's money is. @param amount formatted, with its currency. */
export function moneyAtStake(amount: string, steps: readonly StepRecord[]): string {
  const payment = steps.find(({ name }) => name === 'payment');
  const capture = steps.find(({ name }) => name === 'capture');
  switch (payment?.compensationState) {
    case 'done':
      if (payment.details?.['outcome'] === 'voided') return 'nothing was charged';
      return payment.details?.['outcome'] !== undefined || (payment.state === 'done' && !capture)
        ? `${amount} refunded`
        : `nothing is held; a charge of ${amount} was refunded or blocked`;
    case 'resolved':
      return `an operator has settled ${amount}${payment.outcomeUnknown ? ', and a call may have done so too' : ''}`;
    case 'stuck':
      return `**${amount} may be held, and its ${isOnlyHeld(steps) ? 'release' : 'refund'} needs an operator**`;
    case 'pending':
    case 'running':
      return `${amount} may be held and is being ${isOnlyHeld(steps) ? 'released' : 'refunded'}`;
    default:
  }
  if (payment?.state === 'done') {
    return `${amount} ${capture === undefined || capture.state === 'done' ? 'charged' : 'authorized'}`;
  }
  const isOpen = payment?.state === 'running' || payment?.state === 'unknown';
  return isOpen ? `${amount} may be ${capture ? 'authorized' : 'charged'}` : 'nothing is held';
}
