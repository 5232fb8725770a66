/** What an order's steps say about its payment. */
import type { Intervention, StepRecord } from '../saga/model/index.ts';

export type StepCall = Pick<StepRecord, 'name' | 'state' | 'outcomeUnknown' | 'waitingSince'>;

export interface PaymentStep extends StepCall, Pick<StepRecord, 'compensationState'> {
  /** `refunded` or `voided`. Some stored orders do not have it. */
  readonly compensationOutcome?: string | undefined;
}

/** What the forward steps did, before any compensation. */
type Payment = 'charged' | 'authorized' | 'declined' | 'not started' | 'open';

export const paymentStepOf = (order: {
  readonly steps: readonly StepRecord[] | null;
}): StepRecord | undefined => order.steps?.find(({ name }) => name === 'payment');

export const resolveOf = (
  step: Pick<StepRecord, 'interventions'> | undefined,
): Intervention | undefined => step?.interventions?.find(({ action }) => action === 'resolve');

/** With manual capture, the step `payment` only authorizes, and the step `capture` charges. */
export function paymentOf(steps: readonly PaymentStep[]): Payment {
  const stateOf = (step: string) => steps.find(({ name }) => name === step)?.state;
  const [payment, capture] = [stateOf('payment'), stateOf('capture')];
  if (payment === 'refused') return 'declined';
  if (payment === 'pending') return 'not started';
  if (payment !== 'done') return 'open';
  if (capture === undefined || capture === 'done') return 'charged';
  return capture === 'pending' || capture === 'refused' ? 'authorized' : 'open';
}

export const isKnownCharged = (steps: readonly PaymentStep[]): boolean =>
  paymentOf(steps) === 'charged';

/** Whether the payment is an authorization that no capture can have turned into a charge. */
export const isOnlyAuthorized = (steps: readonly StepCall[]): boolean =>
  steps.some(
    ({ name, state }) => name === 'capture' && (state === 'pending' || state === 'refused'),
  );

/** Whether the payment is only an authorization, so that its compensation releases it and refunds nothing. */
export function isAuthorization(steps: readonly PaymentStep[]): boolean {
  const capture = steps.find(({ name }) => name === 'capture');
  const outcome = steps.find(({ name }) => name === 'payment')?.compensationOutcome;
  if (capture === undefined || outcome === 'refunded') return false;
  return outcome === 'voided' || isOnlyAuthorized(steps);
}

/** `refunded`, `released` or `voided`, also if the service reported a repeated call. */
export function compensationOutcomeOf({ details }: StepRecord): string | undefined {
  const outcome = details?.['outcome'];
  return typeof outcome === 'string' ? outcome.replace(/^already-/, '') : undefined;
}
