/** Puts a debt's `next` into words, for the CLI, the console and a document's `warning`. It works out no amount. */
import type { Debt, Doubt, NamedRefund, Next, Overpayment } from '../account/index.ts';
import { formatMoney } from '../money.ts';
import { partialCaptureAdvice } from '../partial-capture.ts';

type NextTo<Do extends Next['do']> = Extract<Next, { do: Do }>;
type Format = (amount: number) => string;

/** The sentences that depend on who reads them. */
interface Voice {
  /** @param checks what to check before a payment. */
  readonly takenOn: (next: NextTo<'taken-on'>, money: Format, checks: string[]) => string[];
  readonly olderHold: (who: string) => string;
}

const NOTHING: Readonly<Record<NextTo<'nothing'>['because'], string>> = {
  paid: 'Pay nothing: the provider has refunded it.',
  disputed: "Pay nothing: the customer's bank has taken the money back in a dispute.",
  replaced: "Pay nothing: the order's other refunds cover it.",
  withdrawn: 'Pay nothing: an operator has withdrawn it.',
};

export const WAIT = 'Wait: a call may be in flight. If a worker is running, this takes seconds.';

const WAITS: Readonly<Record<Exclude<NextTo<'wait'>['because'], 'hold'>, string>> = {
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

const TIME = {
  day: 'numeric',
  month: 'long',
  year: 'numeric',
  hour: '2-digit',
  minute: '2-digit',
  timeZoneName: 'short',
} as const;

/** It is slow to create, so that happens once, and not at the start of each command. */
let timeFormat: Intl.DateTimeFormat | undefined;

function timeInWords(at: string): string {
  // oxlint-disable-next-line local/no-module-state -- A formatter depends on nothing but its options.
  timeFormat ??= new Intl.DateTimeFormat('en-GB', TIME);
  const time = new Date(at);
  // A resolve that was signalled through Temporal alone may have any text as its time, and `format` would throw.
  return Number.isNaN(time.getTime()) ? String(time) : timeFormat.format(time);
}

const TO_ANYONE: Voice = {
  takenOn: ({ who, amount, at, way }, money, checks) => [
    ...checks,
    `${who} took on ${money(amount)} on ${timeInWords(at)}, to pay ${WAYS[way]}. Nobody else pays.`,
  ],
  olderHold: (who) => `the older hold of ${who}`,
};

const TO_RESOLVER: Voice = {
  ...TO_ANYONE,
  takenOn: (next, money, checks) => [
    `You took on ${money(next.amount)} on ${timeInWords(next.at)}.`,
    ...checks,
    `${payNow(next, money)}, unless you already have. Nobody else pays.`,
  ],
};

const TO_SAME_TOKEN: Voice = {
  ...TO_ANYONE,
  takenOn: ({ amount, at, way }, money, checks) => [
    `You took on ${money(amount)} on ${timeInWords(at)}, to pay ${WAYS[way]}.`,
    ...checks,
    'If that was a colleague with your token, only they pay.',
  ],
};

const WITHOUT_NAMES: Voice = {
  takenOn: ({ amount, way }, money, checks) => [
    ...checks,
    `An operator has taken on ${money(amount)}, to pay ${WAYS[way]}. Nobody else pays.`,
  ],
  olderHold: () => 'an older hold',
};

/** What anyone who looks at the order is told. */
export const instructionOf = (debt: Debt, currency: string): string =>
  inWords(debt, currency, TO_ANYONE);

/** What the operator of the debt's resolve is told. */
export const resolverInstructionOf = (debt: Debt, currency: string): string =>
  inWords(debt, currency, TO_RESOLVER);

/** What the user of its token is told, if the resolve has no name that would tell them from a colleague. */
export const sameTokenInstructionOf = (debt: Debt, currency: string): string =>
  inWords(debt, currency, TO_SAME_TOKEN);

interface Naming {
  readonly namedRefunds?: readonly NamedRefund[];
}

/** Names refunds, such as "$7.00 (re_3Nx, 9 January 2027 at 14:05 UTC)". */
export function refundsInWords(
  { namedRefunds = [] }: Naming,
  ids: readonly string[],
  currency: string,
): string {
  const nameOf = (id: string): string => {
    const refund = namedRefunds.find((one) => one.id === id);
    if (refund === undefined) return id;
    const { amount, createdAt, unused } = refund;
    const rest =
      unused === undefined ? '' : `, of which ${formatMoney(unused, currency)} is unused`;
    return `${formatMoney(amount, currency)} (${id}, ${timeInWords(createdAt)}${rest})`;
  };
  return ids.map(nameOf).join(', ');
}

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
  return isPlain ? undefined : inWords(debt, currency, WITHOUT_NAMES);
}

