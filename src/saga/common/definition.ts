import type { StepRecord } from './state.js';

export interface StepDefinition<Input> {
  /** Part of both idempotency keys, `{id}:{key}` and `{id}:comp:{key}`. Never change it. Default: the step's name. */
  readonly key: string;
  /** The activity that runs the step. */
  readonly run: string;
  /** The activity that compensates it. It must also block a forward call that arrives later. */
  readonly compensate: string;
  /** Depends only on the saga's input and the key, because a step that timed out has no result. */
  compensationInput(input: Input, stepKey: string): object;
  /** Maps each `ApplicationFailure` type that is a definite rejection to the saga's cancel reason. */
  readonly rejections?: Readonly<Record<string, string>>;
  /** Verbs for the two activities, such as "Charge" and "Refund". */
  readonly labels: { readonly run: string; readonly compensate: string };
  /** Follows either verb in the Web UI, such as "$45.00". */
  subject?(input: Input): string;
}

export interface SagaDefinition<Input = unknown> {
  /** The types of the saga's workflow and of its repair workflow. */
  readonly workflow: string;
  readonly repair: string;
  /** In the order in which the workflow runs them. */
  readonly steps: Readonly<Record<string, StepDefinition<Input>>>;
  /** The reason of a saga that was cancelled or terminated. */
  readonly cancelReason: string;
  /** The name of the query that returns a `SagaProgress`. */
  readonly progressQuery: string;
  /** The field that has the saga's id in log entries. */
  readonly idField: string;
  /** Keyword search attributes, which must be registered in the namespace. */
  readonly searchAttributes?: { readonly id: string; readonly status: string };
  /** Further fields for the log entry of a stuck compensation. */
  atStake?(input: Input): object;
  /** A line of Markdown for the workflow's current details in the Web UI. */
  describe?(input: Input, steps: readonly StepRecord[]): string;
}

/** An activity's input without the `key` that the saga adds. */
export type ActivityInput<F> = F extends (input: infer I, ...rest: never[]) => unknown
  ? Omit<I, 'key'>
  : never;

type StepDefaults = 'key' | 'labels';

/** Steps as `defineSaga` takes them. `key` defaults to the step's name, and `labels` to the activities' names. */
export type TypedSteps<Input, Activities> = Readonly<
  Record<
    string,
    Omit<StepDefinition<Input>, 'compensationInput' | StepDefaults> &
      Partial<Pick<StepDefinition<Input>, StepDefaults>> &
      {
        [Name in keyof Activities & string]: {
          readonly run: keyof Activities & string;
          readonly compensate: Name;
          compensationInput(input: Input, stepKey: string): ActivityInput<Activities[Name]>;
        };
      }[keyof Activities & string]
  >
>;

export type TypedSaga<Input, Activities, Steps> = SagaDefinition<Input> & {
  readonly steps: Steps;
  /** Never set. It carries the activities' types to `openSaga`. */
  readonly activities?: Activities;
};

type Defaults = 'cancelReason' | 'progressQuery' | 'idField';

/**
 * Declares a saga's steps and their compensations, and checks them against the activities' types.
 *
 * @example
 * const trip = defineSaga<Trip, Activities>()({
 *   workflow: 'bookTrip',
 *   repair: 'repairTrip',
 *   steps: {
 *     hotel: {
 *       run: 'bookHotel',
 *       compensate: 'cancelHotel',
 *       compensationInput: (_trip, bookingKey) => ({ bookingKey }),
 *       rejections: { NoRoom: 'hotel-full' },
 *     },
 *   },
 * });
 */
export function defineSaga<Input, Activities>() {
  return <const Steps extends TypedSteps<Input, Activities>>(
    options: Omit<SagaDefinition<Input>, Defaults | 'steps'> &
      Partial<Pick<SagaDefinition, Defaults>> & { readonly steps: Steps },
  ): TypedSaga<Input, Activities, Steps> => {
    const steps = Object.entries(options.steps).map(
      ([name, step]): [string, StepDefinition<Input>] => {
        const { key = name, run, compensate, labels = { run, compensate } } = step;
        return [name, { ...step, key, labels }];
      },
    );
    const saga = {
      cancelReason: 'cancelled',
      progressQuery: 'sagaProgress',
      idField: 'id',
      ...options,
      steps: Object.fromEntries(steps),
    };
    requireComplete(saga);
    return saga as TypedSaga<Input, Activities, Steps>;
  };
}

/** Repeats what the types say, for callers without types. */
function requireComplete({ workflow, repair, steps }: SagaDefinition): void {
  if (!workflow || !repair || workflow === repair) {
    throw new TypeError('A saga needs two different workflow types, `workflow` and `repair`.');
  }
  const keys = new Set<string>();
  for (const [name, step] of Object.entries(steps)) {
    const fail = (why: string): never => {
      throw new TypeError(`The step "${name}" of ${workflow} ${why}.`);
    };
    if (!step.run) fail('needs `run`, the name of its activity');
    if (!step.compensate) fail('needs `compensate`, the name of the activity that compensates it');
    if (typeof step.compensationInput !== 'function')
      fail('needs the function `compensationInput`');
    if (/^\d+$/.test(name)) fail('needs a name that is not a number, as JavaScript reorders those');
    for (const key of [step.key, `comp:${step.key}`]) {
      if (keys.has(key)) fail(`has the key "${key}", like an earlier step`);
      keys.add(key);
    }
  }
}

/** @throws TypeError if this build does not declare the step. In a workflow, that fails only the task. */
export function stepOf<Input>(saga: SagaDefinition<Input>, name: string): StepDefinition<Input> {
  const step = Object.hasOwn(saga.steps, name) ? saga.steps[name] : undefined;
  if (step !== undefined) return step;
  throw new TypeError(
    `This build of ${saga.workflow} has no step "${name}". It has: ${Object.keys(saga.steps).join(', ')}.`,
  );
}

/**
 * A step's idempotency keys. They depend on the saga's id alone, never on the run, the attempt or the clock:
 * a retry, a reset and a repair must all reach the service with the key of the first call.
 */
export function stepKeys(
  saga: SagaDefinition,
  id: string,
  name: string,
): Pick<StepRecord, 'key' | 'compensationKey'> {
  const { key } = stepOf(saga, name);
  return { key: `${id}:${key}`, compensationKey: `${id}:comp:${key}` };
}

/** The cancel reason of a saga whose step had no definite result before its deadline. */
export const unavailableReason = (step: string): string => `${step}-unavailable`;

export const repairWorkflowId = (id: string): string => `repair-${id}`;
