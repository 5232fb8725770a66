/** The fields of an order's document. OpenAPI publishes them, and the type in `documents.ts` derives from them. */
import { Type } from 'typebox';
import { ATTENTION_VALUES } from '../domain/attention.ts';
import type { Attention } from '../domain/attention.ts';
import { CANCEL_CAUSES } from '../domain/money-gone.ts';
import type { NextAction } from '../domain/payment.ts';
import { SAGA_STATUSES } from '../saga/model/index.ts';
import { DebtSchema, MoneyActionSchema, OverpaymentSchema } from './account-schemas.ts';
import { OUTCOME_PROBLEMS } from './responses.ts';
import {
  flag,
  metadata,
  minorUnits,
  oneOf,
  orderId,
  orNull,
  refundId,
  sagaId,
  text,
  time,
  units,
} from './schema-parts.ts';
import { StepSchema } from './step-schema.ts';

/** What an order that ends with `order-rejected` says about it. */
export const REJECTION_FIELDS = {
  step: Type.Optional(text('The check or step that rejected the order, such as `check#fraud`.')),
  code: Type.Optional(text('Why it did so, in the shop’s own words.')),
};

export const NextActionSchema = Type.Unsafe<NextAction>(
  Type.Object(
    {
      type: oneOf(
        ['redirect', 'client_secret'],
        'A `redirect` has `url`, and a `client_secret` has `clientSecret`.',
      ),
      url: Type.Optional(text('The page to send the customer to.')),
      clientSecret: Type.Optional(
        text(
          'Pass this to the provider’s browser library, such as Stripe.js. A `redirect` for Alipay, Cash App Pay or Swish has it too.',
        ),
      ),
    },
    {
      description:
        'What the customer must do for a pending payment. Only the owning tenant gets it.',
    },
  ),
);

const amountIfAny = (description: string) =>
  Type.Optional(minorUnits(`${description} Absent if 0.`, 1));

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
        'Why the order needs an operator. It is empty for a healthy order. `overdue` means that the order or one of its refunds is open past all its deadlines or has a workflow that keeps failing, `money-kept` that the provider still has the money of a cancelled order, `refund-returned` that it has `returnedRefunds`, `overpaid` that the customer may be paid twice, `refund-owed` that one of its `debts` is `failed`, and `restock-due` that the debt of one of its `rejectedReturns` has ended. Later releases may add values.',
    },
  ),
  workflowError: Type.Optional(
    text(
      'Why the workflow task of an open order keeps failing. Absent otherwise, and in webhooks.',
    ),
  ),
  userId: orNull(text('Null if the order was redacted, or rebuilt from Temporal.')),
  reference: orNull(Type.String()),
  description: orNull(Type.String()),
  metadata: metadata('What the request has stored with the order.'),
  amount: minorUnits('Minor units.', 1),
  amountRefunded: minorUnits(
    'What the provider has paid back, whoever made the refund, plus the refunds of a confirmed order that an operator returns by other means.',
  ),
  refundable: Type.Optional(
    minorUnits(
      'The most that a new refund may have. It is 0 while a dispute rules out refunds. If it is absent, as in an older stored webhook, the amount is unknown.',
    ),
  ),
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
        reason: text('The provider’s reason, such as `requires_action`.'),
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
        amountOwed: minorUnits('Minor units.', 1),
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
  hasUnpaidResolve: flag(
    'True if an operator has resolved a refund through the provider, and the order has seen no such refund there. Absent otherwise.',
  ),
  dispute: orNull(
    Type.Object({
      id: text('The provider’s id of the dispute.'),
      status: Type.String({
        description:
          'One of Stripe’s. Only `won`, `prevented` and an inquiry (`warning_…`) allow refunds.',
        examples: ['needs_response', 'under_review', 'won', 'lost'],
      }),
      amount: minorUnits('Minor units.'),
      reason: orNull(Type.String()),
    }),
  ),
  disputeHistory: Type.Optional(
    Type.Array(Type.Object({ status: Type.String(), at: time('When the order first saw it.') }), {
      description: 'The statuses of the dispute, oldest first. Absent without a dispute.',
    }),
  ),
  currency: text('ISO 4217.'),
  paymentId: orNull(text('The provider’s id of the payment.')),
  nextAction: orNull(NextActionSchema),
  failure: orNull(
    Type.Object({
      declineCode: Type.Optional(Type.String()),
      skus: Type.Optional(
        Type.Array(Type.String(), { description: 'The unavailable SKUs, at most 100.' }),
      ),
      firstOrderId: Type.Optional(
        text(
          'With the reason `duplicate-order`: the order that has the payment of this idempotency key. Do not order again under a new key.',
        ),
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
  rejectedReturns: Type.Optional(
    Type.Array(
      Type.Object({ refundId, items: units('Its units that no later restock has taken.') }),
      {
        description:
          'The returns whose money the provider has rejected. Their units are in `returnable`, but must not ship. A later restock takes them first, unless its refund is declared to be other money. Absent if there is none.',
      },
    ),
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
  temporalUi: orNull(text('The workflow in the Temporal Web UI.')),
});
