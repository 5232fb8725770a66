/** What the routes of operators' actions have in common. */
import type { FastifyRequest } from 'fastify';
import { Type } from 'typebox';
import type { Static } from 'typebox';
import { LARGEST_AMOUNT, ORDER_LIMITS } from '../../domain/limits.ts';
import { wasNull } from '../hooks/clean-requests.ts';
import { rejectCardData } from '../hooks/reject-card-data.ts';
import { invalid } from '../problems.ts';
import { closed, NoQuery, optional, text, Who } from './common.ts';

export const OperatorBody = Type.Object(
  {
    who: Who,
    why: text(ORDER_LIMITS.whyLength, 'The reason for the action. It is stored for audits.', {
      examples: ['the payment service is fixed'],
    }),
  },
  closed,
);

/** Who acts, and why. `who` defaults to the name of the token. */
export const resolverOf = (
  operator = '',
  { who = operator, why }: Static<typeof OperatorBody>,
): Readonly<Record<'who' | 'operator' | 'why', string>> => ({ who, operator, why });

export const refundIds = (description: string) =>
  optional(
    Type.Array(text(255, 'The id of a refund.', { examples: ['re_3Nx'] }), {
      maxItems: 1_000,
      description,
    }),
  );

export const RETRY_EXAMPLE = { who: 'grace', why: 'the payment service is fixed' };
export const RESOLVE_EXAMPLE = { who: 'grace', why: 'I will refund it at the provider' };

/** What a retry's body has besides an operator's. */
export const RETRY_FIELDS = {
  liftHold: optional(
    Type.Boolean({
      description:
        'True to retry a call that a resolve holds, or to take over a colleague’s hold with `paidOutside` or a withdrawal. First make sure that nobody is refunding it at the provider.',
    }),
  ),
};

/** What a resolve's body has besides an operator's. */
export const RESOLVE_FIELDS = {
  ...RETRY_FIELDS,
  paidOutside: optional(
    Type.Boolean({
      description:
        'True if you return this money outside the provider, such as by bank transfer. It then counts as returned, whatever happens at the provider. You pay only the debt’s `amountDue`.',
    }),
  ),
  amount: optional(
    Type.Integer({
      minimum: 1,
      maximum: LARGEST_AMOUNT,
      format: 'int64',
      description:
        'With `paidOutside`: the debt’s `amountDue`, as you have seen it. Any other amount gets 409, and null gets 400. It is required if less than a refund’s whole amount is due, unless you hold its call.',
    }),
  ),
};

export const ACTION_STORED =
  'The action is stored, also while Temporal is down, and takes effect when a worker runs it.';
export const AFTER_RESOLVE =
  'No new call is made. A resolve of money without `paidOutside` takes effect once the provider has paid that money. Until then the step stays `stuck`, and has a `hold`. Any other resolve takes effect at once, as does one whose payment can never be read. Then do what the debt’s `next` says, and pay no sooner. Any further retry or resolve of the step returns 409.';

/** The options of a route with which an operator acts. Its `why` is free text, and so must have no card data. */
export const operatorAction = <Schema extends { readonly problems: readonly string[] }>(
  schema: Schema,
) => ({
  config: { access: 'operator' as const },
  schema: {
    ...schema,
    tags: ['operators'],
    querystring: NoQuery,
    problems: ['card-data-refused', 'not-found', ...schema.problems],
  },
  preValidation: rejectCardData(),
});

/** @throws Problem if the resolve has an amount that it would not check, or a null that would settle all that is due. */
export function requireCheckedAmount(
  request: FastifyRequest<{ Body: { readonly paidOutside?: boolean; readonly amount?: number } }>,
): void {
  const { paidOutside, amount } = request.body;
  if (amount !== undefined && !paidOutside)
    throw invalid('body/amount is valid only with "paidOutside": true.');
  if (paidOutside && wasNull(request, 'amount'))
    throw invalid('body/amount must not be null with "paidOutside". Send the debt’s amountDue.');
}
