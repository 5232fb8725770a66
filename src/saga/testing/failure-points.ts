import { planFor } from '../common/index.js';
import type { SagaDefinition } from '../common/index.js';

export type Fault =
  /** The service rejects the step. */
  | 'rejection'
  /** The first call never arrives, and is retried. */
  | 'lost request'
  /** The first call takes effect, and is retried. */
  | 'lost response'
  /** No call responds before the deadline. The first one arrives after the compensation. */
  | 'late arrival'
  /** The call takes effect but never responds. A copy of it arrives after the compensation. */
  | 'late duplicate'
  /** These two come after the call has taken effect, and before the workflow learns of it. */
  | 'cancel'
  | 'terminate';

export interface FailurePoint {
  /** A title for the test, such as "lost response at step hotel". */
  readonly name: string;
  readonly fault?: Fault;
  readonly at?: 'step' | 'compensation' | 'commit';
  readonly step?: string;
  /** The `ApplicationFailure` type of a rejection. */
  readonly rejection?: string;
  /** How the saga must end. */
  readonly ends: 'confirmed' | 'cancelled';
}

export const NO_FAILURE: FailurePoint = { name: 'no failure', ends: 'confirmed' };

const RETRIED = ['lost request', 'lost response'] as const;
const FATAL = ['late arrival', 'late duplicate', 'cancel', 'terminate'] as const;

/**
 * Lists each fault at each step, compensation and the commit. It starts nothing, so it can name your tests.
 *
 * @param input leaves out the steps whose `when` rejects it.
 * @example
 * for (const point of failurePoints(tripSaga)) test(point.name, () => kit.check(point));
 */
export function failurePoints<Input>(
  { steps }: Pick<SagaDefinition<Input>, 'steps'>,
  input?: Input,
): readonly FailurePoint[] {
  const plan = input === undefined ? Object.keys(steps) : planFor({ steps }, input);
  const planned = Object.entries(steps).filter(([step]) => plan.includes(step));
  return [
    NO_FAILURE,
    ...planned.flatMap(([step, { rejections = {}, compensate }]) => [
      ...Object.keys(rejections).map((rejection) => ({
        ...point('rejection', 'step', 'cancelled', step),
        name: `rejection ${rejection} at step ${step}`,
        rejection,
      })),
      // An undeclared rejection is an unknown result, so every step is compensated.
      point('rejection', 'step', 'cancelled', step),
      ...RETRIED.map((fault) => point(fault, 'step', 'confirmed', step)),
      ...FATAL.map((fault) => point(fault, 'step', 'cancelled', step)),
      ...(compensate === undefined ? [] : [...RETRIED, 'terminate' as const]).map((fault) =>
        point(fault, 'compensation', 'cancelled', step),
      ),
    ]),
    point('lost response', 'commit', 'confirmed'),
    point('cancel', 'commit', 'cancelled'),
    point('terminate', 'commit', 'confirmed'),
  ];
}

function point(
  fault: Fault,
  at: NonNullable<FailurePoint['at']>,
  ends: FailurePoint['ends'],
  step?: string,
): FailurePoint {
  return step === undefined
    ? { name: `${fault} at the commit`, fault, at, ends }
    : { name: `${fault} at ${at} ${step}`, fault, at, step, ends };
}
