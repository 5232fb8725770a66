import { Type } from 'typebox';
import { LARGEST_AMOUNT, ORDER_LIMITS } from '../../domain/limits.ts';
import { refundId } from '../../orders/schema-parts.ts';
import { closed, optional, optionalText, Who } from './common.ts';
import { itemList } from './items.ts';

export const refundIdField = (description: string) => Type.String({ ...refundId, description });

export const RefundBody = Type.Object(
  {
    amount: Type.Optional(
      Type.Integer({
        minimum: 0,
        maximum: LARGEST_AMOUNT,
        format: 'int64',
        description:
          'Minor units. Default: all that has not been refunded, or with `replaces`, what that refund still owes. Required with `items`, or with a null `items` or `replaces`, and never null. 0 is valid only with `restock`.',
      }),
    ),
    reason: optionalText(
      ORDER_LIMITS.whyLength,
      'Kept with the refund, and not sent to the provider.',
    ),
    restock: optional(
      Type.Boolean({
        description: 'Put goods back into stock, once the money is refunded.',
      }),
    ),
    items: itemList({
      description:
        'The units to restock. Valid only with `restock` and `amount`. Default: all that are still out.',
    }),
    replaces: optional(
      refundIdField(
        'The ID of the failed refund that this one pays. It gets `409 refund-not-owed` for a larger amount than that still owes, and while an operator must decide whether a later refund has paid it. It restocks nothing by itself.',
      ),
    ),
    inAdditionTo: optional(
      Type.Array(refundIdField('The ID of a failed refund.'), {
        maxItems: 1_000,
        description:
          'The failed refunds that this one does not pay. They stay owed. Without this field or `replaces`, an operator must decide that.',
      }),
    ),
    who: Who,
  },
  { ...closed, examples: [{ amount: 1_000, reason: 'arrived late' }] },
);
