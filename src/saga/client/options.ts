/** The options with which a saga or a plain workflow is bound. */
import type { Client } from '@temporalio/client';
import type pg from 'pg';
import type {
  Limits,
  RecordRef,
  SagaInstance,
  SagaOutcome,
  SagaRef,
  StepExecution,
  StepRecord,
} from '../common/index.ts';
import type { StoredResponse } from '../postgres/records.ts';
import type { SagaStore } from '../postgres/saga-store.ts';
import type { HttpResponse } from './http-response.ts';
import type { StartHooks } from './start/start-hooks.ts';

export type Ids = Omit<SagaRef, 'tenant'>;

type WithInput<Input> = Ids & { readonly input: Input };

/** What sagas and plain workflows have in common. */
export interface StartOptions<Input> extends Omit<StartHooks, 'isForeign'> {
  readonly client: Client;
  readonly store: SagaStore<Input>;
  readonly taskQueue: string;
  readonly limits: Limits;
  /** The workflow ID is this prefix and a digest of tenant, route and key. Default: the workflow type and a dash. */
  readonly workflowIdPrefix: string;
  /**
   * Whether a row keeps its key from starting anything after the key's record is purged. Default: true for a saga.
   * @internal
   */
  readonly keepsKeys?: boolean;
  /** Default: a random UUID. */
  mintId(): string;
  /** The body of a 202, and the headers that tell the client where and when to look again. */
  pending(saga: WithInput<Input>): Pick<StoredResponse, 'headers'> & { readonly body: object };
}

/** A saga whose step has returned `pending()`. */
export interface WaitingSaga<Input> extends Pick<SagaRef, 'tenant' | 'id'> {
  readonly input: Input;
  readonly step: string;
}

/**
 * Replaces a waiting workflow's polls with a check that runs outside Temporal. The workflow itself then polls only twice:
 * after 5 seconds, and at its deadline.
 */
export interface WaitSweep<Input> {
  /** Whether the step's activity would still return `pending()`. If not, or if this throws, the saga is woken. */
  isPending(saga: WaitingSaga<Input>): Promise<boolean>;
  /** The time between two checks of one saga. Default 45. The first checks come sooner. */
  readonly everySeconds?: number;
  /** Checks per second, for all workers together. Default 50. */
  readonly maxPerSecond?: number;
}

export interface SagaOptions<Input, Result = unknown> extends StartOptions<Input> {
  /**
   * The final response. It must be pure: whoever ends the saga, also a repair, stores the same bytes.
   * Default: 201 `{id, status, result}`, or 422 `{id, status, reason}`.
   *
   * @param steps the steps as they are stored with the outcome. Use only their `details`: times and attempts differ in
   * a repair.
   */
  response(
    outcome: SagaOutcome<Result>,
    saga: WithInput<Input>,
    steps: readonly StepRecord[],
  ): HttpResponse;
  /** Derives the id from the key, so that it outlives the key's record and its workflow. It replaces `mintId`. */
  deriveId?(record: RecordRef): string;
  /** `local` tries each forward step as a local activity first. Default `regular`. It applies to new workflows. */
  readonly stepExecution?: StepExecution;
  /** One line and some Markdown for the Web UI. */
  describe?(input: Input): { readonly staticSummary: string; readonly staticDetails: string };
  /** Keyword search attributes besides the definition's, such as the ID of what the saga belongs to. */
  searchAttributes?(input: Input): Readonly<Record<string, string>>;
  /**
   * Lets the purge delete a saga's row, with its input, this long after its end. The row stays for as long as its key
   * replays the response or Temporal has its workflow. Without the row, its key starts a new saga. Default: rows are kept.
   */
  readonly retentionSeconds?: number;
  /** Makes waiting cheap. Give it to the API and to the workers. It applies to new workflows. */
  readonly sweep?: WaitSweep<Input> | undefined;
  /**
   * Uses Temporal's priorities: in a backlog, the sagas that have begun go first, and tenants take turns. Set it to
   * false if other work shares the task queue, and must not wait behind them. It applies to new workflows. Default: true.
   */
  readonly prioritize?: boolean | (() => Promise<boolean>) | undefined;
  /**
   * Whether new workflows get the flag `isLevel5` of `SagaStart`.
   * @internal
   */
  readonly isLevel5?: boolean;
  /**
   * Replaces `wait.deadlineSeconds`, by declared step. Only workflows with that flag get it.
   * @internal
   */
  readonly waitSecondsByStep?: Readonly<Record<string, number>>;
  /**
   * Reads a workflow input of an earlier version. With it, recovery replaces the open runs that have such an input.
   * @internal
   */
  readonly sagaOfOutdatedInput?: (input: unknown, workflowId: string) => SagaInstance<Input>;
}

/** Options as a caller gives them: a client, a task queue, a pool or a store, and any of the others. */
export type WithDefaults<Options extends Record<'client' | 'taskQueue' | 'store', unknown>> = Pick<
  Options,
  'client' | 'taskQueue'
> &
  Partial<Omit<Options, 'limits' | 'store'>> & { readonly limits?: Partial<Limits> } & (
    { readonly pool: pg.Pool } | Pick<Options, 'store'>
  );
