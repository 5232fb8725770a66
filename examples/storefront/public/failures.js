/** What to tell the customer about an attempt that has failed. */
const DECLINES = {
  insufficient_funds: 'The card has insufficient funds.',
  authentication_failed: 'Your bank did not get your approval.',
  payment_intent_authentication_failure: 'Your bank did not get your approval.',
};
const CAUSES = {
  'payment-expired': 'Your bank did not get your approval in time',
  'payment-unavailable': 'We could not reach our payment service',
  'inventory-unavailable': 'We could not reach our warehouse',
};

/** Returns a heading, and then the paragraphs. */
export function explainFailure({ status, reason, declineCode, skus = [], detail, cart }, products) {
  if (status === 'rejected') return ['We could not place your order', detail];
  // A failed order is still returning the money, and a resolved one has left that to an operator.
  const isOwed = status === 'failed' || reason === 'resolved-by-operator';
  const payment = (settled) => (isOwed ? 'Any payment is on its way back to you.' : settled);

  if (reason === 'payment-declined') {
    const why = DECLINES[declineCode] ?? payment('Nothing was charged.');
    return ['Your card was declined', `${why} Try another card.`];
  }
  if (reason === 'out-of-stock') {
    const short = products.filter(({ sku }) => skus.includes(sku));
    const names = short.map(({ name }) => name).join(', ') || 'an item';
    const advice = short.map(({ sku, name }) => adviceFor(name, cart[sku]));
    return [`Out of stock: ${names}`, payment('Your payment was returned.'), ...advice];
  }
  const heading = CAUSES[reason] ?? 'Your order was cancelled';
  return [heading, `${payment('Nothing stays charged.')} You can try again.`];
}

/** An order names the SKUs that were short, but not how many units are left. */
const adviceFor = (name, quantity) =>
  quantity === 1
    ? `${name} is sold out. Remove it from your bag.`
    : `We have fewer than ${quantity} × ${name}. Lower the quantity in your bag.`;
