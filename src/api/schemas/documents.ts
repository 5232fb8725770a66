/** The response schemas that several route files share. */
import { Type } from 'typebox';
import { OrderSchema, REJECTION_FIELDS } from '../../orders/order-schema.ts';
import { RefundSchema } from '../../orders/refund-schemas.ts';
import { flag, oneOf, orderId, orNull, refundId, sagaId, text } from '../../orders/schema-parts.ts';
import { SAGA_STATUSES } from '../../saga/model/index.ts';
import { component } from '../openapi/components.ts';

export const OrderResponse = component('Order', OrderSchema);
export const RefundResponse = component('Refund', RefundSchema);

export const nextCursor = orNull(text('The cursor of the next page, or null on the last page.'));

export const Check = component(
  'Check',
  Type.Object({
    name: Type.String(),
    ok: Type.Boolean(),
    detail: text('What the check found, or why it failed.'),
  }),
);

const problemType = {
  type: Type.String({
    // A fork's step gives its name to a type, as in `/problems/giftMessage-unavailable`.
    pattern: '^/problems/.+$',
    description: 'Identifies the problem. Branch on this field. Later releases may add types.',
  }),
  title: text('A summary for people. Its wording may change.'),
  status: Type.Integer({ minimum: 400, maximum: 599 }),
  detail: text('What to do next.'),
};

export const ProblemTypeResponse = component('ProblemType', Type.Object(problemType));

// All problems share a schema, because generated Go clients cannot tell several schemas of one status apart.
export const ProblemResponse = component(
  'Problem',
  Type.Object({
    ...problemType,
    requestId: Type.Optional(
      Type.String({
        format: 'uuid',
        description: 'Identifies the request in the log. Stored responses do not have it.',
      }),
    ),
    orderId: Type.Optional(orderId),
    orderStatus: Type.Optional(
      oneOf(SAGA_STATUSES, 'The status of the order that has used an expired key.'),
    ),
    sagaId: Type.Optional(sagaId),
    refundId: Type.Optional(refundId),
    refundable: Type.Optional(
      Type.Integer({ format: 'int64', description: 'What can still be refunded, in minor units.' }),
    ),
    returnable: Type.Optional(OrderSchema.properties.returnable),
    declineCode: Type.Optional(
      text('Why the payment was declined, if the payment service said so.'),
    ),
    skus: Type.Optional(
      Type.Array(Type.String(), {
        description: 'Up to 100 SKUs that are out of stock, if the inventory service named them.',
      }),
    ),
    firstOrderId: Type.Optional(text('The order that the key placed before a restore lost it.')),
    ...REJECTION_FIELDS,
    final: flag('True on a 502 that ended the order. A retry with the same key replays it.'),
    checks: Type.Optional(Type.Array(Check)),
  }),
);
