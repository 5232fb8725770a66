/** The fields of a refund's document. OpenAPI publishes them, and the type in `documents.ts` derives from them. */
import { Type } from 'typebox';
import { REFUND_ORIGINS, REFUND_STATUSES } from '../domain/refund.ts';
import { FORWARD_STEP_STATES } from '../saga/model/index.ts';
import { DebtSchema } from './account-schemas.ts';
import {
  flag,
  ids,
  metadata,
  minorUnits,
  oneOf,
  orderId,
  orNull,
  refundId,
  text,
  time,
  units,
} from './schema-parts.ts';
import { StepSchema } from './step-schema.ts';

const REFUND_FIELDS = {
  refundId,
  orderId,
  amount: minorUnits('Minor units. 0 for a return that moves no money.'),
  currency: text('ISO 4217.'),
  status: oneOf(REFUND_STATUSES, 'A provider may turn `succeeded` into `failed` later.'),
};

export const PlacedRefundSchema = Type.Object({
  ...REFUND_FIELDS,
  needsAttention: flag(
    'True if the refund is pending because it needs an operator. Its steps say why.',
  ),
});

export const Warning = text(
  'What an operator must know before a retry, or before paying by other means.',
);

export const RefundSchema = Type.Object({
  ...REFUND_FIELDS,
  userId: orNull(text('The order’s `userId`.')),
  reference: orNull(text('Your own number of the order.')),
  metadata: metadata('The order’s `metadata`.'),
  origin: oneOf(
    REFUND_ORIGINS,
    '`provider` means that it was made there, such as in Stripe’s Dashboard.',
  ),
  providerRefundId: Type.Optional(
    text('The provider’s id, if it is known. Absent if our call has paid the refund.'),
  ),
  providerAmount: Type.Optional(
    minorUnits(
      'The whole amount of `providerRefundId`. It differs from `amount` if a resolve has taken a part of that refund, or has taken several.',
    ),
  ),
  pendingReason: orNull(text('The provider’s reason why it is pending.')),
  replaces: Type.Optional(refundId),
  debt: Type.Optional(DebtSchema),
  warning: Type.Optional(Warning),
  stoppedBy: Type.Optional(
    ids(
      'The provider’s ids of the refunds that were made there since this one was requested. They keep it from being sent, unless a retry names them in `inAdditionTo`, or resolves have used them up.',
    ),
  ),
  needsAttention: Type.Boolean({ description: 'Whether a step is stuck and needs an operator.' }),
  failureCode: orNull(
    text(
      'The provider’s code for the failure, or `withdrawn` if an operator has withdrawn it. Do not repeat a withdrawn refund.',
    ),
  ),
  reason: orNull(Type.String()),
  restock: Type.Boolean(),
  items: units('The units that it returns to stock, unless the provider rejects it.'),
  operator: orNull(text('The name of the token, if an operator asked.')),
  who: orNull(Type.String()),
  steps: Type.Array(
    Type.Object({
      ...StepSchema.properties,
      name: Type.String({ examples: ['refund', 'restock'] }),
      state: oneOf(FORWARD_STEP_STATES, '`resolved` means that an operator settled the step.'),
    }),
    {
      description:
        'The steps as they were when the refund last ended, became pending or got stuck. Empty for a refund made at the provider or by a compensation.',
    },
  ),
  createdAt: time('When the refund was requested.'),
  updatedAt: time('When the refund last changed.'),
  failedAt: Type.Optional(
    time('When it had failed, if an operator has since paid it outside the provider.'),
  ),
  temporalUi: orNull(text('The workflow in the Temporal Web UI.')),
});
