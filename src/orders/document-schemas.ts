/**
 * The fields of the order and refund documents. OpenAPI publishes these schemas, and the types in `documents.ts`
 * derive from them.
 */
import { Type } from 'typebox';
import { ATTENTION_VALUES } from '../domain/attention.ts';
import type { Attention } from '../domain/attention.ts';
import { CANCEL_CAUSES } from '../domain/money-gone.ts';
import type { NextAction } from '../domain/payment.ts';
import { REFUND_ORIGINS, REFUND_STATUSES } from '../domain/refund.ts';
import type { StepState } from '../saga/model/index.ts';
import {
  COMPENSATION_STATES,
  FORWARD_STEP_STATES,
  SAGA_STATUSES,
  STEP_STATES,
} from '../saga/model/index.ts';
import { STEP_NAMES } from '../workflows/order-saga.ts';
import { DebtSchema, MoneyActionSchema, OverpaymentSchema } from './account-schemas.ts';
import { OUTCOME_PROBLEMS } from './responses.ts';
import { oneOf, orderId, orNull, refundId, sagaId, time } from './schema-parts.ts';

const intervention = Type.Object({
  action: oneOf(['retry', 'resolve'], 'The operator action.'),
  who: Type.String({ description: 'The name that the caller gave. Nothing verifies it.' }),
  operator: Type.Optional(
    Type.String({
      description: 'The name of the token. Absent for a signal sent to Temporal directly.',
    }),
  ),
  why: Type.String(),
  at: time('When the action was received.'),
  paidOutside: Type.Optional(
    Type.Boolean({
      description: 'True on a resolve whose money the operator returns outside the provider.',
    }),
  ),
  paymentUnread: Type.Optional(
    Type.Boolean({
      description:
        'True on a resolve at which the payment could not be read, which is always so without the capability `changes`. Look for refunds and disputes at the provider before you pay.',
    }),
  ),
  amountLeft: Type.Optional(
    Type.Integer({
      minimum: 0,
      format: 'int64',
      description:
        'On a refund’s resolve: what the provider had not paid, which the operator pays outside the provider.',
    }),
  ),
  inAdditionTo: Type.Optional(
    Type.Array(Type.String(), {
      description:
        'On a refund’s retry or resolve: the provider’s refunds that the customer is owed as well.',
    }),
  ),
});

const hold = Type.Object(
  {
    ...Type.Pick(intervention, ['who', 'operator', 'why', 'at', 'inAdditionTo']).properties,
    withdraws: Type.Optional(
      Type.Boolean({
        description: 'True if the refund is withdrawn once the provider is known not to have it.',
      }),
    ),
    amountDue: Type.Optional(
      Type.Integer({
        minimum: 0,
        format: 'int64',
        description:
          'What is still to pay, in minor units. Pay nothing while it is absent: a call may be in flight.',
      }),
    ),
    outcomeUnknown: Type.Optional(
      Type.Boolean({
        description:
          'True if an earlier call got no definite response. Check the provider before you pay.',
      }),
    ),
    paymentUnread: Type.Optional(
      Type.Boolean({
        description: 'True if the payment cannot be read now. Check the provider before you pay.',
      }),
    ),
  },
  {
    description:
      'A resolve that waits for the provider to show the money of this stuck call. Until then the call is not sent.',
  },
);

