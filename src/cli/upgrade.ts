import type pg from 'pg';
import { required } from '../platform/config.js';
import { commandPool, isNotMigrated } from '../platform/postgres/pool.js';
import {
  levelOf,
  NEWEST_LEVEL,
  olderConnections,
  raiseLevel,
  workflowVersionAt,
} from '../platform/postgres/upgrade-level.js';
import { reasonOf } from '../util/reason-of.js';
import type { Context } from './command.js';
import { findDeployment } from './deployment.js';
import { CommandFailure, EXIT } from './exit-codes.js';
import type { ExitCode } from './exit-codes.js';
import { USES } from './used-settings.js';

export interface UpgradeOptions {
  readonly force?: boolean;
}

/** `upgrade`: raises the deployment to the newest level. */
export async function upgrade(
  { env, terminal }: Context,
  { force = false }: UpgradeOptions,
): Promise<ExitCode> {
  const { config } = await findDeployment(env, USES.database);
  const pool = commandPool('upgrade', required('DATABASE_URL', config.databaseUrl));
  try {
    const before = await levelOf(pool);
    if (before < NEWEST_LEVEL && !force) await requireNoOlderProcess(pool, before);
    const isChanged = await raiseLevel(pool);
    const level = Math.max(before, NEWEST_LEVEL);
    const workflowVersion = workflowVersionAt(level);
    const text = `The deployment is ${isChanged ? 'now' : 'already'} at level ${level}. New orders start on workflow version ${workflowVersion}.`;
    terminal.out(terminal.json ? JSON.stringify({ workflowVersion, level, isChanged }) : text);
    return EXIT.done;
  } catch (error) {
    if (error instanceof CommandFailure) throw error;
    const todo = isNotMigrated(error)
      ? 'Run "npx order-saga migrate" first.'
      : 'Check DATABASE_URL.';
    throw new CommandFailure(EXIT.unreachable, `The level is unchanged: ${reasonOf(error)}`, {
      todo,
    });
  } finally {
    await pool.end();
  }
}

async function requireNoOlderProcess(pool: pg.Pool, level: number): Promise<void> {
  const found = (await olderConnections(pool)).map(
    ({ name, address, count }) =>
      `"${name}" (${count} ${count === 1 ? 'connection' : 'connections'}${address === null ? '' : ` from ${address}`})`,
  );
  if (found.length === 0) return;
  throw new CommandFailure(
    EXIT.rejected,
    `The level stays at ${level}, because an older API or worker is connected to the database: ${found.join(', ')}.`,
    {
      todo: 'Replace every API and worker with this release, and try again. If none is left, pass --force.',
    },
  );
}
