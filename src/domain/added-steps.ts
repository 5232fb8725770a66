/** The steps that a shop adds to its orders: through `ORDER_CHECKS` and `ORDER_STEPS`, or in the workflow's code. */

/** The two steps that run a shop's services, each with the setting that lists them. */
export const SHOP_SETTINGS = { check: 'ORDER_CHECKS', custom: 'ORDER_STEPS' } as const;

export type ShopStepKind = keyof typeof SHOP_SETTINGS;

export const SHOP_STEP_KINDS = Object.keys(SHOP_SETTINGS) as readonly ShopStepKind[];

/** How long a step in `ORDER_STEPS` may wait, unless `ORDER_STEP_WAIT_SECONDS` says otherwise. */
export const DEFAULT_STEP_WAIT_SECONDS = 86_400;

/** The problem type with which such a service rejects an order, and the order's cancel reason. */
export const ORDER_REJECTED = 'order-rejected';

/** The built-in steps of orders and of refunds. migrations/orders/0022.do.added-steps.sql has them too. */
const BUNDLED_STEPS: readonly string[] = ['payment', 'inventory', 'capture', 'refund', 'restock'];

export const isAddedStep = (name: string): boolean => !BUNDLED_STEPS.includes(name);

/** `check#fraud` is declared as `check`. */
export const declaredNameOf = (name: string): string => name.replace(/#.*/s, '');

/** Whether a setting has added the step. */
export const isShopStep = (name: string): boolean =>
  Object.hasOwn(SHOP_SETTINGS, declaredNameOf(name));

/** The name that an entry of a setting has on an order. */
export const plannedNameOf = (kind: ShopStepKind, entry: string): string => `${kind}#${entry}`;

/** The entries of a setting that a plan has. */
export function entriesIn(plan: readonly string[], kind: ShopStepKind): string[] {
  const prefix = plannedNameOf(kind, '');
  return plan.filter((name) => name.startsWith(prefix)).map((name) => name.slice(prefix.length));
}
