import { isDatabaseUnavailable, isNotMigrated } from '../platform/postgres/pool.ts';
import { reasonOf } from '../util/reason-of.ts';
import { CommandFailure, EXIT } from './exit-codes.ts';

/** Turns a failed read into a failure that names the server. */
export async function readFrom<T>(source: string, reading: Promise<T>): Promise<T> {
  try {
    return await reading;
  } catch (error) {
    if (error instanceof CommandFailure) throw error;
    if (source === 'Postgres' && !isDatabaseUnavailable(error) && !isNotMigrated(error))
      throw error;
    throw unreadable(source, reasonOf(error));
  }
}

export const unreadable = (source: string, reason: string): CommandFailure =>
  new CommandFailure(EXIT.unreachable, `Cannot read from ${source}: ${reason}`, {
    todo: 'See what is wrong with "npx order-saga doctor".',
  });

/** The same for a response that cannot be parsed. */
export function parsedFrom<T>(source: string, parse: () => T): T {
  try {
    return parse();
  } catch (error) {
    throw unreadable(source, reasonOf(error));
  }
}
