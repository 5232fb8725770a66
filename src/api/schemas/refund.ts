import { Type } from 'typebox';
import { LARGEST_AMOUNT, ORDER_LIMITS } from '../../domain/limits.js';
import { closed, optional, optionalText, Who } from './common.js';
import { itemList } from './items.js';

export const RefundBody = Type.Object(
  {
    amount: optional(
      Type.Integer({
        minimum: 0,
        maximum: LARGEST_AMOUNT,
        format: 'int64',
        description:
          'Minor units. Default: all that has not been refunded. 0 is valid only with `restock`. `STRICT_REFUNDS=on` rejects null.',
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
        'The units to restock. Valid only with `restock`. Default: all that are still out.',
    }),
    who: Who,
  },
  closed,
);
