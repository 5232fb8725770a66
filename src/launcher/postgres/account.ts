import { execute } from '../process/exec.ts';

/** The account that Postgres runs as if the launcher is root. Postgres does not run as root. */
export interface Account {
  readonly uid: number;
  readonly gid: number;
}

const USER = 'postgres';

/**
 * For root, returns the system's `postgres` account and creates it if it is missing. For any other user, returns
 * undefined.
 *
 * @throws Error with advice if the account cannot be created.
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
  // Look again even after a failure, because another stack may have created the user at the same moment.
  const made = await lookUp();
  if (made !== undefined) return made;
  throw new Error(
    `Postgres does not run as root, and the user "${USER}" could not be created. ` +
      'Create that user, or start as a non-root user, or set DATABASE_URL, PAYMENT_DATABASE_URL and ' +
      'INVENTORY_DATABASE_URL.',
    { cause },
  );
}

/** Whether the account can enter or run a path. It tries, because file modes alone do not tell. */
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
