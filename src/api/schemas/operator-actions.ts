/** What the routes that retry or resolve a stuck call have in common. */
import { Type } from 'typebox';
import { ORDER_LIMITS } from '../../domain/limits.ts';
import { closed, optional, text, Who } from './common.ts';

export const OperatorBody = Type.Object(
  {
    who: Who,
    why: text(ORDER_LIMITS.whyLength, 'The reason for the action. It is stored for audits.', {
      examples: ['the payment service is fixed'],
    }),
  },
  closed,
);

export const RETRY_EXAMPLE = { who: 'grace', why: 'the payment service is fixed' };
export const RESOLVE_EXAMPLE = { who: 'grace', why: 'I will refund it at the provider' };

/** What a retry's body has besides an operator's. */
export const RETRY_FIELDS = {
  liftHold: optional(
    Type.Boolean({
      description:
        'True to retry a call that a resolve holds, or to take over a colleague’s hold with `paidOutside`. First make sure that nobody is refunding it at the provider.',
    }),
  ),
};

/** What a resolve's body has besides an operator's. */
export const RESOLVE_FIELDS = {
  ...RETRY_FIELDS,
  paidOutside: optional(
    Type.Boolean({
      description:
        'True if you return this money outside the provider, such as by bank transfer. It then counts as returned, whatever happens at the provider. If a resolve holds the call, you pay only its `amountDue`.',
    }),
  ),
};

export const ACTION_STORED =
  'The action is stored, also while Temporal is down, and takes effect when a worker runs it.';
export const AFTER_RESOLVE =
  'No new call is made. A resolve of money without `paidOutside` takes effect once the provider shows that money. Until then the step stays `stuck`, and its `hold` says what to refund at the provider. Any other resolve takes effect at once, as does one whose payment can never be read. Then wait until the step is no longer `stuck`. If it is `done`, the service has paid. If it is `resolved`, pay what the provider still holds, but no money that is pending or disputed. Check the provider first if the step has `outcomeUnknown`. Any further retry or resolve of the step returns 409.';

export const ACTION_PROBLEMS = ['card-data-refused', 'not-found'];
