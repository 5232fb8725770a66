/**
 * An operator's action as it travels in signals and writes. Its identity is its content and how often that content has
 * occurred, because stored copies of an action have no ID, and may each have a time of their own.
 */
import { readOperatorCommand } from './protocol.ts';
import type { OperatorAction } from './protocol.ts';
import type { Intervention, StepRecord } from './state.ts';

/** A history carries only the latest actions of a step, so that each further one costs the same. Postgres has all. */
const MAX_CARRIED = 20;

/** Makes a stuck run read the row. Some histories list it as a retry, which is never stored. */
export const NO_ACTION = {
  action: 'retry',
  who: '',
  why: 'Another run has ended the saga',
  nth: 0,
} as const;

export const countOf = (action: Intervention, among: readonly Intervention[] = []): number =>
  among.filter(
    (one) =>
      one.action === action.action &&
      one.who === action.who &&
      one.operator === action.operator &&
      one.why === action.why,
  ).length;

/** The actions that some steps list. */
export const actionsIn = (steps: readonly StepRecord[]): OperatorAction[] =>
  steps.flatMap(({ name, interventions = [] }) =>
    interventions.map((one, index) => ({
      ...one,
      step: name,
      nth: countOf(one, interventions.slice(0, index + 1)),
    })),
  );

export const interventionOf = ({
  action,
  who,
  operator,
  why,
  outcome,
  at,
  terms,
}: Intervention): Intervention => ({
  action,
  who,
  ...(operator && { operator }),
  why,
  ...(outcome && { outcome }),
  at,
  ...(terms && { terms }),
});

/** Adds an action to those of its step, unless it is among them. */
export const withAction = (
  known: readonly Intervention[],
  action: OperatorAction,
): readonly Intervention[] =>
  countOf(action, known) < action.nth ? [...known, interventionOf(action)] : known;

/** Whether a signal is about an action that Postgres had before, and was not sent through Temporal alone. */
export const isStoredAction = (payload: unknown): boolean =>
  Number.isSafeInteger((Object(payload) as Partial<OperatorAction>).nth);

/**
 * Reads an operator's signal.
 *
 * @param knownOf the actions on a step so far, which a signal that was not stored comes after.
 */
export function actionOfSignal(
  action: Intervention['action'],
  payload: unknown,
  receivedAt: Date,
  knownOf: (step: string) => readonly Intervention[] | undefined,
): OperatorAction {
  const received = { action, ...readOperatorCommand(payload), at: receivedAt.toISOString() };
  if (!isStoredAction(payload)) {
    return { ...received, nth: countOf(received, knownOf(received.step)) + 1 };
  }
  const { nth, at, terms } = payload as OperatorAction;
  return { ...received, nth, ...(isTime(at) && { at }), ...(isStorable(terms) && { terms }) };
}

/** JSON escapes a NUL and half of a surrogate pair in this way, and Postgres rejects both. */
const isStorable = (terms: unknown): terms is object =>
  typeof terms === 'object' &&
  !/\\u(?:0000|d[89a-f])/.test(JSON.stringify(terms).replaceAll('\\\\', ''));

export const isTime = (value: unknown): boolean =>
  typeof value === 'string' && /^[1-9]\d{3}-/.test(value) && new Date(value).toJSON() === value;

/** A step as it goes into a history. */
export const withLatestActions = (step: StepRecord): StepRecord =>
  step.interventions === undefined
    ? step
    : { ...step, interventions: step.interventions.slice(-MAX_CARRIED) };
