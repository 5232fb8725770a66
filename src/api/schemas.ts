import { Type } from 'typebox';
import type { Static, TSchema, TStringOptions } from 'typebox';
import { CURRENCIES } from '../domain/currencies.js';
import { LARGEST_AMOUNT, ORDER_LIMITS } from '../domain/limits.js';
import { SAGA_STATUSES } from '../saga/common/index.js';
import type { SagaStatus } from '../saga/common/index.js';
import { STEP_NAMES } from '../workflows/order-saga.js';
import type { StepName } from '../workflows/order-saga.js';
import { CURSOR_PATTERN } from './list-cursor.js';

/** An unknown member is refused, never dropped: it may be the one that matters to its sender. */
const closed = { additionalProperties: false };

/**
 * U+0000 has been refused with the body; a document that takes it would promise too much. Written as all regular
 * expressions know it: PHP's have no `\u`.
 */
const NO_NUL = '^[^\\x00]*$';

const text = (maxLength: number, description: string, options: TStringOptions = {}) =>
  Type.String({ minLength: 1, maxLength, pattern: NO_NUL, description, ...options });

/** A body field that may be absent or null. `cleanRequests` removes a null, so a handler never sees one. */
function optional<T extends TSchema>(schema: T) {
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
      userId: text(ORDER_LIMITS.userIdLength, 'Who orders. Never sent to the workflow engine.', {
        examples: ['user-1'],
      }),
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
              sku: text(ORDER_LIMITS.skuLength, 'What is ordered; each SKU once.'),
              quantity: Type.Integer({ minimum: 1, maximum: ORDER_LIMITS.quantity }),
            },
            closed,
          ),
          { minItems: 1, maxItems: ORDER_LIMITS.items, uniqueItems: true, default: DEFAULT_ITEMS },
        ),
      ),
      paymentMethod: optional(
        text(ORDER_LIMITS.paymentMethodLength, 'A token of the payment provider.', {
          default: DEFAULT_PAYMENT_METHOD,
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
      Type.String({ description: 'The same as the header `Last-Event-ID`, which goes first.' }),
    ),
  },
  closed,
);

/** 20 orders a page: a screen of them. 100 at most, some 100 KB. */
export const DEFAULT_PAGE_SIZE = 20;

/** The query of `GET /orders`. Numbers come as text. `cleanRequests` removes an empty `cursor` or `limit`. */
export const ListQuery = Type.Object(
  {
    status: Type.Optional(
      Type.Unsafe<SagaStatus>({
        type: 'string',
        enum: SAGA_STATUSES,
        description: 'Where the orders stand. An operator’s token takes needs_attention only.',
      }),
    ),
    userId: Type.Optional(text(ORDER_LIMITS.userIdLength, 'Who ordered.')),
    cursor: Type.Optional(
      Type.String({
        pattern: `^$|${CURSOR_PATTERN}`,
        description: 'nextCursor of the page before, with the same filters.',
      }),
    ),
    limit: Type.Optional(
      Type.String({
        pattern: '^([1-9][0-9]?|100)?$',
        description: `How many orders, 1–100. Default ${DEFAULT_PAGE_SIZE}.`,
      }),
    ),
  },
  closed,
);

/** Any text: an id of the wrong form is an unknown order, with the same answer. */
export const OrderParams = Type.Object({ orderId: Type.String() });

/** The body of a cancel: none, or an empty object, which some clients send for none. */
export const NoBody = Type.Unsafe<null | Record<string, never>>({
  type: ['object', 'null'],
  additionalProperties: false,
});

/** What an operator says about a stuck undo. */
export const UndoBody = Type.Object(
  {
    step: Type.Unsafe<StepName>({ type: 'string', enum: STEP_NAMES }),
    who: optional(
      text(
        ORDER_LIMITS.whoLength,
        'Who asks. It is stored beside the name of the token, which is also the default.',
        { examples: ['ada'] },
      ),
    ),
    why: text(ORDER_LIMITS.whyLength, 'Kept for the auditor.', {
      examples: ['the payment service is repaired'],
    }),
  },
  closed,
);
export type UndoBody = Static<typeof UndoBody>;
