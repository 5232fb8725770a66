import { execute } from './program.js';

/** The account that Postgres runs as where ours is root, which it refuses to run as. */
export interface Account {
  readonly uid: number;
  readonly gid: number;
}

const USER = 'postgres';

/**
 * The account for the server: none of its own for a plain user; for root the system's `postgres`,
 * which is made where it is missing.
 *
 * @throws Error that says what to do, where it can't be made.
 */
export async function postgresAccount(): Promise<Account | undefined> {
  if (process.getuid?.() !== 0) return undefined;
  const existing = await lookUp();
  if (existing !== undefined) return existing;
  let cause: unknown;
  try {
    await execute('useradd', ['--system', '--user-group', '--no-create-home', USER]);
  } catch (error) {
    cause = error;
  }
  // Also where that failed: another stack may have made the user at the same moment.
  const made = await lookUp();
  if (made !== undefined) return made;
  throw new Error(
    `Postgres does not run as root, and the user "${USER}" could not be created. ` +
      'Create that user, or start as a non-root user, or set DATABASE_URL, PAYMENT_DATABASE_URL and ' +
      'INVENTORY_DATABASE_URL.',
    { cause },
  );
}

/** Tells whether the account can get to a path and enter or run it: tried, as modes alone do not tell. */
export async function canReach(account: Account | undefined, path: string): Promise<boolean> {
  try {
    await execute('test', ['-x', path], { cwd: '/', ...account });
    return true;
  } catch {
    return false;
  }
}

async function lookUp(): Promise<Account | undefined> {
  try {
    const [uid, gid] = await Promise.all([
      execute('id', ['-u', USER]),
      execute('id', ['-g', USER]),
    ]);
    return { uid: Number(uid.stdout), gid: Number(gid.stdout) };
  } catch {
    return undefined;
  }
}
