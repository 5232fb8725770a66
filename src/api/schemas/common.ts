import { Type } from 'typebox';
import type { Static, TSchema, TStringOptions } from 'typebox';
import { CURRENCIES } from '../../domain/currencies.js';
import { LARGEST_AMOUNT, ORDER_LIMITS } from '../../domain/limits.js';
import { STEPS_WITH_COMPENSATION } from '../../workflows/order-saga.js';
import type { StepName } from '../../workflows/order-saga.js';

/** An unknown member is refused, never dropped: it may be the one that matters to its sender. */
export const closed = { additionalProperties: false };

/**
 * U+0000 has been refused with the body; a document that takes it would promise too much. Written as all regular
 * expressions know it: PHP's have no `\u`.
 */
const NO_NUL = '^[^\\x00]*$';

export const text = (maxLength: number, description: string, options: TStringOptions = {}) =>
  Type.String({ minLength: 1, maxLength, pattern: NO_NUL, description, ...options });

/** A body field that may be absent or null. `cleanRequests` removes a null, so a handler never sees one. */
export function optional<T extends TSchema>(schema: T) {
  const { type, enum: values } = schema as { type?: string; enum?: readonly unknown[] };
  const nullable = { ...schema, type: [type, 'null'], ...(values && { enum: [...values, null] }) };
  return Type.Optional(Type.Unsafe<Static<T>>(nullable));
}

export const DEFAULT_CURRENCY = 'JPY';
export const DEFAULT_ITEMS = [{ sku: 'DEFAULT', quantity: 1 }];
export const DEFAULT_PAYMENT_METHOD = 'pm_ok';

/** The body of `POST /orders`. Its defaults are filled in where an order is made of it, not by Fastify. */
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
      items: optional(
        Type.Array(
          Type.Object(
            {
              sku: text(ORDER_LIMITS.skuLength, 'The product. Each SKU may appear once.'),
              quantity: Type.Integer({ minimum: 1, maximum: ORDER_LIMITS.quantity }),
            },
            closed,
          ),
          { minItems: 1, maxItems: ORDER_LIMITS.items, uniqueItems: true, default: DEFAULT_ITEMS },
        ),
      ),
      paymentMethod: optional(
        text(
          ORDER_LIMITS.paymentMethodLength,
          'The provider’s token for the payment method, such as a Stripe PaymentMethod ID.',
          {
            default: DEFAULT_PAYMENT_METHOD,
          },
        ),
      ),
      paymentCustomer: optional(
        text(
          ORDER_LIMITS.paymentCustomerLength,
          'The provider’s id of the customer who owns a saved payment method.',
        ),
      ),
      returnUrl: optional(
        text(
          ORDER_LIMITS.returnUrlLength,
          'Where the customer goes after approving a pending payment.',
          {
            pattern: '^[A-Za-z][A-Za-z0-9+.-]*://[^\\x00-\\x20]+$',
            examples: ['https://shop.example.com/checkout/done'],
          },
        ),
      ),
      reference: optional(
        text(
          ORDER_LIMITS.referenceLength,
          'Your own order number. It is searchable, and need not be unique.',
        ),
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
            'Your own data. It is returned with the order and its events, and never sent to Temporal.',
        }),
      ),
    },
    closed,
  );

/** The route checks `MAX_AMOUNT` itself, because it does not apply to the repeat of an accepted order. */
export const PlaceOrderBody = placeOrderBody(LARGEST_AMOUNT);
export type PlaceOrderBody = Static<typeof PlaceOrderBody>;

/** No parameter is known; an unknown one might have been meant to change what happens. */
export const NoQuery = Type.Object({}, closed);

/** For pages: what replaces `EventSource` there, as that sends no token, names the last event in the address. */
export const EventsQuery = Type.Object(
  {
    lastEventId: Type.Optional(
      Type.String({
        description: 'An alternative to the `Last-Event-ID` header. The header takes precedence.',
      }),
    ),
  },
  closed,
);

/** Any text: an id of the wrong form is an unknown order, with the same answer. */
export const OrderParams = Type.Object({ orderId: Type.String() });

export const Who = optional(
  text(
    ORDER_LIMITS.whoLength,
    'The person who makes the request. It is stored beside the name of the token.',
    {
      examples: ['ada'],
    },
  ),
);

/** The body of a cancel, which may be left out. */
export const CancelBody = Type.Unsafe<null | undefined | { readonly who?: string }>({
  type: ['object', 'null'],
  properties: { who: Who },
  additionalProperties: false,
});

/** What an operator says about a stuck call. */
export const OperatorBody = Type.Object(
  {
    who: Who,
    why: text(ORDER_LIMITS.whyLength, 'The reason for the action. It is stored for audits.', {
      examples: ['the payment service is fixed'],
    }),
  },
  closed,
);

export const UndoBody = Type.Object(
  {
    step: Type.Unsafe<StepName>({ type: 'string', enum: STEPS_WITH_COMPENSATION }),
    ...OperatorBody.properties,
  },
  closed,
);
export type UndoBody = Static<typeof UndoBody>;
