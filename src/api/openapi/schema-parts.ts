/** The pieces that the order, refund and webhook schemas share. */
import { Type } from 'typebox';
import type { TSchema } from 'typebox';
import { COMPENSATION_STATES, STEP_STATES } from '../../saga/common/index.js';
import { STEP_NAMES } from '../../workflows/order-saga.js';

/** Only for a list that never grows: a generated client may throw on an unknown value. */
export const oneOf = <Value extends string>(values: readonly Value[], description: string) =>
  Type.Unsafe<Value>({ type: 'string', enum: values, description });

export const orderId = Type.String({
  pattern: '^ORD-[0-9a-f]{32}$',
  description: 'The order’s ID. Read the order at /orders/{orderId}.',
});
export const sagaId = Type.String({
  pattern: '^order-[0-9a-f]{32}$',
  description: 'The ID of the order’s workflow in Temporal.',
});

export const refundId = Type.String({ pattern: '^REF-[0-9a-f]{32}$' });

export const time = (description: string) => Type.String({ format: 'date-time', description });
export const orNull = (schema: TSchema) => Type.Union([schema, Type.Null()]);

/** Refers to a named schema, so that a generated client has one type for it. */
export const ref = (name: string) => Type.Unsafe({ $ref: `#/components/schemas/${name}` });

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
});

export const step = Type.Object({
  // Not an enum, so that a new step does not break generated clients.
  name: Type.String({
    description: 'Steps are listed in the order in which they run. Later releases may add steps.',
    examples: STEP_NAMES,
  }),
  key: Type.String({ description: 'The idempotency key of the step’s call to its service.' }),
  state: oneOf(STEP_STATES, '`unknown` means that the call got no definite response.'),
  compensationKey: Type.String({ description: 'The idempotency key of the compensation.' }),
  compensationState: oneOf(
    COMPENSATION_STATES,
    '`stuck` means that the compensation needs an operator.',
  ),
  attempts: Type.Optional(
    Type.Integer({ minimum: 0, description: 'The number of calls so far, if known.' }),
  ),
  interventions: Type.Optional(Type.Array(intervention)),
  startedAt: Type.Optional(time('When the step began.')),
  waitingSince: Type.Optional(
    time('When the step became pending. It is still pending if it has no `endedAt`.'),
  ),
  endedAt: Type.Optional(time('When the step ended.')),
  lastError: Type.Optional(
    Type.String({ description: 'The error of the last failed call, even if a retry succeeded.' }),
  ),
  compensationStartedAt: Type.Optional(time('When the compensation began.')),
  compensationEndedAt: Type.Optional(time('When the compensation ended.')),
  compensationLastError: Type.Optional(Type.String()),
  outcomeUnknown: Type.Optional(
    Type.Boolean({
      description:
        'True on a resolved call that may have taken effect all the same. Check the provider before you pay by other means.',
    }),
  ),
  compensationOutcome: Type.Optional(
    Type.String({
      description:
        '`voided` means that the step had not taken effect, or that a hold was released.',
      examples: ['refunded', 'released', 'voided'],
    }),
  ),
});
