/** The SQL on sagas that wait for an outside event. A row's `updated_at` is when its wait began. */
import { ITEM_SEPARATOR, WORKFLOW_NOTE } from '../common/index.ts';
import type { SagaTable } from './table.ts';

const WAITING_STEP =
  '$[*] ? (@.state == "running" && exists(@.waitingSince) && !exists(@.endedAt))';

/** A stuck step may wait too, but without a deadline. Its workflow keeps polling. */
export const IS_WAITING = `(status = 'processing' and decision is null
  and coalesce(steps @? '${WAITING_STEP}', false))`;

export const IS_FAILING = `coalesce(step_notes -> '${WORKFLOW_NOTE}' ->> 'lastError' <> '', false)`;

/** A workflow that Temporal has lost is on no list. This many per round find it early if few sagas wait. */
const SAMPLE = 5;

/** @param selectFrom reads whole sagas from a table or a CTE. */
export function waitStatements(
  { name, id, only = 'true' }: SagaTable<unknown>,
  selectFrom: (source: string) => string,
) {
  // This condition is spelled like the index of open sagas.
  const waiting = `${only} and status not in ('confirmed', 'cancelled') and (status = 'needs_attention') is false
    and ${IS_WAITING}`;
  const lastCheck = 'greatest(checked_at, updated_at)';
  const waited = `(${lastCheck} - updated_at)`;
  const step = `split_part(jsonb_path_query_first(steps, '${WAITING_STEP}') ->> 'name', '${ITEM_SEPARATOR}', 1)`;
  const deadline = `make_interval(secs => coalesce(($2::jsonb ->> ${step})::float8, 0))`;
  return {
    /**
     * The pause doubles up to the interval. It is at least a sixtieth of the wait so far, so that a check that always
     * wakes cannot fill a history. A timestamp in the future counts as old.
     */
    takeDue: `
      with due as (
        select ${id} from ${name} where ${waiting} and now() not between ${lastCheck}
          and ${lastCheck} + greatest(least(make_interval(secs => $1), greatest('5 seconds', ${waited})), ${waited} / 60)
        order by coalesce(checked_at, updated_at) limit $2 for update skip locked
      ), taken as (update ${name} t set checked_at = now() from due where t.${id} = due.${id} returning t.*)
      ${selectFrom('taken')}`,

    /**
     * Selects the waiting sagas that are cancelled, overdue or failing, and a sample of the others. The sample grows while
     * one fails, because a bug seldom stops only one. It does not set `checked_at`, which times the wait checks.
     * The age also uses `created_at`, because a user's trigger may move `updated_at` at each check.
     */
    suspect: `
      with idle as (
        select ${id} as id, ${IS_FAILING} as is_failing,
          ${IS_FAILING} or cancel_requested_at is not null or updated_at < now() - ${deadline} as is_late
        from ${name} where ${waiting} and least(created_at, updated_at) not between now() - make_interval(secs => $1) and now()
      )
      ${selectFrom(name)} where o.${id} = any(array(
        (select id from idle where is_late order by random() limit $3)
        union all (select id from idle where not is_late order by random()
          limit case when exists (select from idle where is_failing) then $3 else ${SAMPLE} end)))`,

    among: selectFrom(
      `(select * from ${name} where ${id} = any($1) and ${only} and ${IS_WAITING})`,
    ),
  };
}
