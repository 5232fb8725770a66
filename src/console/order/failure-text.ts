/** The API explains its problems to programmers, with routes and fields. These are the words for staff. */
import { problemText, slugOf } from '../../client/errors.ts';
import { OrderSagaError } from '../../client/index.ts';
import { reasonOf } from '../../util/reason-of.ts';

export const CONFIRMED_FIRST =
  'The order was confirmed before it could be cancelled. To return the money, choose Refund.';

export const NOT_OVERPAID = 'Nothing is left to acknowledge. Someone else may have acted first.';

const NOT_STUCK = 'This no longer needs an operator, or someone else has acted first.';

/** For the problems whose title does not say enough. */
const TEXTS: Readonly<Record<string, string>> = {
  'order-not-cancellable': CONFIRMED_FIRST,
  'undo-not-stuck': NOT_STUCK,
  'refund-not-stuck': NOT_STUCK,
  'refund-not-owed':
    'Nothing was changed, because this refund no longer owes that money, or other money may be paying it.',
  'retry-refused':
    'Nothing was sent, because other money has gone back since. Check the amounts again.',
  'order-not-overpaid': NOT_OVERPAID,
  'order-not-refundable': 'This order has no money to refund.',
  'order-disputed': 'The payment is disputed, so it cannot be refunded. Do not pay by other means.',
  'refund-exceeds-charge': 'Nothing was refunded, because the amount is more than remains.',
  'restock-exceeds-order': 'Nothing was refunded or restocked, because fewer units are still out.',
  'returns-not-supported': 'This shop can restock only all units of an order at once.',
  'card-data-refused': 'Your text contains what looks like a card number. Remove it.',
  'engine-unavailable': 'The system that runs the orders is down. Try again in a moment.',
  'rate-limited': 'There are too many requests. Try again in a moment.',
};

export function failureText(error: unknown): string {
  if (!(error instanceof OrderSagaError)) return reasonOf(error);
  const { problem, lastResponse } = error;
  if (lastResponse === undefined) return 'The API cannot be reached.';
  // The client's own type is `outcome-unknown` for any error of the server.
  const slug = slugOf(lastResponse.json);
  // Only the detail says which input is wrong.
  if (problem === undefined || slug === 'validation-failed') return problemText(lastResponse);
  // The detail's first sentence says that nothing was stored, and the rest is the reason.
  if (slug === 'paid-outside-refused')
    return `Nothing was stored, so do not pay. ${problem.detail.replace(/^[^.]*\. /, '')}`;
  return TEXTS[slug] ?? `${problem.title}.`;
}
