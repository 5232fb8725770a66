import { Type } from 'typebox';
import type { TSchema } from 'typebox';
import { REFUND_STATUSES } from '../../domain/refund.js';
import { FORWARD_STEP_STATES } from '../../saga/common/index.js';
import { oneOf, orderId, orNull, ref, refundId, step, time } from './schema-parts.js';

const placedRefund = Type.Object({
  refundId,
  orderId,
  amount: Type.Integer({ minimum: 1, format: 'int64', description: 'Minor units.' }),
  currency: Type.String({ description: 'ISO 4217.' }),
  status: oneOf(REFUND_STATUSES, 'A provider may turn `succeeded` into `failed` later.'),
});

const refund = Type.Object({
  ...placedRefund.properties,
  needsAttention: Type.Boolean({ description: 'Whether a step is stuck and needs an operator.' }),
  failureCode: orNull(Type.String({ description: 'The provider’s code for the failure.' })),
  reason: orNull(Type.String()),
  restock: Type.Boolean(),
  operator: orNull(Type.String({ description: 'The name of the token, if an operator asked.' })),
  who: orNull(Type.String()),
  steps: Type.Array(
    Type.Object({
      ...step.properties,
      name: Type.String({ examples: ['refund', 'restock'] }),
      state: oneOf(FORWARD_STEP_STATES, '`resolved` means that an operator settled the step.'),
    }),
    {
      description:
        'The steps as they were when the refund last ended, became pending or got stuck.',
    },
  ),
  createdAt: time('When the refund was requested.'),
  updatedAt: time('When the refund last changed.'),
  temporalUi: orNull(Type.String({ description: 'The workflow in the Temporal Web UI.' })),
});

export const REFUND_SCHEMAS = {
  PlacedRefund: placedRefund,
  Refund: refund,
  RefundList: Type.Object({ refunds: Type.Array(ref('Refund')) }),
} as const satisfies Record<string, TSchema>;
