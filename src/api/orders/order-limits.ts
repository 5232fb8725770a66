/** The rules for a new order that depend on the deployment, and so are not in the schema. */
import { SHOP_SETTINGS, SHOP_STEP_KINDS } from '../../domain/added-steps.js';
import { VERSION_1_LIMITS } from '../../domain/limits.js';
import type { Orders } from '../../orders/bind-orders.js';
import type { Config } from '../../platform/config.js';
import { activeNames } from '../../platform/downstream/shop-services.js';
import type { FeatureCheck } from '../../platform/postgres/upgrade-level.js';
import { UNTIL_UPGRADE } from '../problems.js';
import type { PlaceOrderBody } from '../schemas/place-order.js';

export type OrderRules = Pick<Config, 'maxAmount' | 'orderDefaults' | 'payments' | 'shopServices'>;

/** `ORDER_DEFAULTS=off` makes these required. */
export const FIELDS_WITH_DEFAULTS = ['currency', 'items', 'paymentMethod'] as const;

/** @returns the detail of the error, or undefined if the order is within all limits. */
export async function exceededLimit(
  body: PlaceOrderBody,
  { maxAmount, orderDefaults, payments, shopServices }: OrderRules,
  orders: Orders,
  isOn: FeatureCheck,
): Promise<string | undefined> {
  if (body.amount > maxAmount) return `body/amount must be <= ${maxAmount} (MAX_AMOUNT).`;
  const missing = FIELDS_WITH_DEFAULTS.filter((name) => !orderDefaults && body[name] === undefined);
  if (missing.length > 0) {
    return `${missing.map((name) => `body/${name}`).join(', ')} must be set, because ORDER_DEFAULTS is off.`;
  }
  if (body.description !== undefined && !(await isOn('orderDescriptions'))) {
    return 'body/description must be left out until an operator has run "order-saga upgrade".';
  }
  const kind = SHOP_STEP_KINDS.find((one) => activeNames(shopServices[one]).length > 0);
  if (kind !== undefined && !(await isOn('shopSteps'))) {
    return `An API with ${SHOP_SETTINGS[kind]} takes no orders until an operator has run "order-saga upgrade".`;
  }
  const exceeded =
    payments.capture === 'manual'
      ? 'PAYMENT_CAPTURE=manual takes no orders'
      : exceededInVersion1(body);
  if (exceeded === undefined || !(await orders.options.legacy?.isRequired())) return undefined;
  return `${exceeded} ${UNTIL_UPGRADE}`;
}

function exceededInVersion1(body: PlaceOrderBody): string | undefined {
  const { amount, paymentMethod = '', items = [] } = body;
  const max = VERSION_1_LIMITS;
  const lengthOf = (text: string): number => Array.from(text).length;
  const added = (['paymentCustomer', 'returnUrl'] as const).find((name) => name in body);
  if (added !== undefined) return `body/${added} must be left out`;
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
