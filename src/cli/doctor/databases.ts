/** The connections that the checks share: one for each database. */
import pLimit from 'p-limit';
import type pg from 'pg';
import { createOrderReader } from '../../orders/store/orders.ts';
import type { OrderReader } from '../../orders/store/orders.ts';
import { limitsOf } from '../../platform/config/config.ts';
import type { Config } from '../../platform/config/config.ts';
import type { DatabaseName } from '../../platform/postgres/migrate.ts';
import { commandPool } from '../../platform/postgres/pool.ts';
import { reasonOf } from '../../util/reason-of.ts';
import { TIMEOUT_MS } from './api-checks.ts';
import { fail, Skipped, warn } from './check.ts';
import type { Check } from './check.ts';
import { isTimeout, TIMEOUT_ADVICE } from './timeouts.ts';

export interface Databases extends AsyncDisposable {
  /** Those that have a URL. A service's database is optional, because another team may run the service. */
  readonly names: readonly DatabaseName[];
  /** Waits for its turn on the connection. @throws Skipped if there is none, which `findings` reports. */
  readonly use: <T>(
    name: DatabaseName,
    inspect: (client: pg.PoolClient) => Promise<T>,
  ) => Promise<T>;
  /** The same, for the orders database. */
  readonly readOrders: <T>(read: (reader: OrderReader, pool: pg.Pool) => Promise<T>) => Promise<T>;
  /** One line for each reason that a database has no connection. */
  readonly findings: () => readonly Check[];
}

const TIMED_OUT = `the login has timed out after ${TIMEOUT_MS / 1_000} s`;

/**
 * Logs in to each database. Await it before any check begins: on a busy machine, the checks' own work would use up
 * the timeout of a login.
 */
export async function openDatabases(config: Config): Promise<Databases> {
  const urls = [
    ['orders', config.databaseUrl],
    ['payment', config.paymentDatabaseUrl],
    ['inventory', config.inventoryDatabaseUrl],
  ] as const;
  const connections = new Map(
    urls.flatMap(([name, url]) => (url === undefined ? [] : [[name, connectionTo(url)] as const])),
  );
  const names = [...connections.keys()];
  const withPool = <T>(name: DatabaseName, act: (pool: pg.Pool) => Promise<T>): Promise<T> =>
    connections.get(name)?.inTurn(act) ?? Promise.reject(new Skipped());
  await Promise.allSettled(names.map((name) => withPool(name, () => Promise.resolve())));
  return {
    names,
    use: (name, inspect) =>
      withPool(name, async (pool) => {
        const client = await pool.connect();
        // After a failure, the connection may still be busy with its statement.
        let isBroken = true;
        try {
          const result = await inspect(client);
          isBroken = false;
          return result;
        } finally {
          client.release(isBroken);
        }
      }),
    readOrders: (read) =>
      withPool('orders', (pool) => read(createOrderReader(pool, limitsOf(config)), pool)),
    findings: () => [
      ...(connections.has('orders') ? [] : [NOT_SET]),
      ...Map.groupBy(names, (name) => connections.get(name)?.failure())
        .entries()
        .flatMap(([failure, failed]) =>
          failure === undefined ? [] : [findingOf(failure, failed)],
        ),
    ],
    async [Symbol.asyncDispose]() {
      await Promise.all(connections.values().map(({ pool }) => pool.end()));
    },
  };
}

interface Connection {
  readonly pool: pg.Pool;
  /** Why a login has failed. There is no further one then. */
  readonly failure: () => string | undefined;
  readonly inTurn: <T>(act: (pool: pg.Pool) => Promise<T>) => Promise<T>;
}

function connectionTo(url: string): Connection {
  const pool = commandPool('doctor', url, { connectTimeoutMs: TIMEOUT_MS });
  // The pool's own queue would count the wait for a turn as a timeout.
  const inTurn = pLimit(1);
  let failure: string | undefined;
  const logIn = (): Promise<string | undefined> =>
    pool.connect().then(
      (client) => {
        client.release();
        return undefined;
      },
      (error: unknown) => (isTimeout(error) ? TIMED_OUT : reasonOf(error)),
    );
  return {
    pool,
    failure: () => failure,
    inTurn: (act) =>
      inTurn(async () => {
        failure ??= await logIn();
        if (failure !== undefined) throw new Skipped();
        return act(pool);
      }),
  };
}

const NOT_SET: Check = {
  name: 'Postgres',
  ...warn('DATABASE_URL is not set, so the orders database is not checked', 'Set DATABASE_URL.'),
};

function findingOf(failure: string, names: readonly DatabaseName[]): Check {
  const todo =
    failure === TIMED_OUT
      ? TIMEOUT_ADVICE
      : 'Check that Postgres is running and that the URL is correct.';
  return { name: 'Postgres', ...fail(`not checked for ${names.join(', ')}: ${failure}`, todo) };
}