export const StepSchema = Type.Object({
  // The name is not an enum, so that a new step does not break generated clients.
  name: Type.String({
    description: 'Steps are listed in the order in which they run. Later releases may add steps.',
    examples: [...STEP_NAMES, 'check#fraud', 'custom#points'],
  }),
  key: Type.String({ description: 'The idempotency key of the step’s call to its service.' }),
  state: oneOf<StepState>(STEP_STATES, '`unknown` means that the call got no definite response.'),
  compensationKey: Type.String({ description: 'The idempotency key of the compensation.' }),
  compensationState: oneOf(
    COMPENSATION_STATES,
    '`stuck` means that the compensation needs an operator.',
  ),
  attempts: Type.Optional(
    Type.Integer({ minimum: 0, description: 'The number of calls so far, if known.' }),
  ),
  interventions: Type.Optional(Type.Array(intervention)),
  hold: Type.Optional(hold),
  startedAt: Type.Optional(time('When the step began.')),
  waitingSince: Type.Optional(
    time('When the step became pending. It is still pending if it has no `endedAt`.'),
  ),
  expiresAt: Type.Optional(
    time(
      'While a step of an order is pending: when it makes its last call. The order is compensated unless that decides.',
    ),
  ),
  endedAt: Type.Optional(time('When the step ended.')),
  lastError: Type.Optional(
    Type.String({ description: 'The error of the last failed call, even if a retry succeeded.' }),
  ),
  retryRejectedAt: Type.Optional(
    time(
      'When the service rejected the last retry of a stuck call. The call’s last error says why.',
    ),
  ),
  compensationStartedAt: Type.Optional(time('When the compensation began.')),
  compensationEndedAt: Type.Optional(time('When the compensation ended.')),
  compensationLastError: Type.Optional(Type.String()),
  outcomeUnknown: Type.Optional(
    Type.Unsafe<true>({
      type: 'boolean',
      description:
        'True on a resolved or withdrawn call that may have taken effect all the same. Check the provider before you pay by other means.',
    }),
  ),
  compensationOutcome: Type.Optional(
    Type.String({
      description:
        '`voided` means that the step had not taken effect, or that an authorization was released.',
      examples: ['refunded', 'released', 'compensated', 'voided'],
    }),
  ),
  details: Type.Optional(
    Type.Unsafe<Readonly<Record<string, unknown>>>({
      type: 'object',
      additionalProperties: true,
      description: 'What one of the shop’s own checks or steps has reported.',
    }),
  ),
});

/** What an order that ends with `order-rejected` says about it. */
export const REJECTION_FIELDS = {
  step: Type.Optional(
    Type.String({
      description: 'The check or step that rejected the order, such as `check#fraud`.',
    }),
  ),
  code: Type.Optional(Type.String({ description: 'Why it did so, in the shop’s own words.' })),
};

export const NextActionSchema = Type.Unsafe<NextAction>(
  Type.Object(
    {
      type: oneOf(
        ['redirect', 'client_secret'],
        'A `redirect` has `url`, and a `client_secret` has `clientSecret`.',
      ),
      url: Type.Optional(Type.String({ description: 'The page to send the customer to.' })),
      clientSecret: Type.Optional(
        Type.String({
          description:
            'Pass this to the provider’s browser library, such as Stripe.js. A `redirect` for Alipay, Cash App Pay or Swish has it too.',
        }),
      ),
    },
    {
      description:
        'What the customer must do for a pending payment. Only the owning tenant gets it.',
    },
  ),
);

const amountIfAny = (description: string) =>
  Type.Optional(
    Type.Integer({ minimum: 1, format: 'int64', description: `${description} Absent if 0.` }),
  );

const units = (description: string) =>
  Type.Array(Type.Object({ sku: Type.String(), quantity: Type.Integer({ minimum: 1 }) }), {
    description,
  });

const metadata = (description: string) =>
  Type.Unsafe<Record<string, string>>({
    type: 'object',
    additionalProperties: { type: 'string' },
    description,
  });

