/** Turns the body of `POST /orders` into the workflow's input. */
import type { Order } from '../../domain/order.ts';
import type { PrivateFields } from '../../orders/store/order-rows.ts';
import { activeNames } from '../../platform/downstream/shop-services.ts';
import { inFieldOrder } from '../schemas/items.ts';
import { DEFAULT_CURRENCY, DEFAULT_ITEMS, DEFAULT_PAYMENT_METHOD } from '../schemas/place-order.ts';
import type { PlaceOrderBody } from '../schemas/place-order.ts';
import type { OrderRules } from './order-limits.ts';

/** The route stores the private fields, and `amount` becomes `amountMinor`. */
type RequestField = Exclude<keyof PlaceOrderBody, keyof PrivateFields | 'amount'>;

/** Needs a value for each field of the input and of the request, also an optional one. So none can get lost. */
type EveryField = {
  readonly [Name in keyof Order | RequestField]: Name extends keyof Order
    ? Order[Name]
    : `Add ${Name} to Order or to PrivateFields`;
};

/** Fills in the defaults. The fingerprint is of the body without them. */
export function orderOf(
  body: PlaceOrderBody,
  { orderId, tenant }: Pick<Order, 'orderId' | 'tenant'>,
  rules: OrderRules,
): Order {
  return withoutUndefined({
    orderId,
    tenant,
    amountMinor: body.amount,
    currency: body.currency ?? DEFAULT_CURRENCY,
    items: inFieldOrder(body.items ?? DEFAULT_ITEMS),
    paymentMethod: body.paymentMethod ?? DEFAULT_PAYMENT_METHOD,
    paymentCustomer: body.paymentCustomer,
    returnUrl: body.returnUrl,
    description: body.description,
    capture: rules.payments.capture === 'manual' ? 'manual' : undefined,
    checks: unlessEmpty(activeNames(rules.shopServices.check)),
    customSteps: unlessEmpty(activeNames(rules.shopServices.custom)),
    responseVersion: 2,
  });
}

const unlessEmpty = (names: string[]): string[] | undefined =>
  names.length > 0 ? names : undefined;

const withoutUndefined = (fields: EveryField): Order =>
  Object.fromEntries(
    Object.entries(fields).filter(([, value]) => value !== undefined),
  ) as unknown as Order;
