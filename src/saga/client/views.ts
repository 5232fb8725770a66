/** Sagas as their clients and operators see them. It reads only Postgres. */
import {
  afterCommitId,
  findStep,
  isFinal,
  pendingSteps,
  SAGA_STATUSES,
  withNotes,
  WORKFLOW_NOTE,
} from '../common/index.ts';
import type { SagaDefinition, SagaProgress } from '../common/index.ts';
import type { ListFilter } from '../postgres/lists.ts';
import type { SagaStore } from '../postgres/saga-store.ts';
import type { SagaRow } from '../postgres/table.ts';

const MAX_LIMIT = 1_000;

/** 100 years. Postgres rejects an interval that is much longer. */
const MAX_AGE_SECONDS = 3_155_760_000;

interface RunView extends SagaProgress {
  /** Why the workflow cannot go on, as after a bug in it or in `response`. The saga resumes when a fix is deployed. */
  readonly workflowError?: string;
}

export interface SagaView<Input, Result = unknown> extends RunView {
  readonly id: string;
  readonly tenant: string;
  readonly workflowId: string;
  readonly input: Input;
  /** Why it is compensated. Null otherwise. */
  readonly reason: string | null;
  /** What it has committed. */
  readonly result?: Result;
  /** The work after its commit. Its status is `confirmed` when all of it is done. */
  readonly afterCommit?: RunView;
  /** ISO 8601. */
  readonly createdAt?: string;
}

/** A filter of `list` has an unusable value. */
export class InvalidFilter extends TypeError {}

interface Rows<Input> {
  readonly definition: SagaDefinition<Input>;
  readonly options: { readonly store: Pick<SagaStore<Input>, 'read' | 'list' | 'resultOf'> };
}

export function createViews<Input, Result>(saga: Rows<Input>, after: Rows<unknown> | undefined) {
  type View = SagaView<Input, Result>;
  const { store } = saga.options;
  const afterCommit = after?.definition.workflow;

  return {
    async read(tenant: string, id: string): Promise<View | undefined> {
      const row = await store.read(tenant, id);
      return row && viewOf(row);
    },

    async list(filter: ListFilter = {}): Promise<readonly View[]> {
      requireValid(filter);
      return Promise.all((await store.list({ ...filter, afterCommit })).map(viewOf));
    },

    async needingAttention(limit = 100): Promise<readonly View[]> {
      const rows = await store.list({ attention: true, isOldestFirst: true, limit, afterCommit });
      return Promise.all(rows.map(viewOf));
    },
  };

  async function viewOf(row: SagaRow<Input>): Promise<View> {
    const { id, tenant, workflowId, input, reason } = row;
    const [result, afterRow] =
      row.decision === 'keep'
        ? await Promise.all([
            store.resultOf(row),
            after?.options.store.read(tenant, afterCommitId(id)),
          ])
        : [];
    return {
      id,
      tenant,
      workflowId,
      input,
      reason,
      createdAt: row.createdAt.toISOString(),
      ...runViewOf(saga.definition, row),
      ...(result !== undefined && { result: result as Result }),
      ...(after && afterRow && { afterCommit: runViewOf(after.definition, afterRow) }),
    };
  }
}

function runViewOf(definition: SagaDefinition, row: SagaRow): RunView {
  // Another build may have planned steps that this one does not know.
  const known = row.plan.filter((name) => findStep(definition, name));
  const steps = withNotes(row.steps ?? pendingSteps(definition, row.id, known), row);
  const workflowError = isFinal(row.status) ? '' : row.stepNotes?.[WORKFLOW_NOTE]?.lastError;
  return { status: row.status, steps, ...(workflowError && { workflowError }) };
}

function requireValid(filter: ListFilter): void {
  const isText = (value: unknown): boolean => typeof value === 'string' && !value.includes('\0');
  const isBetween = (value: unknown, min: number, max: number): boolean =>
    typeof value === 'number' && value >= min && value <= max;
  const rules: Record<keyof ListFilter, readonly [boolean, string]> = {
    tenant: [isText(filter.tenant), 'text'],
    startingAfter: [isText(filter.startingAfter), "a saga's id"],
    status: [
      SAGA_STATUSES.some((one) => one === filter.status),
      `one of ${SAGA_STATUSES.join(', ')}`,
    ],
    attention: [typeof filter.attention === 'boolean', 'true or false'],
    olderThanSeconds: [
      isBetween(filter.olderThanSeconds, 0, MAX_AGE_SECONDS),
      `a number from 0 to ${MAX_AGE_SECONDS}`,
    ],
    limit: [
      Number.isInteger(filter.limit) && isBetween(filter.limit, 1, MAX_LIMIT),
      `a whole number from 1 to ${MAX_LIMIT}`,
    ],
  };
  for (const [name, value] of Object.entries(filter)) {
    if (!Object.hasOwn(rules, name)) {
      throw new InvalidFilter(`\`${name}\` is no filter. Use: ${Object.keys(rules).join(', ')}.`);
    }
    const [isValid, expected] = rules[name as keyof ListFilter];
    if (value !== undefined && !isValid)
      throw new InvalidFilter(`\`${name}\` must be ${expected}.`);
  }
}
