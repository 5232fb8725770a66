/** Puts a debt's `next` into words, for the CLI, the console and a document's `warning`. It works out no amount. */
import type { Debt, Doubt, Next, Overpayment } from '../account/index.ts';
import { formatMoney } from '../money.ts';
import { partialCaptureAdvice } from '../partial-capture.ts';

type NextTo<Do extends Next['do']> = Extract<Next, { do: Do }>;
type Format = (amount: number) => string;

const NOTHING: Readonly<Record<NextTo<'nothing'>['because'], string>> = {
  paid: 'Pay nothing: the provider has refunded it.',
  disputed: "Pay nothing: the customer's bank has taken the money back in a dispute.",
  replaced: "Pay nothing: the order's other refunds cover it.",
  withdrawn: 'Pay nothing: an operator has withdrawn it.',
};

export const WAIT = 'Wait: a call may be in flight. If a worker is running, this takes seconds.';

const WAITS: Readonly<Record<NextTo<'wait'>['because'], string>> = {
  call: WAIT,
  read: 'Wait: this ends by itself once a worker has read the payment at the provider.',
  pending: "Pay nothing: the provider's refund is pending.",
};

const DOUBTS: Readonly<Record<Exclude<Doubt, 'capture'>, string>> = {
  call: 'Check the provider first: a call may have refunded it. Once the payment service is healthy, look for such a refund, even a pending one, and for a dispute. Subtract what they have returned.',
  read: 'Check the provider first: its refunds and disputes could not be read. Subtract what they have returned.',
  charge:
    'Check the provider first: the payment is not known to have been charged. If it is pending or only authorized, cancel it there, and pay nothing. Otherwise subtract its refunds and disputes.',
};

const WAYS: Readonly<Record<NextTo<'pay'>['way'], string>> = {
  dashboard: "as a refund in the provider's dashboard",
  refund: 'with a new refund',
  outside: 'outside the provider',
};

const DAY = { day: 'numeric', month: 'long', year: 'numeric' } as const;

/** What anyone who looks at the order is told. */
export const instructionOf = (debt: Debt, currency: string): string =>
  inWords(debt, currency, (next, money) => {
    const day = new Date(next.at).toLocaleDateString('en-GB', DAY);
    return `${next.who} took on ${money(next.amount)} on ${day}, to pay ${WAYS[next.way]}. Nobody else pays.`;
  });

/** What the operator of a resolve is told, right after it. */
export const resolverInstructionOf = (debt: Debt, currency: string): string =>
  inWords(
    debt,
    currency,
    (next, money) => `${payNow(next, money)}, unless you already have. Nobody else pays.`,
  );

/**
 * The instruction without names, which a redaction could not erase from a text.
 *
 * @returns undefined if the debt is to be sent or paid in full, with nothing to check, or if it is paid.
 */
export function warningOf(debt: Debt, currency: string): string | undefined {
  const { next, state } = debt;
  const isPlain =
    state === 'open' ||
    (next.do === 'nothing' && next.because === 'paid') ||
    (next.do !== 'decide' &&
      'checkFirst' in next &&
      next.checkFirst.length === 0 &&
      !('doubt' in next) &&
      (next.do === 'retry' || next.amount === debt.amount));
  if (isPlain) return undefined;
  return inWords(
    debt,
    currency,
    ({ amount, way }, money) =>
      `An operator has taken on ${money(amount)}, to pay ${WAYS[way]}. Nobody else pays.`,
  );
}

function inWords(
  debt: Debt,
  currency: string,
  takenOn: (next: NextTo<'taken-on'>, money: Format) => string,
): string {
  const { next } = debt;
  const money: Format = (amount) => formatMoney(amount, currency);
  switch (next.do) {
    case 'nothing':
      return nothingWords(debt, next);
    case 'wait':
      return WAITS[next.because];
    case 'retry':
      return [...checksOf(next), 'Retry it once the cause is fixed.'].join(' ');
    case 'decide':
      return [decideWords(debt, next, money), ...checksOf(next)].join(' ');
    case 'pay':
      if (next.doubt === 'capture') return captureWords(debt, next, currency);
      return [...checksOf(next), payWords(debt, next, money)].join(' ');
    case 'taken-on':
      if (next.doubt === 'capture') return captureWords(debt, next, currency);
      return [...checksOf(next), takenOn(next, money)].join(' ');
  }
}

const captureWords = (
  { state }: Debt,
  { amount }: NextTo<'pay' | 'taken-on'>,
  currency: string,
): string => partialCaptureAdvice({ amountCharged: amount, currency }, state === 'closed');

