/** A step as the documents of orders and of refunds show it. */
import { Type } from 'typebox';
import { COMPENSATION_STATES, STEP_STATES } from '../saga/model/index.ts';
import type { StepState } from '../saga/model/index.ts';
import { STEP_NAMES } from '../workflows/order-saga.ts';
import { flag, ids, minorUnits, oneOf, text, time } from './schema-parts.ts';

const intervention = Type.Object({
  action: oneOf(['retry', 'resolve'], 'The operator action.'),
  who: text('The name that the caller gave. Nothing verifies it.'),
  operator: Type.Optional(
    text('The name of the token. Absent for a signal sent to Temporal directly.'),
  ),
  why: Type.String(),
  at: time('When the action was received.'),
  paidOutside: flag('True on a resolve whose money the operator returns outside the provider.'),
  paymentUnread: flag(
    'True on a resolve at which the payment could not be read, which is always so without the capability `changes`. Look for refunds and disputes at the provider before you pay.',
  ),
  amountLeft: Type.Optional(
    minorUnits(
      'On a refund’s resolve: what the provider had not paid, which the operator pays outside the provider.',
    ),
  ),
  inAdditionTo: Type.Optional(
    ids(
      'On a refund’s retry or resolve: the provider’s refunds that the customer is owed as well.',
    ),
  ),
});

const hold = Type.Object(
  {
    ...Type.Pick(intervention, ['who', 'operator', 'why', 'at', 'inAdditionTo']).properties,
    withdraws: flag('True if the refund is withdrawn once the provider is known not to have it.'),
    amountDue: Type.Optional(
      minorUnits(
        'What is still to pay, in minor units. Pay nothing while it is absent: a call may be in flight.',
      ),
    ),
    outcomeUnknown: flag(
      'True if an earlier call got no definite response. Check the provider before you pay.',
    ),
    paymentUnread: flag(
      'True if the payment cannot be read now. Check the provider before you pay.',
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
  key: text('The idempotency key of the step’s call to its service.'),
  state: oneOf<StepState>(STEP_STATES, '`unknown` means that the call got no definite response.'),
  compensationKey: text('The idempotency key of the compensation.'),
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
  lastError: Type.Optional(text('The error of the last failed call, even if a retry succeeded.')),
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
