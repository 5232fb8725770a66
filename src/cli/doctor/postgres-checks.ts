import type pg from 'pg';
import type { Config } from '../../platform/config.ts';
import { DatabaseClient } from '../../platform/postgres/client.ts';
import { schemaRights, schemaVersions } from '../../platform/postgres/migrate.ts';
import type { DatabaseName } from '../../platform/postgres/migrate.ts';
import { cureOf } from '../../platform/postgres/table-rights.ts';
import { isBehindPooler } from '../../saga/internal/index.ts';
import { failingEndpoints } from '../../webhooks/failing-endpoints.ts';
import { queryOf } from '../../webhooks/queue.ts';
import { skewResult, skewOf } from './api-checks.ts';
import { check, fail, ok, warn } from './check.ts';
import type { Check, Result } from './check.ts';
import { NO_DATABASE } from './orders-database.ts';
import { versionResult } from './versions.ts';
import { probeWrite } from './write-probe.ts';

const TIMEOUT_MS = 5_000;

/** A smaller skew does not mislead a reader of the logs. */
const MAX_SKEW_MS = 1_000;

const MAX_NAMED_ENDPOINTS = 5;

/** Checks the schema of each configured database, the version and the clock of Postgres, and the webhook endpoints. */
export function postgresChecks(config: Config): readonly Promise<Check>[] {
  const schemas = databasesOf(config).flatMap(([name, url]) =>
    // A service's database is optional, because another team may run the service.
    url === undefined && name !== 'orders'
      ? []
      : [
          check(
            `schema of ${name}`,
            'Check that Postgres is running and that the URL is correct.',
            () => schema(name, url),
          ),
        ],
  );
  const clock = check('clock of Postgres', 'See "schema of orders".', () =>
    withClient(config.databaseUrl, async (client) => {
      const sentAt = Date.now();
      const { rows } = await client.query<{ now: Date }>('select clock_timestamp() as now');
      const skewMs = skewOf(rows[0]?.now.getTime() ?? Number.NaN, sentAt, Date.now());
      return skewResult('Postgres', skewMs, MAX_SKEW_MS);
    }),
  );
  const webhooks = check('webhook endpoints', 'See "schema of orders".', () =>
    withClient(config.databaseUrl, endpoints),
  );
  const server = check('version of Postgres', 'See "schema of orders".', () =>
    withClient(config.databaseUrl, serverVersion),
  );
  return [...schemas, server, clock, webhooks];
}

/** There is a line only for a database that is not UTF8. The check of its schema reports one that cannot be read. */
export async function encodingChecks(config: Config): Promise<readonly Check[]> {
  const checks = databasesOf(config).flatMap(([name, url]) =>
    url === undefined ? [] : check(`encoding of ${name}`, '', () => withClient(url, encoding)),
  );
  return (await Promise.all(checks)).filter(({ state }) => state === 'warn');
}

/** Checks that each configured database has room to grow. */
export const spaceChecks = (config: Config): readonly Promise<Check>[] =>
  databasesOf(config).flatMap(([name, url]) =>
    url === undefined
      ? []
      : check(`space for ${name}`, `See "schema of ${name}".`, () => withClient(url, probeWrite)),
  );

const databasesOf = (config: Config): readonly (readonly [DatabaseName, string | undefined])[] => [
  ['orders', config.databaseUrl],
  ['payment', config.paymentDatabaseUrl],
  ['inventory', config.inventoryDatabaseUrl],
];

async function encoding(client: pg.Client): Promise<Result> {
  const { rows } = await client.query<{ server_encoding: string }>('show server_encoding');
  const name = rows[0]?.server_encoding ?? '';
  if (name === 'UTF8') return ok(name);
  return warn(
    `is ${name} instead of UTF8, so a request with a character such as an emoji can get 500`,
    "Dump the database, and restore it into a new one: create database NAME encoding 'UTF8' locale 'C' template template0.",
  );
}

async function serverVersion(client: pg.Client): Promise<Result> {
  const { rows } = await client.query<{ server_version: string }>('show server_version');
  return versionResult('Postgres', rows[0]?.server_version ?? '');
}

/** Names no URL, because its path may be a secret. */
async function endpoints(client: pg.Client): Promise<Result> {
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

function schema(name: DatabaseName, url: string | undefined): Promise<Result> {
  return withClient(url, async (client) => {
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
  });
}

/** The app sets its own timeout only on a session of its own. Neon's proxy passes for a pooler too. */
async function lacksTimeout(client: pg.Client): Promise<boolean> {
  const { rows } = await client.query<{ statement_timeout: string }>('show statement_timeout');
  return rows[0]?.statement_timeout === '0' && (await isBehindPooler(client));
}

async function withClient(
  url: string | undefined,
  inspect: (client: pg.Client) => Promise<Result>,
): Promise<Result> {
  if (url === undefined) return NO_DATABASE;
  const client = new DatabaseClient({
    connectionString: url,
    application_name: 'order-saga doctor',
    connectionTimeoutMillis: TIMEOUT_MS,
    query_timeout: TIMEOUT_MS,
  });
  client.on('error', () => undefined);
  await client.connect();
  try {
    return await inspect(client);
  } finally {
    await client.end();
  }
}