function nothingWords({ refundId, paidBy }: Debt, { because, doubt }: NextTo<'nothing'>): string {
  if (refundId === undefined && because === 'paid' && paidBy.length === 0)
    return 'Pay nothing: nothing was charged.';
  return doubt
    ? `${NOTHING[because]} Check the provider: a call may have refunded it all the same.`
    : NOTHING[because];
}

function checksOf(next: Extract<Next, { checkFirst: unknown }>): string[] {
  const doubt = 'doubt' in next ? next.doubt : undefined;
  return [
    ...(doubt && doubt !== 'capture' ? [DOUBTS[doubt]] : []),
    ...(next.checkFirst.length > 0 ? [laterRefundsWords(next.checkFirst)] : []),
  ];
}

export const laterRefundsWords = (ids: readonly string[]): string =>
  ids.length === 1
    ? `Check first whether the later refund ${ids.join()} is this money.`
    : `Check first whether the later refunds ${ids.join(', ')} are this money.`;

function payWords({ state, paidBy }: Debt, next: NextTo<'pay'>, money: Format): string {
  const { amount, way } = next;
  const sum = money(amount);
  if (way === 'outside' && state !== 'closed') {
    const disputed = paidBy.find(({ kind }) => kind === 'dispute');
    const taken = disputed && `The customer's bank has taken back ${money(disputed.amount)}.`;
    const cause =
      state === 'kept' && !disputed
        ? `The provider still has ${sum} of this cancelled order, and a new refund cannot return it.`
        : `${taken ?? 'The payment is disputed.'} The provider refunds no disputed payment.`;
    return `${cause} Resolve it as paid outside the provider, before you pay the ${sum} that is left.`;
  }
  if (state === 'failed')
    return `Replace it with a new refund of ${sum}, or resolve it as paid outside the provider: the customer did not get this money.`;
  if (state === 'kept')
    return `The order is cancelled, but the provider still has ${sum} of the customer's money. Unless someone has returned it by hand, refund it.`;
  const pay = `${payNow(next, money)}, unless someone already has.`;
  return state === 'held'
    ? `${pay} Only the operator who resolved it pays. The resolve takes effect by itself once the provider shows the money. To pay by other means, first resolve it as paid outside the provider.`
    : pay;
}

const payNow = ({ amount, way, doubt }: NextTo<'pay' | 'taken-on'>, money: Format): string =>
  doubt
    ? `Then pay what is left of ${money(amount)}, ${WAYS[way]}`
    : `Pay ${money(amount)} now, ${WAYS[way]}`;

function decideWords(debt: Debt, { about }: NextTo<'decide'>, money: Format): string {
  const { refundId, state, left, amountDue = 0, stop, actions } = debt;
  const ids = about.join(', ');
  if (refundId === undefined && state !== 'kept')
    return `Its refund ${ids} has failed, and a retry sends no second one. Resolve it, and then return ${money(left)} in the provider's dashboard or outside the provider.`;
  if (state === 'failed' || state === 'kept') {
    return about.length > 0
      ? `Decide whether ${ids} paid the ${money(left)} of this refund that the customer did not get. Pay nothing until then.`
      : `Ask the operator of the resolve whether they have paid ${money(left)}. If so, resolve it as paid outside the provider once more. If not, pay it with a new refund.`;
  }
  const notOwed = 'If it is not owed, withdraw it.';
  const rest =
    amountDue > 0 ? `${money(amountDue)} is then left to pay` : 'nothing is then left to pay';
  if (stop === undefined) {
    const cause = about.length > 0 ? 'The payment is disputed' : 'Too little of the charge is left';
    return `${cause}, so it cannot be sent. Resolve it: ${rest}. ${notOwed}`;
  }
  const both = actions.includes('retry')
    ? `If the customer is owed both, retry it in addition, for ${money(stop.amountInAll)} in all.`
    : 'It cannot be sent in addition. If the customer is owed both, resolve it in addition.';
  return `If ${stop.refunds.join(', ')} is this refund’s money, or a part of it, resolve this refund: ${rest}. ${both} ${notOwed}`;
}

/** Why a customer may be paid twice. */
export function overpaidWords(
  { cause, refundId = 'the compensation', payments, amount }: Overpayment,
  currency: string,
): string {
  const [first, ...others] = payments;
  const causes: Readonly<Record<Overpayment['cause'], string>> = {
    'late-call': `The call of ${refundId} has refunded as ${first}, although an operator had withdrawn it or paid it in another way.`,
    'refund-in-flight': `Someone refunded ${others.join(', ')} at the provider while the call of ${refundId} was on its way, and that call has refunded too.`,
    'more-than-charge':
      'With the money that was taken on outside the provider, more than the charge has gone back.',
  };
  return `The customer may have ${formatMoney(amount, currency)} too much. ${causes[cause]} If that money has not been sent yet, do not send it.`;
}
