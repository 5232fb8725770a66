import type pg from 'pg';
import { schemaRights, schemaVersions } from '../../platform/postgres/migrate.ts';
import type { DatabaseName } from '../../platform/postgres/migrate.ts';
import { cureOf } from '../../platform/postgres/table-rights.ts';
import { isBehindPooler } from '../../saga/internal/index.ts';
import { failingEndpoints } from '../../webhooks/failing-endpoints.ts';
import { queryOf } from '../../webhooks/queue.ts';
import { skewResult, skewOf } from './api-checks.ts';
import { check, fail, ok, warn } from './check.ts';
import type { Check, Result } from './check.ts';
import type { Databases } from './databases.ts';
import { versionResult } from './versions.ts';
import { probeWrite } from './write-probe.ts';

/** A smaller skew does not mislead a reader of the logs. */
const MAX_SKEW_MS = 1_000;

const MAX_NAMED_ENDPOINTS = 5;

/** Checks the schema of each configured database, the version and the clock of Postgres, and the webhook endpoints. */
export function postgresChecks({ names, use }: Databases): readonly Promise<Check>[] {
  const schemas = names.map((name) =>
    check(`schema of ${name}`, 'Check that the URL names the right database and role.', () =>
      use(name, (client) => schema(name, client)),
    ),
  );
  const clock = check('clock of Postgres', 'See "schema of orders".', () =>
    use('orders', async (client) => {
      const sentAt = Date.now();
      const { rows } = await client.query<{ now: Date }>('select clock_timestamp() as now');
      const skewMs = skewOf(rows[0]?.now.getTime() ?? Number.NaN, sentAt, Date.now());
      return skewResult('Postgres', skewMs, MAX_SKEW_MS);
    }),
  );
  const webhooks = check('webhook endpoints', 'See "schema of orders".', () =>
    use('orders', endpoints),
  );
  const server = check('version of Postgres', 'See "schema of orders".', () =>
    use('orders', serverVersion),
  );
  return [...schemas, server, clock, webhooks];
}

/** There is a line only for a database that is not UTF8. The check of its schema reports one that cannot be read. */
export async function encodingChecks({ names, use }: Databases): Promise<readonly Check[]> {
  const checks = names.map((name) => check(`encoding of ${name}`, '', () => use(name, encoding)));
  return (await Promise.all(checks)).filter(({ state }) => state === 'warn');
}

/** Checks that each configured database has room to grow. */
export const spaceChecks = ({ names, use }: Databases): readonly Promise<Check>[] =>
  names.map((name) =>
    check(`space for ${name}`, `See "schema of ${name}".`, () => use(name, probeWrite)),
  );

async function encoding(client: pg.PoolClient): Promise<Result> {
  const { rows } = await client.query<{ server_encoding: string }>('show server_encoding');
  const name = rows[0]?.server_encoding ?? '';
  if (name === 'UTF8') return ok(name);
  return warn(
    `is ${name} instead of UTF8, so a request with a character such as an emoji can get 500`,
    "Dump the database, and restore it into a new one: create database NAME encoding 'UTF8' locale 'C' template template0.",
  );
}

async function serverVersion(client: pg.PoolClient): Promise<Result> {
  const { rows } = await client.query<{ server_version: string }>('show server_version');
  return versionResult('Postgres', rows[0]?.server_version ?? '');
}

/** Names no URL, because its path may be a secret. */
async function endpoints(client: pg.PoolClient): Promise<Result> {
  const found = (await failingEndpoints(queryOf(client))).map(
    ({ id, tenant, state }) => `${id} of ${tenant} is ${state}`,
  );
  if (found.length === 0) return ok('none is failing');
  const more = found.splice(MAX_NAMED_ENDPOINTS).length;
  return warn(
    found.join(', ') + (more > 0 ? `, and ${more} more` : ''),
    'The tenant sees why at GET /webhook-endpoints/{id}/deliveries. After a fix, POST /webhook-endpoints/{id}/recover sends what was missed.',
  );
}

async function schema(name: DatabaseName, client: pg.PoolClient): Promise<Result> {
  const { has, newest } = await schemaVersions(name, client);
  const { rows } = await client.query<{ isReadOnly: boolean }>(
    `select current_setting('transaction_read_only')::boolean as "isReadOnly"`,
  );
  if (rows[0]?.isReadOnly === true) {
    return fail(
      'is read-only',
      'Check whether the URL points to a standby, or default_transaction_read_only is on.',
    );
  }
  if (has < newest) {
    return fail(`at version ${has} of ${newest}`, 'Migrate it: npx order-saga migrate.');
  }
  const missing = await schemaRights(name, client);
  if (missing !== undefined) return fail(missing.problem, cureOf(missing));
  if (has === newest && (await lacksTimeout(client))) {
    return warn(
      `at version ${has}, the newest, but behind a pooler or proxy without a statement timeout`,
      "Set one: alter role NAME set statement_timeout = '10s'.",
    );
  }
  if (has === newest) return ok(`at version ${has}, the newest`);
  return warn(
    `at version ${has}, this release knows ${newest}`,
    'A newer release migrated this database. Use that release’s CLI.',
  );
}

/** The app sets its own timeout only on a session of its own. Neon's proxy passes for a pooler too. */
async function lacksTimeout(client: pg.PoolClient): Promise<boolean> {
  const { rows } = await client.query<{ statement_timeout: string }>('show statement_timeout');
  return rows[0]?.statement_timeout === '0' && (await isBehindPooler(client));
}
