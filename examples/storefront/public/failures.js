/** What to tell the customer about an attempt that has failed. */
const DECLINES = {
  insufficient_funds: 'The card has insufficient funds.',
  authentication_failed: 'Your bank did not get your approval.',
  payment_intent_authentication_failure: 'Your bank did not get your approval.',
};
const CAUSES = {
  'payment-expired': 'Your bank did not get your approval in time',
  'payment-unavailable': 'We could not reach our payment service',
  'capture-unavailable': 'We could not reach our payment service',
  'inventory-unavailable': 'We could not reach our warehouse',
};

/** Returns a heading, and then the paragraphs. */
export function explainFailure(outcome, products) {
  const { status, reason, declineCode, skus = [], detail } = outcome;
  if (status === 'rejected') return ['We could not place your order', detail];
  // A failed order is still returning the money, and a resolved one has left that to an operator.
  const isOwed = status === 'failed' || reason === 'resolved-by-operator';
  const payment = (settled) => (isOwed ? 'Any payment is on its way back to you.' : settled);

  if (reason === 'duplicate-order') {
    const advice = `Please contact us about order ${outcome.firstOrderId ?? outcome.orderId} before you order again.`;
    return ['You have already placed this order', 'We did not charge you again.', advice];
  }
  if (reason === 'payment-declined' || reason === 'capture-declined') {
    const why = DECLINES[declineCode] ?? payment('Nothing was charged.');
    return ['Your card was declined', `${why} Try another card.`];
  }
  if (reason === 'out-of-stock') {
    const short = products.filter(({ sku }) => skus.includes(sku));
    const names = short.map(({ name }) => name).join(', ') || 'an item';
    const advice = short.map(({ sku, name }) => adviceFor(name, tooManyOf(outcome, sku)));
    return [`Out of stock: ${names}`, payment('Your payment was returned.'), ...advice];
  }
  const heading = CAUSES[reason] ?? 'Your order was cancelled';
  return [heading, `${payment('Nothing stays charged.')} You can try again.`];
}

/** The smallest quantity of a short SKU that is known to be too many. */
export const tooManyOf = ({ cart, left }, sku) =>
  Math.min(cart[sku] ?? 1, (left?.[sku] ?? Infinity) + 1);

const adviceFor = (name, quantity) =>
  quantity === 1
    ? `${name} is sold out. Remove it from your bag.`
    : `We have fewer than ${quantity} × ${name}. Lower the quantity in your bag.`;
