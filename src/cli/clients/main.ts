/** Process: `order-saga clients`. Keeps the clients of the API in Postgres; see `command-line.ts`. */
import { configOfProcess } from '../../platform/config.js';
import type { Config } from '../../platform/config.js';
import { createPool, isDatabaseUnavailable, isNotMigrated } from '../../platform/postgres/pool.js';
import { reasonOf } from '../../saga/common/index.js';
import { createClientStore } from '../../platform/client-store.js';
import { findStack } from '../../launcher/stack-file.js';
import { HELP, parseCommand, UsageError } from './command-line.js';
import type { Command } from './command-line.js';
import { runCommand } from './run-command.js';

const say = (text: string): void => void process.stderr.write(text);
process.exitCode = await main();

async function main(): Promise<number> {
  try {
    const command = parseCommand(process.argv.slice(2));
    const said = await run(command);
    process.stdout.write(said.out);
    say(said.err);
    return said.exitCode;
  } catch (error) {
    if (error instanceof UsageError) {
      say(`${error.message}\n\n${HELP}`);
      return 2;
    }
    say(`${messageOf(error)}\n`);
    return 1;
  }
}

async function run(command: Command) {
  // The help needs no database.
  const connectionString = command.name === 'help' ? '' : await databaseUrl(configOfProcess());
  const pool = createPool({
    connectionString,
    max: 1,
    applicationName: 'order-saga clients',
    onIdleError: () => undefined,
  });
  try {
    return await runCommand(command, createClientStore(pool));
  } finally {
    await pool.end();
  }
}

async function databaseUrl(config: Config): Promise<string> {
  if (config.databaseUrl !== undefined) return config.databaseUrl;
  const stack = await findStack(config.dataDir);
  const url = stack?.env['DATABASE_URL'];
  if (url !== undefined) return url;
  throw new Error(
    `No stack runs on ${config.dataDir}. Start one here with "npx order-saga start", or set DATABASE_URL.`,
  );
}

/** One readable line, not a stack: what is wrong is outside of this program. */
function messageOf(error: unknown): string {
  if (isNotMigrated(error))
    return 'The database is not migrated: run "npx order-saga migrate" first.';
  const reason = reasonOf(error);
  return isDatabaseUnavailable(error) ? `Postgres can not be reached: ${reason}` : reason;
}