function inWords(debt: Debt, currency: string, voice: Voice): string {
  const { next } = debt;
  const money: Format = (amount) => formatMoney(amount, currency);
  const checks = checksOf(debt, currency);
  switch (next.do) {
    case 'nothing':
      return nothingWords(debt, next);
    case 'wait':
      return next.because === 'hold'
        ? `Pay nothing in the dashboard yet: that would count for ${voice.olderHold(next.who)}. Wait until that is paid.`
        : WAITS[next.because];
    case 'retry':
      return [...checks, 'Retry it once the cause is fixed.'].join(' ');
    case 'decide':
      return [decideWords(debt, next, currency), ...checks].join(' ');
    case 'pay':
      if (next.doubt === 'capture') return captureWords(debt, next, currency);
      return [...checks, payWords(debt, next, money)].join(' ');
    case 'taken-on':
      if (next.doubt === 'capture') return captureWords(debt, next, currency);
      return voice.takenOn(next, money, checks).join(' ');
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

function checksOf(debt: Debt, currency: string): string[] {
  const doubt = 'doubt' in debt.next ? debt.next.doubt : undefined;
  const later = laterRefundsWords(debt, currency);
  return [...(doubt && doubt !== 'capture' ? [DOUBTS[doubt]] : []), ...(later ? [later] : [])];
}

export const checkFirstOf = ({ next }: Debt): readonly string[] =>
  'checkFirst' in next ? next.checkFirst : [];

/** @returns undefined if no later refund may be this money. */
export function laterRefundsWords(debt: Debt, currency: string): string | undefined {
  const ids = checkFirstOf(debt);
  if (ids.length === 0) return undefined;
  const refunds = refundsInWords(debt, ids, currency);
  return ids.length === 1
    ? `Check first whether the later refund of ${refunds} is this money.`
    : `Check first whether the later refunds of ${refunds} are this money.`;
}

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

/** A hold counts dashboard refunds by itself. What an operator has taken on does not. */
function payNow(next: NextTo<'pay' | 'taken-on'>, money: Format): string {
  const { amount, way, doubt, checkFirst } = next;
  return doubt || (next.do === 'taken-on' && checkFirst.length > 0)
    ? `Then pay what is left of ${money(amount)}, ${WAYS[way]}`
    : `Pay ${money(amount)} now, ${WAYS[way]}`;
}

function decideWords(debt: Debt, { about }: NextTo<'decide'>, currency: string): string {
  const { refundId, state, left, lacking = left, amountDue = 0, stop, actions } = debt;
  const money: Format = (amount) => formatMoney(amount, currency);
  const refunds = refundsInWords(debt, stop?.refunds ?? about, currency);
  if (refundId === undefined && state !== 'kept')
    return `Its refund of ${refunds} has failed, and a retry sends no second one. Resolve it, and then return ${money(left)} in the provider's dashboard or outside the provider.`;
  if (state === 'failed' || state === 'kept') {
    return about.length > 0
      ? `The customer did not get ${money(lacking)} of this refund. Decide whether a later refund has paid that: ${refunds}. Pay nothing until then.`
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
    ? `If the customer is owed both, retry it in addition, for ${money(stop.amountInAll)} in all on this order.`
    : 'It cannot be sent in addition. If the customer is owed both, resolve it in addition.';
  return `Since it was requested, someone has refunded ${refunds} at the provider. If that is this refund’s money, or a part of it, resolve this refund: ${rest}. ${both} ${notOwed}`;
}

/** Why a customer may be paid twice. */
export function overpaidWords(overpayment: Overpayment & Naming, currency: string): string {
  const { cause, refundId = 'the compensation', payments, amount } = overpayment;
  const first = refundsInWords(overpayment, payments.slice(0, 1), currency);
  const others = refundsInWords(overpayment, payments.slice(1), currency);
  const causes: Readonly<Record<Overpayment['cause'], string>> = {
    'late-call': `The call of ${refundId} has refunded ${first}, although an operator had withdrawn it or paid it in another way.`,
    'refund-in-flight': `Someone refunded ${others} at the provider while the call of ${refundId} was on its way, and that call has refunded too.`,
    'more-than-charge':
      'With the money that was taken on outside the provider, more than the charge has gone back.',
  };
  return `The customer may have ${formatMoney(amount, currency)} too much. ${causes[cause]} If that money has not been sent yet, do not send it.`;
}
