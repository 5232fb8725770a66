import { requireComplete } from './definition-checks.js';
import type { StepRecord } from './state.js';

export interface StepWait {
  /** Default: the saga's `limits.waitDeadlineSeconds`. */
  readonly deadlineSeconds?: number;
  /** The time between two calls if no wake signal comes. Default 60. The first calls come sooner. */
  readonly pollSeconds?: number;
}

/** The verbs that the Web UI shows for a step's two activities. */
export interface StepLabels {
  readonly run: string;
  readonly compensate?: string;
}

export interface StepDefinition<Input> {
  /** Part of both idempotency keys, `{id}:{key}` and `{id}:comp:{key}`. Never change it. Default: the step's name. */
  readonly key: string;
  /** The activity that runs the step. */
  readonly run: string;
  /** The activity that compensates it. It must also block a forward call that arrives later. */
  readonly compensate?: string;
  /** Depends only on the saga's input and the key, because a step that timed out has no result. */
  compensationInput?(input: Input, stepKey: string): object;
  /** In place of `compensate`: an earlier step whose compensation also reverses and blocks this one. */
  readonly compensatedBy?: string;
  /** The activity's input, in a forward-only saga. */
  input?(input: Input): object;
  /** Leaves the step out of the plan of a saga for which it returns false. */
  when?(input: Input): boolean;
  /** Lets the activity return `pending()`. At the deadline the saga is cancelled with the reason `{step}-expired`. */
  readonly wait?: StepWait;
  /** Fields to copy into the step's record: from either activity's result, or from a rejection's first detail. */
  readonly details?: readonly string[];
  /** Maps each `ApplicationFailure` type that is a definite rejection to the saga's cancel reason. */
  readonly rejections?: Readonly<Record<string, string>>;
  /** Verbs for the two activities, such as "Charge" and "Refund". */
  readonly labels: StepLabels;
  /** Verbs for one saga in place of `labels`, such as "Authorize" for a payment that is captured later. */
  labelsFor?(input: Input, steps: readonly StepRecord[]): StepLabels | undefined;
  /** Follows either verb in the Web UI, such as "$45.00". */
  subject?(input: Input): string;
}

/** What `defineSaga` and `defineForwardSaga` return. */
export interface SagaDefinition<Input = unknown> {
  /** The types of the saga's workflow and of its repair workflow. */
  readonly workflow: string;
  readonly repair: string;
  /** In the order in which the workflow runs them. */
  readonly steps: Readonly<Record<string, StepDefinition<Input>>>;
  /** Set by `defineForwardSaga`. */
  readonly isForwardOnly?: boolean;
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

/** What any step may declare. `key` defaults to the step's name, and `labels` to the activities' names. */
export type StepOptions<Input> = Partial<
  Omit<StepDefinition<Input>, 'run' | 'input' | `compensat${string}`>
>;

type Compensation<Input, Activities> =
  | { readonly compensatedBy: string; readonly compensate?: never }
  | {
      [Name in keyof Activities & string]: {
        readonly compensate: Name;
        compensationInput(input: Input, stepKey: string): ActivityInput<Activities[Name]>;
      };
    }[keyof Activities & string];

/** Steps as `defineSaga` takes them. */
export type TypedSteps<Input, Activities> = Readonly<
  Record<
    string,
    StepOptions<Input> & { readonly run: keyof Activities & string } & Compensation<
        Input,
        Activities
      >
  >
>;

export type TypedSaga<Input, Activities, Steps> = SagaDefinition<Input> & {
  readonly steps: Steps;
  /** Never set. It carries the activities' types to `openSaga`. */
  readonly activities?: Activities;
};

type Defaults = 'cancelReason' | 'progressQuery' | 'idField';

/** What any saga declares besides its steps. */
export type SagaFields<Input> = Omit<SagaDefinition<Input>, Defaults | 'steps' | 'isForwardOnly'> &
  Partial<Pick<SagaDefinition, Defaults>>;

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
    options: SagaFields<Input> & { readonly steps: Steps },
  ): TypedSaga<Input, Activities, Steps> =>
    completeDefinition(options) as TypedSaga<Input, Activities, Steps>;
}

/** Fills in the defaults. @throws TypeError for a mistake in the declaration. */
export function completeDefinition<Input>(
  options: SagaFields<Input> &
    Pick<SagaDefinition, 'isForwardOnly'> & {
      readonly steps: Readonly<Record<string, Partial<StepDefinition<Input>> & { run: string }>>;
    },
): SagaDefinition<Input> {
  const steps = Object.entries(options.steps).map(
    ([name, step]): [string, StepDefinition<Input>] => {
      const {
        key = name,
        run,
        compensate,
        labels = { run, ...(compensate && { compensate }) },
      } = step;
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
  return saga;
}

/**
 * Returns a step's definition, with its defaults filled in.
 *
 * @throws TypeError if this build does not declare the step. In a workflow, that fails only the task.
 */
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
 *
 * @throws TypeError if the saga has no such step.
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

/** The cancel reason of a saga whose step was still pending at its deadline. */
export const expiredReason = (step: string): string => `${step}-expired`;

/** The names of the steps that a new saga with this input runs. */
export const planFor = <Input>(
  { steps }: Pick<SagaDefinition<Input>, 'steps'>,
  input: Input,
): string[] => Object.keys(steps).filter((name) => steps[name]?.when?.(input) ?? true);

/** The ID of the workflow that repairs the saga with this id. That workflow exists only if a repair was needed. */
export const repairWorkflowId = (id: string): string => `repair-${id}`;
