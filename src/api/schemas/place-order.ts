import { Type } from 'typebox';
import type { Static } from 'typebox';
import { CURRENCIES } from '../../domain/currencies.ts';
import { LARGEST_AMOUNT, ORDER_LIMITS } from '../../domain/limits.ts';
import { closed, NO_NUL, optional, optionalText, text } from './common.ts';
import { itemList } from './items.ts';

export const DEFAULT_CURRENCY = 'JPY';
export const DEFAULT_ITEMS = [{ sku: 'DEFAULT', quantity: 1 }];
export const DEFAULT_PAYMENT_METHOD = 'pm_ok';

/** A web address or an app's deep link. It may have spaces after the host, and the provider encodes them. */
const ABSOLUTE_URL =
  '^[A-Za-z][A-Za-z0-9+.-]*://([^\\x00-\\x20/?#]+|[^\\x00-\\x20/?#]*[/?#][^\\x00-\\x1f]*)$';

const EXAMPLE = {
  userId: 'ada',
  amount: 4_500,
  currency: 'USD',
  items: DEFAULT_ITEMS,
  paymentMethod: DEFAULT_PAYMENT_METHOD,
  reference: 'WEB-1001',
};

/** The body of `POST /orders`. The route fills in the defaults, and Fastify does not. */
export const placeOrderBody = (maxAmount: number) =>
  Type.Object(
    {
      userId: text(
        ORDER_LIMITS.userIdLength,
        'Your ID of the customer. It is never sent to Temporal.',
        {
          examples: ['user-1'],
        },
      ),
      amount: Type.Integer({
        minimum: 1,
        // Without it, generated clients use 32 bits.
        format: 'int64',
        maximum: maxAmount,
        description: 'Minor units, without a decimal point: 1999 is 19.99 EUR, 1000 is 1000 JPY.',
        examples: [1_000],
      }),
      currency: optional(
        Type.Unsafe<string>({
          type: 'string',
          enum: CURRENCIES,
          default: DEFAULT_CURRENCY,
          description: 'The ISO 4217 code of a currency in use, such as USD, in any case.',
        }),
      ),
      items: itemList({ default: DEFAULT_ITEMS }),
      paymentMethod: optional(
        text(
          ORDER_LIMITS.paymentMethodLength,
          'The provider’s token for the payment method, such as the ID of a Stripe ConfirmationToken or PaymentMethod.',
          {
            default: DEFAULT_PAYMENT_METHOD,
          },
        ),
      ),
      paymentCustomer: optionalText(
        ORDER_LIMITS.paymentCustomerLength,
        'The provider’s id of the customer who owns a saved payment method.',
      ),
      returnUrl: optionalText(
        ORDER_LIMITS.returnUrlLength,
        'Where the customer goes after approving a pending payment. The demo service adds `orderId` to its query, unless the query has one. Stripe does not add it.',
        {
          pattern: `^$|${ABSOLUTE_URL}`,
          examples: ['https://shop.example.com/checkout/done'],
        },
      ),
      description: optionalText(
        ORDER_LIMITS.descriptionLength,
        'Shown with the payment at the provider. It is in the workflow’s history, so leave out personal data.',
      ),
      reference: optionalText(
        ORDER_LIMITS.referenceLength,
        'Your own order number. It is searchable, and need not be unique.',
      ),
      metadata: optional(
        Type.Unsafe<Readonly<Record<string, string>>>({
          type: 'object',
          maxProperties: ORDER_LIMITS.metadataKeys,
          propertyNames: {
            minLength: 1,
            maxLength: ORDER_LIMITS.metadataKeyLength,
            pattern: NO_NUL,
          },
          additionalProperties: {
            type: 'string',
            maxLength: ORDER_LIMITS.metadataValueLength,
            pattern: NO_NUL,
          },
          description:
            'Your own data. It is returned with the order and its events, and never sent to Temporal. A number or boolean is stored as text, and a null is left out.',
        }),
      ),
    },
    { ...closed, examples: [{ ...EXAMPLE, amount: Math.min(EXAMPLE.amount, maxAmount) }] },
  );

/** The route checks `MAX_AMOUNT` itself, because it does not apply to the repeat of an accepted order. */
export const PlaceOrderBody = placeOrderBody(LARGEST_AMOUNT);
export type PlaceOrderBody = Static<typeof PlaceOrderBody>;
