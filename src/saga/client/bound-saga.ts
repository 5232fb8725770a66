/**
 * What `bindSaga` and `bindWorkflow` return.
 * These are type aliases, because an interface is not assignable to `Record<string, unknown>`.
 */
import type {
  Committed,
  Decision,
  Intervention,
  OperatorCommand,
  SagaDefinition,
  SagaInstance,
  SagaRef,
  SagaStatus,
  StepRecord,
} from '../common/index.js';
import type { ListFilter } from '../postgres/lists.js';
import type { KeyedRequest } from '../postgres/records.js';
import type { OpenSaga } from '../postgres/saga-store.js';
import type { Changed } from '../postgres/step-writer.js';
import type { SagaOptions, StartOptions } from './options.js';
import type { OutcomeToSave, OnCommit } from './outcomes.js';
import type { Recovered } from './recovery/recovery.js';
import type { HistoryFacts, HistoryOptions, Outdated } from './recovery/sync-from-history.js';
import type { RowOptions, StartResult } from './start/idempotent-start.js';
import type { Submission, Submitted } from './start/submit.js';
import type { CompletedRun } from './temporal/runs.js';
import type { SagaView } from './views.js';

// eslint-disable-next-line @typescript-eslint/no-explicit-any -- the types are invariant in Input, so a list of different sagas needs any
export type AnyInput = any;

/** Starts, reads and controls the sagas of one definition. */
export type BoundSaga<Input = AnyInput, Result = unknown> = Submitting<Input> &
  Reading<Input, Result> &
  SagaRuntime<Input> & {
    /** @internal */
    afterCommit: AfterCommit<Input> | undefined;
  };

/** Starts a plain workflow at most once per key. */
export type BoundWorkflow<Input = AnyInput> = Submitting<Input> & {
  definition: { workflow: string; cancelReason: string; idField: string };
  /** The options as they were given, with their defaults. */
  options: StartOptions<Input>;
  /** @internal */
  start(request: KeyedRequest, inputOf: (id: string) => Input): Promise<StartResult>;
  /** @internal */
  awaitResult(request: KeyedRequest, id: string, signal: AbortSignal): Promise<void>;
  /** @internal */
  recover: (row: OpenSaga<Input>) => Promise<Recovered>;
};

type Submitting<Input> = {
  /**
   * Starts the saga of a key at most once, and returns its stored response, or 202 while it runs.
   * A client's mistake is a response too. It throws only if Postgres or your own code fails.
   *
   * @param inputOf builds the saga's input for a new id.
   * @example
   * const { status, headers, body } = await trips.submit(
   *   { tenant, key: req.get('idempotency-key'), prefer: req.get('prefer'), route: '/trips', body: req.body },
   *   (id) => ({ id, city: req.body.city }),
   * );
   */
  submit(submission: Submission<Input>, inputOf: (id: string) => Input): Promise<Submitted>;

  /**
   * Whether this same submission was accepted before, or its key has expired. A rule that has tightened since should let
   * it through.
   */
  isRepeat(submission: Submission<Input>): Promise<boolean>;
};

type Reading<Input, Result> = {
  /** @returns undefined for an unknown id, and for another tenant's. */
  read(tenant: string, id: string): Promise<SagaView<Input, Result> | undefined>;

  /**
   * Lists sagas, newest first.
   *
   * @example
   * const overdue = await trips.list({ status: 'processing', olderThanSeconds: 3_600 });
   */
  list(filter?: ListFilter): Promise<readonly SagaView<Input, Result>[]>;

  /** Lists the same sagas as `list({ attention: true })`, but oldest first. */
  needingAttention(limit?: number): Promise<readonly SagaView<Input, Result>[]>;
};

/**
 * The part of a bound saga that the work after its commit has too.
 * @internal
 */
export type SagaRuntime<Input = AnyInput> = Internals<Input> & {
  definition: SagaDefinition<Input>;

  /** The options as they were given, with their defaults. */
  options: SagaOptions<Input>;

  /**
   * Cancels a saga unless it has committed. The request is stored, and the reconciler delivers it after an outage.
   *
   * @returns the status at that time, or undefined for an unknown id. `confirmed` means too late.
   */
  cancel(tenant: string, id: string): Promise<SagaStatus | undefined>;

  /**
   * Makes a waiting step repeat its call now. Call it from a webhook. It does nothing unless the saga waits.
   * Once the history is long, it drops repeats that follow each other closely.
   *
   * @throws EngineUnavailable if the signal did not arrive. The next poll or wait check makes up for it.
   */
  wake(tenant: string, id: string): Promise<void>;

  /**
   * Retries or resolves a stuck compensation, or a stuck step of a forward-only saga. The action is stored, and the
   * reconciler delivers it after an outage.
   *
   * @param command without `step`, it means the stuck one.
   * @returns false if it is not stuck, or if another operator has resolved it.
   * @example
   * await trips.signalOperator({ tenant, id }, 'resolve', { step: 'hotel', who: 'ada', why: 'cancelled by phone' });
   */
  signalOperator(
    saga: Pick<SagaRef, 'tenant' | 'id'>,
    action: Intervention['action'],
    command: Omit<OperatorCommand, 'step'> & { readonly step?: string | undefined },
  ): Promise<boolean>;
};

/** What the library's own plugins call. `runtime.ts` leads to the code and the contract of each. */
type Internals<Input> = {
  /** @internal */
  start(
    request: KeyedRequest,
    inputOf: (id: string) => Input,
    row?: RowOptions,
  ): Promise<StartResult>;
  /** @internal */
  waitingRow: (tenant: string, id: string) => Promise<OpenSaga<Input> | undefined>;
  /** @internal */
  recover: (saga: OpenSaga<Input>, isRound?: boolean) => Promise<Recovered>;

  /** @internal */
  saveOutcome: (saga: SagaInstance<Input>, toSave: OutcomeToSave) => Promise<Decision>;
  /** @internal */
  saveResult: (workflowId: string, run: CompletedRun) => Promise<Decision>;
  /** @internal */
  sagaOfRun: (workflowId: string, runId: string) => Promise<SagaInstance<Input>>;
  /** @internal */
  asStarted: (row: OpenSaga<Input>, runId: string) => Promise<OpenSaga<Input>>;
  /** @internal */
  restoreRows: (workflowId: string) => Promise<void>;
  /** @internal */
  readAfterReset: (saga: SagaRef) => Promise<OpenSaga<Input> | undefined>;

  /** @internal */
  plannedSteps: (saga: Pick<SagaInstance, 'id' | 'plan'>) => readonly StepRecord[];
  /** @internal */
  readHistories: (
    saga: Omit<SagaInstance, 'input'>,
    options?: HistoryOptions,
  ) => Promise<HistoryFacts>;
  /**
   * Stores in the saga's row what its histories say.
   * @internal
   */
  storeHistoryFacts: (
    saga: Omit<SagaInstance, 'input'>,
    options?: HistoryOptions,
  ) => Promise<(Changed & Outdated) | undefined>;

  /** @internal */
  releaseOtherRuns: (saga: SagaRef, steps: readonly string[], own: string) => Promise<void>;
  /** @internal */
  releaseIfWaiting: (
    saga: SagaRef,
    settled?: readonly string[],
    rowWaits?: boolean,
  ) => Promise<boolean>;
};

export interface AfterCommit<Input> {
  readonly runtime: SagaRuntime<Committed<Input>>;
  readonly insert: OnCommit<Input>;
  /** Starts the work of a committed saga now, instead of in the reconciler's next round. */
  readonly start: (saga: SagaRef) => Promise<void>;
}
