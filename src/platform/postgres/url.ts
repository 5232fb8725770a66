/** The parameters of a database URL that other tools understand, and `pg` does not. */
import type { Config } from '../config/config.ts';
import { DATABASES } from '../settings/servers.ts';

const SYSTEM_ROOTS = /(?<=[?&]sslrootcert=)system(?=&|$)/;

/** Matches a parameter that names a schema, such as Prisma's `schema`, JDBC's `currentSchema` and pgx's `search_path`. */
const SCHEMA_PARAMETER = /schema|search.?path/i;

/**
 * Translates `sslrootcert=system`, which `pg` would open as a file. As in psql, it implies `sslmode=verify-full`.
 *
 * @throws Error if the URL also turns the verification off.
 */
export function driverUrl(url: string): string {
  const withoutFragment = url.replace(/#.*/s, '');
  if (!SYSTEM_ROOTS.test(withoutFragment)) return url;
  const mode = new URL(url).searchParams.get('sslmode');
  if (mode === 'disable' || mode === 'no-verify')
    throw new Error(`The database URL has sslrootcert=system and sslmode=${mode}. Remove one.`);
  // `pg` ignores an empty path, and takes the last of two modes.
  return `${withoutFragment.replace(SYSTEM_ROOTS, '')}&sslmode=verify-full`;
}

/** The parameter that selects a schema, for both `pg` and psql. */
export function searchPathParameter(schema: string): string {
  // Postgres folds an unquoted name to lower case.
  const name = /^[^",]*[A-Z][^",]*$/.test(schema) ? `"${schema}"` : schema;
  return `options=${encodeURIComponent(`-csearch_path=${name.replaceAll(' ', '\\ ')}`)}`;
}

/** Warns of each parameter that a URL has in vain. */
export function urlWarnings(config: Config): readonly string[] {
  return (['databaseUrl', 'paymentDatabaseUrl', 'inventoryDatabaseUrl'] as const).flatMap(
    (field) => {
      const url = config[field];
      if (url === undefined) return [];
      const { searchParams } = new URL(url);
      const warnings = ignoredSchemas(searchParams).map(schemaWarning);
      if (searchParams.get('channel_binding') === 'require') warnings.push(CHANNEL_BINDING_WARNING);
      return warnings.map((warning) => `${DATABASES[field].name} has ${warning}`);
    },
  );
}

const CHANNEL_BINDING_WARNING =
  'channel_binding=require, which is ignored: it neither requires TLS nor verifies the server. Write sslmode=verify-full instead.';

/** Obeying the parameter would hide the tables that a deployment already has. */
const schemaWarning = ([parameter, schema]: readonly [string, string]): string =>
  `${parameter}=${schema}, which is ignored: the tables are on the role's search_path, usually in public. ` +
  `For a new deployment, write ${searchPathParameter(schema)} instead. If this one has data, only remove the parameter, because no table moves.`;

function ignoredSchemas(searchParams: URLSearchParams): readonly (readonly [string, string])[] {
  if (/search.path/.test(searchParams.get('options') ?? '')) return [];
  return [...searchParams].filter(
    ([parameter, schema]) => SCHEMA_PARAMETER.test(parameter) && !['', 'public'].includes(schema),
  );
}
