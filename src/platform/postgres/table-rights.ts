/**
 * A table belongs to the role that ran its migration. If that was an administrator, the app's role may have no right to
 * it. The owner of a schema's first table stands for the app's role.
 */
import type pg from 'pg';
import { migratorOf } from '../../saga/internal/index.ts';
import type { Migrations } from '../../saga/internal/index.ts';
import { reasonOf } from '../../util/reason-of.ts';

export interface MissingRights {
  /** Names the role and the tables. */
  readonly problem: string;
  /** The statements that give the rights, one for each table. */
  readonly repairs: readonly string[];
}

const COMMENTS = /--.*|\/\*[^]*?\*\//g;

const CREATED_TABLE =
  /\bcreate\s+(?:unlogged\s+)?table\s+(?:if\s+not\s+exists\s+)?((?:"[^"]+"|[\w.])+)/gi;

const FIRST_FORK_VERSION = 9000;

/** All requests queue behind a change of owner that waits for its table. */
const LOCK_TIMEOUT_MS = 10_000;

/** Call it only after the last migration. Until then, a table with one of their names may be the shop's own. */
export async function missingRights(
  client: pg.ClientBase,
  migrations: Migrations,
  firstTable: string,
): Promise<MissingRights | undefined> {
  const files = await migratorOf(client, migrations).getMigrations();
  const ofFork = files.filter(({ version }) => version >= FIRST_FORK_VERSION);
  const { rows } = await client.query<{ role: string; name: string; repair: string }>(
    UNUSABLE_TABLES,
    [firstTable, [migrations.table, ...files.flatMap(tablesOf)], ofFork.flatMap(tablesOf)],
  );
  if (rows[0] === undefined) return undefined;
  return {
    problem: `the role ${rows[0].role} cannot use ${rows.map(({ name }) => name).join(', ')}, which another role has created`,
    repairs: rows.map(({ repair }) => repair),
  };
}

/** Leaves out a name with a schema, because a fork's migration may create a table that is not for the app. */
const tablesOf = (file: { readonly getSql: () => string }): string[] =>
  [...file.getSql().replaceAll(COMMENTS, '').matchAll(CREATED_TABLE)]
    .map(([, name = '']) => name)
    .filter((name) => !name.includes('.'));

export const cureOf = ({ repairs }: MissingRights): string =>
  `As an administrator, run in this database: ${repairs.join(' ')}`;

/** @throws Error with the statements for an administrator, if this role may not give the rights. */
export async function giveMissingRights(
  client: pg.ClientBase,
  migrations: Migrations,
  firstTable: string,
): Promise<void> {
  const missing = await missingRights(client, migrations, firstTable);
  if (missing === undefined) return;
  let cause: unknown;
  // Each has its own transaction, because a second table's lock could deadlock with an order.
  for (const repair of missing.repairs) {
    await client
      .query(`set local lock_timeout = ${LOCK_TIMEOUT_MS}; ${repair}`)
      .catch((error: unknown) => (cause = error));
  }
  // A grant that is not permitted may only warn, and a concurrent call may have succeeded.
  const left = await missingRights(client, migrations, firstTable);
  if (left === undefined) return;
  const why = cause === undefined ? '' : ` (${reasonOf(cause)})`;
  throw new Error(`${left.problem}, and this login could not change that${why}. ${cureOf(left)}`, {
    cause,
  });
}

/**
 * The role becomes the table's owner, because a later migration that it runs may have to change the table. It gets only a
 * grant if it cannot create objects, and so runs no migration, or if the present owner would lose its own rights.
 *
 * Rows are only added to `order_money_times`, so a shop may have granted no more than that by hand. Only a fork knows
 * what its own tables need, so any right will do there. `has_table_privilege` accepts a list if the role has one of them.
 */
const UNUSABLE_TABLES = `
  select first.relowner::regrole::text as role, ours.oid::regclass::text as name, format(
    case when has_schema_privilege(first.relowner, ours.relnamespace, 'create')
        and pg_has_role(ours.relowner, first.relowner, 'usage')
      then 'alter table %s.%I owner to %s;' else 'grant select, insert, update, delete on %s.%I to %s;' end,
    ours.relnamespace::regnamespace, ours.relname, first.relowner::regrole) as repair
  from pg_class first join pg_class ours on ours.relowner <> first.relowner
  where first.oid = to_regclass($1)
    and ours.oid in (select to_regclass(name) from unnest($2::text[]) as name)
    and exists (
      select from unnest(case
        when ours.oid in (select to_regclass(name) from unnest($3::text[]) as name) then array['select, insert, update, delete']
        when ours.relname = 'order_money_times' then array['select', 'insert']
        else array['select', 'insert', 'update', 'delete'] end) as privilege
      where not has_table_privilege(first.relowner, ours.oid, privilege))
  order by name`;
