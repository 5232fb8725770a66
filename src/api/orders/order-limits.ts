/** The rules for a new order that depend on the deployment, and so are not in the schema. */
import type { Config } from '../../platform/config/config.ts';
import type { PlaceOrderBody } from '../schemas/place-order.ts';
import type { HasDefaults } from './order-defaults.ts';

export type OrderRules = Pick<Config, 'maxAmount' | 'orderDefaults' | 'payments' | 'shopServices'>;

/** These are required, unless the defaults apply. */
export const FIELDS_WITH_DEFAULTS = ['currency', 'items', 'paymentMethod'] as const;

/** @returns the detail of the error, or undefined if the order is within all limits. */
export async function exceededLimit(
  body: PlaceOrderBody,
  { maxAmount, orderDefaults }: OrderRules,
  hasDefaults: HasDefaults,
): Promise<string | undefined> {
  if (body.amount > maxAmount) return `body/amount must be <= ${maxAmount} (MAX_AMOUNT).`;
  const missing = FIELDS_WITH_DEFAULTS.filter((name) => body[name] === undefined);
  if (missing.length === 0 || (await hasDefaults())) return undefined;
  const cause =
    orderDefaults === false
      ? 'ORDER_DEFAULTS is off'
      : 'defaults apply only with the demo provider, and the payment service has not said that it is the demo';
  return `${missing.map((name) => `body/${name}`).join(', ')} must be set, because ${cause}.`;
}
