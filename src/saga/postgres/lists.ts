/** The SQL that lists a table's sagas, and that deletes finished ones. */
import pg from 'pg';
import { afterCommitId } from '../common/index.ts';
import type { SagaStatus } from '../common/index.ts';
import { supportOf } from './table.ts';
import type { SagaTable } from './table.ts';
import { IS_FAILING } from './waits.ts';

export interface ListFilter {
  /** Default: all tenants. */
  readonly tenant?: string | undefined;
  readonly status?: SagaStatus | undefined;
  /**
   * Lists only sagas that need an operator: a call is stuck, also one after the commit, or the workflow task keeps
   * failing.
   */
  readonly attention?: boolean | undefined;
  /** Lists only sagas that were created longer ago. */
  readonly olderThanSeconds?: number | undefined;
  /** The id of the previous page's last saga. */
  readonly startingAfter?: string | undefined;
  /** Default 100, at most 1,000. */
  readonly limit?: number | undefined;
}

export interface ListOptions extends ListFilter {
  readonly isOldestFirst?: boolean;
  /** The workflow type of the saga that follows a commit. */
  readonly afterCommit?: string | undefined;
}

const NEEDS_ATTENTION = `status not in ('confirmed', 'cancelled')
  and (status = 'needs_attention' or ${IS_FAILING})`;

/** @param select reads the table under the alias `o`. */
export function listQuery(
  { name, id, only = 'true' }: SagaTable<unknown>,
  select: string,
  options: ListOptions,
): pg.QueryConfig {
  const { tenant, status, olderThanSeconds, startingAfter, afterCommit, limit = 100 } = options;
  const values: unknown[] = [];
  const param = (value: unknown): string => `$${values.push(value)}`;
  const [order, beyond] = options.isOldestFirst ? ['asc', '>'] : ['desc', '<'];
  const afterCommits =
    afterCommit === undefined
      ? ''
      : `union all select substr(id, ${afterCommitId('').length + 1}) from saga_instances
         where workflow = ${pg.escapeLiteral(afterCommit)} and ${NEEDS_ATTENTION}`;
  const conditions = [
    only,
    tenant !== undefined && `o.tenant = ${param(tenant)}`,
    status !== undefined && `o.status = ${param(status)}`,
    // The subquery is an array, so that Postgres starts from the few open sagas.
    options.attention === true &&
      `o.${id} = any(array(select ${id} from ${name} where ${only} and ${NEEDS_ATTENTION} ${afterCommits}))`,
    olderThanSeconds !== undefined &&
      `o.created_at < now() - make_interval(secs => ${param(olderThanSeconds)})`,
    startingAfter !== undefined &&
      `(o.created_at, o.${id}) ${beyond} (select created_at, ${id} from ${name} where ${id} = ${param(startingAfter)})`,
  ];
  const text = `${select} where ${conditions.filter(Boolean).join(' and ')}
    order by o.created_at ${order}, o.${id} ${order} limit ${param(limit)}`;
  return { text, values };
}

export function retentionStatements(table: SagaTable<unknown>) {
  const { name, id, only = 'true' } = table;
  const { records, actions, calls } = supportOf(table);
  /** A saga whose key still replays its response stays. */
  const isUnused = `${only} and o.status in ('confirmed', 'cancelled')
    and not exists (select from ${records} c where c.tenant = o.tenant and c.resource_id = o.${id})`;
  const deleteFrom = (support: string): string =>
    `delete from ${support} s using gone where s.saga = $2 and s.tenant = gone.tenant and s.saga_id = gone.id`;
  return {
    finished: `
      select o.tenant, o.${id} as id, o.workflow_id as "workflowId" from ${name} o
      where ${isUnused} and o.created_at < now() - make_interval(secs => $1)
        and o.updated_at < now() - make_interval(secs => $1)
      order by o.created_at, o.${id} limit $2 offset $3`,
    deleteFinished: (hasResults: boolean): string => `
      with gone as (delete from ${name} o where o.${id} = any($1) and ${isUnused} returning o.tenant, o.${id} as id),
        actions as (${deleteFrom(actions)}), calls as (${deleteFrom(calls)})
        ${hasResults ? `, results as (${deleteFrom('saga_results')})` : ''}
      select from gone`,
  };
}
