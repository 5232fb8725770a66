/** The limits of a new order that depend on the deployment, and so are not in the schema. */
import { VERSION_1_LIMITS } from '../domain/limits.js';
import type { Orders } from '../orders/bind-orders.js';
import type { PlaceOrderBody } from './schemas.js';

/** @returns the detail of the error, or undefined if the order is within all limits. */
export async function exceededLimit(
  body: PlaceOrderBody,
  maxAmount: number,
  orders: Orders,
): Promise<string | undefined> {
  if (body.amount > maxAmount) return `body/amount must be <= ${maxAmount} (MAX_AMOUNT).`;
  const exceeded = exceededInVersion1(body);
  if (exceeded === undefined || !(await orders.options.legacy?.isRequired())) return undefined;
  return `${exceeded} until an operator has switched to workflow version 2 with "order-saga upgrade".`;
}

function exceededInVersion1(body: PlaceOrderBody): string | undefined {
  const { amount, paymentMethod = '', items = [] } = body;
  const max = VERSION_1_LIMITS;
  const lengthOf = (text: string): number => Array.from(text).length;
  if (amount > max.amount) return `body/amount must be <= ${max.amount}`;
  if (lengthOf(paymentMethod) > max.paymentMethodLength) {
    return `body/paymentMethod must have at most ${max.paymentMethodLength} characters`;
  }
  if (items.length > max.items) return `body/items must have at most ${max.items} items`;
  for (const [index, { sku, quantity }] of items.entries()) {
    if (quantity > max.quantity) return `body/items/${index}/quantity must be <= ${max.quantity}`;
    if (lengthOf(sku) > max.skuLength) {
      return `body/items/${index}/sku must have at most ${max.skuLength} characters`;
    }
  }
  return undefined;
}
