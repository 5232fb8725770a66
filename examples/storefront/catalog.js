/** The shop's prices, in cents. The browser's total is only compared with them. */
export const CURRENCY = 'USD';
export const MAX_QUANTITY = 9;
export const PRODUCTS = [
  { sku: 'MUG', name: 'Stoneware mug', note: 'Speckled glaze, 350\u00a0ml', price: 2400 },
  { sku: 'BEANS', name: 'House beans', note: 'Cocoa and plum, 250\u00a0g', price: 1650 },
  { sku: 'KETTLE', name: 'Gooseneck kettle', note: 'Enamelled steel, 0.9\u00a0l', price: 6800 },
  { sku: 'DRIPPER', name: 'Clay dripper', note: 'From a small batch', price: 3200 },
];

/** Turns a cart such as `{ MUG: 2 }` into an order's fields. Returns undefined for an empty or invalid cart. */
export function priceCart(cart) {
  const lines = PRODUCTS.map((product) => ({ ...product, quantity: cart?.[product.sku] })).filter(
    ({ quantity }) => Number.isInteger(quantity) && quantity >= 1 && quantity <= MAX_QUANTITY,
  );
  if (lines.length === 0 || lines.length !== Object.keys(cart).length) return undefined;
  return {
    amount: lines.reduce((sum, { price, quantity }) => sum + price * quantity, 0),
    currency: CURRENCY,
    items: lines.map(({ sku, quantity }) => ({ sku, quantity })),
    description: lines.map(({ name, quantity }) => `${quantity} × ${name}`).join(', '),
  };
}
