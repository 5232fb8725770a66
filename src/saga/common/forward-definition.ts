import { completeDefinition } from './definition.js';
import type { ActivityInput, SagaDefinition, SagaFields, StepOptions } from './definition.js';

type ForwardSteps<Input, Activities> = Readonly<
  Record<
    string,
    StepOptions<Input> &
      {
        [Name in keyof Activities & string]: {
          readonly run: Name;
          input(input: Input): ActivityInput<Activities[Name]>;
        };
      }[keyof Activities & string]
  >
>;

/**
 * Declares work that cannot be taken back, such as a refund. Each step is repeated under its key until it succeeds
 * or an operator resolves it, also by a repair. Only the first step may be rejected, which cancels the saga.
 *
 * @example
 * const payoutSaga = defineForwardSaga<Payout, Activities>()({
 *   workflow: 'payOut',
 *   repair: 'repairPayout',
 *   steps: {
 *     transfer: { run: 'sendTransfer', input: (payout) => payout, rejections: { NoAccount: 'no-account' } },
 *   },
 * });
 */
export function defineForwardSaga<Input, Activities>() {
  return (
    options: SagaFields<Input> & { readonly steps: ForwardSteps<Input, Activities> },
  ): SagaDefinition<Input> => completeDefinition({ ...options, isForwardOnly: true });
}