export const OrderSchema = Type.Object({
  orderId,
  sagaId,
  tenant: Type.String(),
  status: oneOf(SAGA_STATUSES, '`confirmed` and `cancelled` are final.'),
  // The values are not an enum, so that a new value does not break generated clients.
  attention: Type.Array(
    Type.Unsafe<Attention>({ type: 'string', examples: [...ATTENTION_VALUES] }),
    {
      description:
        'Why the order needs an operator. It is empty for a healthy order. `overdue` means that the order or one of its refunds is open past all its deadlines or has a workflow that keeps failing, `money-kept` that the provider still has the money of a cancelled order, `refund-returned` that it has `returnedRefunds`, and `overpaid` that the customer may be paid twice. Later releases may add values.',
    },
  ),
  workflowError: Type.Optional(
    Type.String({
      description:
        'Why the workflow task of an open order keeps failing. Absent otherwise, and in webhooks.',
    }),
  ),
  userId: orNull(
    Type.String({ description: 'Null if the order was redacted, or rebuilt from Temporal.' }),
  ),
  reference: orNull(Type.String()),
  description: orNull(Type.String()),
  metadata: metadata('What the request has stored with the order.'),
  amount: Type.Integer({ minimum: 1, format: 'int64', description: 'Minor units.' }),
  amountRefunded: Type.Integer({
    minimum: 0,
    format: 'int64',
    description:
      'What the provider has paid back, whoever made the refund, plus the refunds of a confirmed order that an operator returns by other means.',
  }),
  amountByOperator: amountIfAny(
    'The part of a confirmed order’s `amountRefunded` that the provider does not show.',
  ),
  amountPending: amountIfAny('The sum of the pending refunds.'),
  amountKept: amountIfAny('What a cancelled order still owes its customer.'),
  amountSettled: amountIfAny(
    'What operators have resolved of the money that a cancelled order kept.',
  ),
  amountCaptured: amountIfAny(
    'What staff have captured at the provider in place of the whole authorization.',
  ),
  returnedRefunds: Type.Optional(
    Type.Array(
      Type.Object({
        providerRefundId: Type.String(),
        amount: Type.Integer(),
        reason: Type.String({ description: 'The provider’s reason, such as `requires_action`.' }),
      }),
      {
        description:
          'The refunds that the customer’s bank has returned after their success. Each counts as refunded, and is listed until it succeeds again or fails. Absent if there is none.',
      },
    ),
  ),
  failedRefunds: Type.Optional(
    Type.Array(
      Type.Object({
        refundId,
        amountOwed: Type.Integer({ minimum: 1, format: 'int64', description: 'Minor units.' }),
      }),
      {
        description:
          'The failed refunds of a confirmed order that still owe money. Only a refund with `replaces`, or an operator, lowers that. Absent if there is none, and while a dispute rules out refunds.',
      },
    ),
  ),
  debts: Type.Optional(
    Type.Array(DebtSchema, {
      description:
        'The refunds that are open, have failed or have needed an operator. A debt without `refundId` is the payment of an order that is not confirmed. Absent if there is none.',
    }),
  ),
  overpaid: Type.Optional(
    Type.Array(OverpaymentSchema, {
      description: 'Why the order has the attention `overpaid`. Absent if it has not.',
    }),
  ),
  moneyActions: Type.Optional(
    Type.Array(MoneyActionSchema, {
      description:
        'What operators have said about its money besides retries and resolves, oldest first. Absent if there is none.',
    }),
  ),
  hasUnpaidResolve: Type.Optional(
    Type.Boolean({
      description:
        'True if an operator has resolved a refund through the provider, and the order has seen no such refund there. Absent otherwise.',
    }),
  ),
  dispute: orNull(
    Type.Object({
      id: Type.String({ description: 'The provider’s id of the dispute.' }),
      status: Type.String({
        description:
          'One of Stripe’s. Only `won`, `prevented` and an inquiry (`warning_…`) allow refunds.',
        examples: ['needs_response', 'under_review', 'won', 'lost'],
      }),
      amount: Type.Integer({ minimum: 0, format: 'int64', description: 'Minor units.' }),
      reason: orNull(Type.String()),
    }),
  ),
  disputeHistory: Type.Optional(
    Type.Array(Type.Object({ status: Type.String(), at: time('When the order first saw it.') }), {
      description: 'The statuses of the dispute, oldest first. Absent without a dispute.',
    }),
  ),
  currency: Type.String({ description: 'ISO 4217.' }),
  paymentId: orNull(Type.String({ description: 'The provider’s id of the payment.' })),
  nextAction: orNull(NextActionSchema),
  failure: orNull(
    Type.Object({
      declineCode: Type.Optional(Type.String()),
      skus: Type.Optional(
        Type.Array(Type.String(), { description: 'The unavailable SKUs, at most 100.' }),
      ),
      firstOrderId: Type.Optional(
        Type.String({
          description:
            'With the reason `duplicate-order`: the order that has the payment of this idempotency key. Do not order again under a new key.',
        }),
      ),
      ...REJECTION_FIELDS,
    }),
  ),
  cancelRequest: orNull(
    Type.Object({
      at: time('When a cancel was first requested.'),
      operator: Type.Optional(Type.String()),
      who: Type.Optional(Type.String()),
      // The cause is not an enum, so that a new value does not break generated clients.
      cause: Type.Optional(
        Type.String({
          description:
            'Set if nobody asked, and the order was cancelled because its money was gone. Later releases may add values.',
          examples: [...CANCEL_CAUSES],
        }),
      ),
    }),
  ),
  items: units('What was ordered.'),
  returnable: units(
    'The units of a confirmed order that no refund has returned or is about to return.',
  ),
  steps: Type.Array(StepSchema),
  reason: orNull(
    Type.String({
      description:
        'Why the order will not be confirmed. It is null while the order is `processing` or `confirmed`. If an operator resolves a compensation, the order ends with `resolved-by-operator` instead. Later releases may add reasons.',
      examples: Object.keys(OUTCOME_PROBLEMS),
    }),
  ),
  createdAt: time('When the order was received.'),
  updatedAt: time('When the order last changed.'),
  redactedAt: Type.Optional(time('When its personal fields were erased.')),
  temporalUi: orNull(Type.String({ description: 'The workflow in the Temporal Web UI.' })),
});

