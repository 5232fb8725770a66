import { randomUUID } from 'node:crypto';
import type { Client } from '@temporalio/client';
import type pg from 'pg';
import { fieldsOf, limitsWith, STEP_EXECUTIONS, warnOfUnknown } from '../common/index.ts';
import type {
  Limits,
  RecordRef,
  SagaDefinition,
  SagaInstance,
  SagaOutcome,
  SagaRef,
  StepExecution,
  StepRecord,
} from '../common/index.ts';
import type { StoredResponse } from '../postgres/records.ts';
import { sagaStore } from '../postgres/saga-store.ts';
import type { SagaStore } from '../postgres/saga-store.ts';
import type { Found } from './temporal/runs.ts';

export type Ids = Omit<SagaRef, 'tenant'>;

type WithInput<Input> = Ids & { readonly input: Input };

/** A body that is not a string is sent as JSON. */
export interface HttpResponse {
  readonly status: number;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body: unknown;
}

export const REQUEST_KINDS = [
  'new',
  'replayed',
  'in-progress',
  'resumed',
  'conflict',
  'engine-unavailable',
] as const;
export type RequestKind = (typeof REQUEST_KINDS)[number];

export interface StartHooks {
  /** A client on the connection of a worker in this process, which then gets the first task with the start. */
  readonly eagerClient?: (() => Client | undefined) | undefined;
  /** Whether a workflow belongs to another deployment. */
  isForeign?(found: Found): Promise<boolean>;
  /** Reports what each request found. */
  onRequest?(kind: RequestKind, resourceId: string | undefined): void;
  /** Wraps the write of the idempotency record, for example in a span. */
  aroundRecord?<T>(write: () => Promise<T>): Promise<T>;
}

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

const SAGA_OPTIONS = fieldsOf<SagaOptions<never> & { pool: never }>({
  client: 1,
  pool: 1,
  store: 1,
  taskQueue: 1,
  limits: 1,
  workflowIdPrefix: 1,
  keepsKeys: 1,
  mintId: 1,
  deriveId: 1,
  response: 1,
  pending: 1,
  stepExecution: 1,
  describe: 1,
  searchAttributes: 1,
  retentionSeconds: 1,
  sweep: 1,
  prioritize: 1,
  isLevel5: 1,
  waitSecondsByStep: 1,
  sagaOfOutdatedInput: 1,
  eagerClient: 1,
  onRequest: 1,
  aroundRecord: 1,
});

const LIMITS = fieldsOf<Limits>({
  stepTimeoutMs: 1,
  stepDeadlineMs: 1,
  attentionAfterSeconds: 1,
  waitDeadlineSeconds: 1,
  recordTtlSeconds: 1,
});

/** Fills in the defaults. @throws TypeError for an option that is missing or invalid. */
export function sagaOptionsOf<Input>(
  definition: SagaDefinition<Input>,
  given: WithDefaults<SagaOptions<Input>>,
): SagaOptions<Input> {
  warnOfUnknown(`Binding ${definition.workflow}`, given, SAGA_OPTIONS);
  warnOfUnknown(`\`limits\` of ${definition.workflow}`, given.limits, LIMITS);
  const { stepExecution = 'regular', retentionSeconds = 1, prioritize = true } = given;
  if (!['boolean', 'function'].includes(typeof prioritize)) {
    throw new TypeError(
      `prioritize must be a boolean or a function, not ${JSON.stringify(prioritize)}.`,
    );
  }
  if (!STEP_EXECUTIONS.includes(stepExecution)) {
    throw new TypeError(`stepExecution must be "regular" or "local", not "${stepExecution}".`);
  }
  if (!Number.isFinite(retentionSeconds) || retentionSeconds <= 0) {
    throw new TypeError(`retentionSeconds must be a positive number, not ${retentionSeconds}.`);
  }
  if (given.deriveId !== undefined && given.retentionSeconds !== undefined) {
    throw new TypeError(
      'retentionSeconds cannot be used with deriveId: a reused key would take over the steps of a deleted saga.',
    );
  }
  if (given.sweep !== undefined) requireWaitChecks(definition.workflow, given.sweep);
  return {
    response: defaultResponse,
    keepsKeys: true,
    ...startOptionsOf<Input>(definition, given),
    prioritize,
  };
}

function requireWaitChecks(workflow: string, sweep: WaitSweep<never>): void {
  const numbers = ['everySeconds', 'maxPerSecond'] as const;
  warnOfUnknown(`\`sweep\` of ${workflow}`, sweep, ['isPending', ...numbers]);
  if (typeof sweep.isPending !== 'function') {
    throw new TypeError('sweep.isPending must be a function.');
  }
  for (const name of numbers) {
    const value = sweep[name] ?? 1;
    if (Number.isFinite(value) && value > 0) continue;
    throw new TypeError(`sweep.${name} must be a positive number, not ${value}.`);
  }
}

/** Options as a caller gives them: a client, a task queue, a pool or a store, and any of the others. */
export type WithDefaults<Options extends Record<'client' | 'taskQueue' | 'store', unknown>> = Pick<
  Options,
  'client' | 'taskQueue'
> &
  Partial<Omit<Options, 'limits' | 'store'>> & { readonly limits?: Partial<Limits> } & (
    { readonly pool: pg.Pool } | Pick<Options, 'store'>
  );

export function startOptionsOf<Input>(
  definition: Pick<SagaDefinition, 'workflow' | 'cancelReason' | 'isForwardOnly'>,
  given: WithDefaults<StartOptions<Input>>,
): StartOptions<Input> {
  const limits = limitsWith(given.limits);
  const { client, taskQueue, pool, store } = given as Partial<
    StartOptions<Input> & { pool: pg.Pool }
  >;
  for (const [name, value] of Object.entries({ client, taskQueue, pool: pool ?? store })) {
    if (!value) throw new TypeError(`Binding ${definition.workflow} needs the option \`${name}\`.`);
  }
  return {
    workflowIdPrefix: `${definition.workflow}-`,
    mintId: () => randomUUID(),
    pending: ({ id }) => ({ headers: { 'retry-after': '1' }, body: { id, status: 'processing' } }),
    ...given,
    limits,
    store: 'store' in given ? given.store : sagaStore<Input>(given.pool, definition),
  };
}

const defaultResponse = (outcome: SagaOutcome, { id }: Ids): HttpResponse =>
  outcome.status === 'confirmed'
    ? { status: 201, body: { id, status: outcome.status, result: outcome.result } }
    : { status: 422, body: { id, status: outcome.status, reason: outcome.reason } };

export function toStored({ status, headers = {}, body }: HttpResponse): StoredResponse {
  const named = Object.entries(headers).map(
    ([name, value]) => [name.toLowerCase(), value] as const,
  );
  const isText = typeof body === 'string';
  return {
    status,
    headers: {
      ...(!isText && { 'content-type': 'application/json' }),
      ...Object.fromEntries(named),
    },
    body: isText ? body : JSON.stringify(body ?? null),
  };
}
