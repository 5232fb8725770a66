import { existsSync, statSync } from 'node:fs';
import { resolve } from 'node:path';

/** Warns of a `.env` that the command line does not name. Compose reads that file by itself, so users expect the same here. */
export function unreadEnvFileWarning(
  folder: string = process.cwd(),
  args: readonly string[] = [...process.execArgv, ...process.argv],
): string | undefined {
  const file = resolve(folder, '.env');
  const isPassed = args.some(
    (arg) => resolve(folder, arg.replace(/^--env-file[\w-]*=/, '')) === file,
  );
  // A Python environment may have that name too.
  if (isPassed || !existsSync(file) || !statSync(file).isFile()) return undefined;
  return '.env is not read. To use it, pass --env-file .env, as in: npm start -- --env-file .env';
}