const REFUND_FIELDS = {
  refundId,
  orderId,
  amount: Type.Integer({
    minimum: 0,
    format: 'int64',
    description: 'Minor units. 0 for a return that moves no money.',
  }),
  currency: Type.String({ description: 'ISO 4217.' }),
  status: oneOf(REFUND_STATUSES, 'A provider may turn `succeeded` into `failed` later.'),
};

export const PlacedRefundSchema = Type.Object({
  ...REFUND_FIELDS,
  needsAttention: Type.Optional(
    Type.Boolean({
      description: 'True if the refund is pending because it needs an operator. Its steps say why.',
    }),
  ),
});

export const Warning = Type.String({
  description: 'What an operator must know before a retry, or before paying by other means.',
});

export const RefundSchema = Type.Object({
  ...REFUND_FIELDS,
  userId: orNull(Type.String({ description: 'The order’s `userId`.' })),
  reference: orNull(Type.String({ description: 'Your own number of the order.' })),
  metadata: metadata('The order’s `metadata`.'),
  origin: oneOf(
    REFUND_ORIGINS,
    '`provider` means that it was made there, such as in Stripe’s Dashboard.',
  ),
  providerRefundId: Type.Optional(
    Type.String({
      description: 'The provider’s id, if it is known. Absent if our call has paid the refund.',
    }),
  ),
  pendingReason: orNull(Type.String({ description: 'The provider’s reason why it is pending.' })),
  replaces: Type.Optional(refundId),
  debt: Type.Optional(DebtSchema),
  warning: Type.Optional(Warning),
  stoppedBy: Type.Optional(
    Type.Array(Type.String(), {
      description:
        'The provider’s ids of the refunds that were made there since this one was requested. They keep it from being sent, unless a retry names them in `inAdditionTo`, or resolves have used them up.',
    }),
  ),
  needsAttention: Type.Boolean({ description: 'Whether a step is stuck and needs an operator.' }),
  failureCode: orNull(
    Type.String({
      description:
        'The provider’s code for the failure, or `withdrawn` if an operator has withdrawn it. Do not repeat a withdrawn refund.',
    }),
  ),
  reason: orNull(Type.String()),
  restock: Type.Boolean(),
  items: units('The units that it returns to stock, unless the provider rejects it.'),
  operator: orNull(Type.String({ description: 'The name of the token, if an operator asked.' })),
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
  temporalUi: orNull(Type.String({ description: 'The workflow in the Temporal Web UI.' })),
});
