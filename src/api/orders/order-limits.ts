/** The rules for a new order that depend on the deployment, and so are not in the schema. */
import type { Config } from '../../platform/config.js';
import type { PlaceOrderBody } from '../schemas/place-order.js';

export type OrderRules = Pick<Config, 'maxAmount' | 'orderDefaults' | 'payments' | 'shopServices'>;

/** `ORDER_DEFAULTS=off` makes these required. */
export const FIELDS_WITH_DEFAULTS = ['currency', 'items', 'paymentMethod'] as const;

/** @returns the detail of the error, or undefined if the order is within all limits. */
export function exceededLimit(
  body: PlaceOrderBody,
  { maxAmount, orderDefaults }: OrderRules,
): string | undefined {
  if (body.amount > maxAmount) return `body/amount must be <= ${maxAmount} (MAX_AMOUNT).`;
  const missing = FIELDS_WITH_DEFAULTS.filter((name) => !orderDefaults && body[name] === undefined);
  if (missing.length === 0) return undefined;
  return `${missing.map((name) => `body/${name}`).join(', ')} must be set, because ORDER_DEFAULTS is off.`;
}
