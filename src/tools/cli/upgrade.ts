import { required } from '../../platform/config.js';
import { createPool, isNotMigrated } from '../../platform/postgres/pool.js';
import { raiseLevel, NEWEST_LEVEL } from '../../platform/postgres/upgrade-level.js';
import { reasonOf } from '../../saga/common/index.js';
import type { Context } from './api.js';
import { CommandFailure, EXIT } from './exit-codes.js';
import type { ExitCode } from './exit-codes.js';
import { findSurroundings } from './surroundings.js';

/** `upgrade`: starts new orders on the newest workflow version. */
export async function upgrade({ env, terminal }: Context): Promise<ExitCode> {
  const { config } = await findSurroundings(env);
  const pool = createPool({
    connectionString: required('DATABASE_URL', config.databaseUrl),
    max: 1,
    applicationName: 'order-saga upgrade',
    onIdleError: () => undefined,
  });
  try {
    const isChanged = await raiseLevel(pool);
    const text = `New orders ${isChanged ? 'now' : 'already'} start on workflow version ${NEWEST_LEVEL}.`;
    terminal.out(
      terminal.json ? JSON.stringify({ workflowVersion: NEWEST_LEVEL, isChanged }) : text,
    );
    return EXIT.done;
  } catch (error) {
    const todo = isNotMigrated(error)
      ? 'Run "npx order-saga migrate" first.'
      : 'Check DATABASE_URL.';
    throw new CommandFailure(EXIT.unreachable, `The version is unchanged: ${reasonOf(error)}`, {
      todo,
    });
  } finally {
    await pool.end();
  }
}
