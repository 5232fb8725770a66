import { Type } from 'typebox';
import type { Static } from 'typebox';
import { Warning } from '../../orders/refund-schemas.ts';
import { oneOf, orderId, sagaId } from '../../orders/schema-parts.ts';
import type { SagaRow } from '../../saga/postgres/index.ts';
import { component } from '../openapi/components.ts';

export const AcceptedRequest = component(
  'AcceptedRequest',
  Type.Object({
    orderId,
    sagaId,
    status: oneOf(
      ['processing', 'cancelled'],
      '`cancelled` means that the order has already ended.',
    ),
    warning: Type.Optional(Warning),
  }),
);

/** Returns the body of an accepted request. Like every 202, it says only `processing`, unless the order has ended. */
export function stateOf({ id, workflowId, status }: SagaRow): Static<typeof AcceptedRequest> {
  return {
    orderId: id,
    sagaId: workflowId,
    status: status === 'cancelled' ? status : 'processing',
  };
}
