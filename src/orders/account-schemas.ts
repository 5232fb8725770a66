/** The fields of the documents that show an order's account. No value is an enum, so a new one breaks no generated client. */
import { Type } from 'typebox';
import {
  DEBT_ACTIONS,
  DEBT_STATES,
  DOUBTS,
  MONEY_ACTIONS,
  MOVEMENT_KINDS,
  OVERPAID_CAUSES,
} from '../domain/account/index.ts';
import type { DebtPayment, Next } from '../domain/account/index.ts';
import { REFUND_ORIGINS } from '../domain/refund.ts';
import { ids, minorUnits, refundId, text, time } from './schema-parts.ts';

const word = <Value extends string>(values: readonly Value[], description: string) =>
  Type.Unsafe<Value>({
    type: 'string',
    examples: values,
    description: `${description} Later releases may add values.`,
  });

const NextSchema = Type.Unsafe<Next>(
  Type.Object(
    {
      do: word(
        ['nothing', 'wait', 'retry', 'decide', 'pay', 'taken-on'],
        '`decide` means that an operator must say whether other money has paid it. `taken-on` means that `who` pays, and nobody else.',
      ),
      because: Type.Optional(
        word(
          ['paid', 'disputed', 'replaced', 'withdrawn', 'call', 'read', 'pending', 'hold'],
          'Why there is nothing to do, or what to wait for. `hold` is an older hold, which a dashboard refund would pay first.',
        ),
      ),
      about: Type.Optional(
        ids('With `decide`: the refunds or the dispute that may be this money.'),
      ),
      amount: Type.Optional(minorUnits('With `pay` and `taken-on`: minor units.')),
      way: Type.Optional(
        word(
          ['dashboard', 'refund', 'outside'],
          'In the provider’s dashboard, with a new refund, or outside the provider after a resolve with `paidOutside`.',
        ),
      ),
      checkFirst: Type.Optional(ids('The later refunds that name no debt, and may be this money.')),
      doubt: Type.Optional(
        word(
          DOUBTS,
          'Check the provider first: a call got no response, the payment could not be read, no charge is known, or staff have captured a part.',
        ),
      ),
      who: Type.Optional(
        text('The name of the operator who has taken it on, or has the older hold.'),
      ),
      operator: Type.Optional(text('With `taken-on`: the name of their token.')),
      at: Type.Optional(time('With `taken-on`: when they took it on.')),
    },
    { description: 'The one thing to do about the debt.' },
  ),
);

const namedRefunds = (description: string) =>
  Type.Optional(
    Type.Array(
      Type.Object({
        id: Type.String(),
        amount: minorUnits('All of it, also if resolves have taken parts.'),
        createdAt: time('When it was made or requested.'),
        unused: Type.Optional(
          minorUnits('What resolves and decisions have left of it, if they have taken any.'),
        ),
      }),
      { description },
    ),
  );

export const DebtSchema = Type.Object({
  refundId: Type.Optional(refundId),
  state: word(DEBT_STATES, 'An `open` debt needs no operator yet, and a `closed` one no longer.'),
  amount: minorUnits('Minor units.'),
  paidBy: Type.Array(
    Type.Object({
      kind: word<DebtPayment['kind']>(
        ['refund', 'dispute', 'outside', 'word'],
        '`word` is a refund at the provider that an operator has promised, and that the order has not seen.',
      ),
      id: Type.Optional(Type.String()),
      amount: minorUnits('Minor units.'),
    }),
  ),
  left: minorUnits('What the customer is still owed.'),
  lacking: Type.Optional(
    minorUnits(
      'Of a `failed` debt: what has not reached the customer. `left` is less if less of the charge remains.',
    ),
  ),
  next: NextSchema,
  actions: Type.Array(
    word(DEBT_ACTIONS, '`pay-outside` is a resolve with `paidOutside`, and `refund` a new refund.'),
    { description: 'What may be done about it now.' },
  ),
  amountDue: Type.Optional(
    minorUnits(
      'What `pay-outside` pays. Send it as the resolve’s `amount`. If it is absent, that action needs `inAdditionTo` and `stop.amountDue`.',
    ),
  ),
  stop: Type.Optional(
    Type.Object(
      {
        refunds: ids('Their IDs at the provider.'),
        amountSoFar: minorUnits(
          'All that the order has returned, with the provider’s pending refunds.',
        ),
        amountInAll: minorUnits('What the customer has after a retry in addition to them.'),
        amountDue: minorUnits('What is left to pay after a resolve in addition to them.'),
      },
      {
        description:
          'The refunds that were made at the provider, and keep its call from being sent.',
      },
    ),
  ),
  namedRefunds: namedRefunds(
    'The refunds whose IDs are in `next` or `stop`, or in `paidBy` before it is closed.',
  ),
});

export const OverpaymentSchema = Type.Object({
  cause: word(
    OVERPAID_CAUSES,
    'A call paid after an operator had paid or withdrawn it, a refund was made at the provider while a call was in flight, or more than the charge has gone back.',
  ),
  refundId: Type.Optional(refundId),
  payments: ids('The provider’s IDs of the refunds and the dispute.'),
  amount: minorUnits('How much may be too much.'),
  namedRefunds: namedRefunds('The refunds in `payments`. An acknowledgement does not keep them.'),
});

export const MoneyActionSchema = Type.Object({
  action: word(MONEY_ACTIONS, 'What the operator did.'),
  refundId: Type.Optional(refundId),
  who: text('The name that the caller gave. Nothing verifies it.'),
  operator: Type.Optional(text('The name of the token.')),
  why: Type.String(),
  at: time('When the action was stored.'),
  amount: Type.Optional(minorUnits('Of a withdrawal: what is no longer owed.')),
  paidBy: Type.Optional(
    Type.Array(Type.Object({ id: Type.String(), amount: minorUnits('Minor units.') }), {
      description: 'Of a decision: the refunds that have paid the failed one.',
    }),
  ),
  inAdditionTo: Type.Optional(ids('Of a decision: the refunds that are other money.')),
  causes: Type.Optional(
    Type.Array(OverpaymentSchema, { description: 'Of an acknowledgement: what it has cleared.' }),
  ),
});

export const MovementSchema = Type.Object({
  at: time('When the order first knew of it. No later event changes that.'),
  kind: word(
    MOVEMENT_KINDS,
    '`refund-failed` takes back an earlier `refund`. `outside` is money that an operator pays outside the provider.',
  ),
  amount: Type.Integer({
    format: 'int64',
    description: 'Minor units. It is positive if the shop gets the money.',
  }),
  providerId: Type.Optional(
    text('The provider’s ID of the payment, refund or dispute, once the order knows it.'),
  ),
  providerAt: Type.Optional(
    time('When the provider says that the refund was made, or that a new dispute took its money.'),
  ),
  origin: Type.Optional(
    word(REFUND_ORIGINS, 'Of a refund: `provider` means that it was made there.'),
  ),
  refundId: Type.Optional(refundId),
  callKey: Type.Optional(text('The key of the step or compensation that has made it.')),
});
