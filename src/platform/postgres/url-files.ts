/** Follows the user and the password in the `_FILE` of a database URL, so that a rotation needs no restart. */
import { statSync } from 'node:fs';
import { resolve } from 'node:path';
import { fileFormOf, readSecretFile } from '../config/secret-files.ts';
import type { Found } from '../config/secret-files.ts';
import { isSameServer, isWholeUrl, withLoginOf } from './login.ts';

export type UrlVariable = 'DATABASE_URL' | 'PAYMENT_DATABASE_URL' | 'INVENTORY_DATABASE_URL';

interface UrlFile {
  readonly path: string;
  /** The URL that the process started with. */
  readonly firstUrl: string;
  /** The last good content. */
  lastUrl: string;
  /** Why the latest read failed. */
  problem?: string;
}

/** The files by variable, because two variables may start with the same URL and change apart. */
const files = new Map<string, UrlFile>();

/** The private variable in which the launcher names the files for its children. */
const INHERITED = 'ORDER_SAGA_INHERITED_URL_FILES';

/** These paths name another file in each process. */
const DESCRIPTOR = /^\/(?:dev\/(?:fd\/|stdin$)|proc\/self\/)/;

/** Remembers the file that a variable was read from. It skips a pipe, whose second read would block the process. */
export function followUrlFile(variable: string, path: string, url: string): void {
  if (DESCRIPTOR.test(path) || !statSync(path, { throwIfNoEntry: false })?.isFile()) return;
  files.set(variable, { path: resolve(path), firstUrl: url, lastUrl: url });
}

/** The URL for a new connection. If `url` came from the variable's file, it gets the login that the file has now. */
export function currentUrl(variable: UrlVariable, url: string): string {
  const file = files.get(variable);
  if (file?.firstUrl !== url) return url;
  readAgain(variable, file);
  return withLoginOf(url, file.lastUrl);
}

/** Lets a child process follow the files too. Their `_FILE` form would keep it from starting while one is half written. */
export function withUrlFiles(env: Readonly<Record<string, string>>): Record<string, string> {
  const paths = [...files].map(([variable, { path }]) => [variable, path]);
  return paths.length === 0 ? env : { ...env, [INHERITED]: JSON.stringify(paths) };
}

/** Follows the files that `withUrlFiles` has named in this process's environment. */
export function followInheritedFiles(env: Readonly<Record<string, string | undefined>>): void {
  for (const [variable, path] of JSON.parse(env[INHERITED] ?? '[]') as [string, string][]) {
    const url = env[variable];
    if (url !== undefined) files.set(variable, { path, firstUrl: url, lastUrl: url });
  }
}

/** Keeps the last good content if the file has no login for this server, and warns once. */
function readAgain(variable: string, file: UrlFile): void {
  const found = urlIn(variable, file);
  if ('value' in found) {
    file.lastUrl = found.value;
    delete file.problem;
    return;
  }
  if (found.problem !== file.problem)
    process.emitWarning(`${found.problem} The last good user and password stay in use.`);
  file.problem = found.problem;
}

function urlIn(variable: string, { path, firstUrl }: UrlFile): Found {
  const fileForm = fileFormOf(variable);
  const found = readSecretFile({ [fileForm]: path }, variable) ?? { value: '' };
  if ('problem' in found) return found;
  const flawed = (flaw: string): Found => ({ problem: `The file that ${fileForm} names ${flaw}.` });
  if (!isWholeUrl(found.value, firstUrl))
    return flawed('has no whole URL with a user, a password and a database');
  return isSameServer(found.value, firstUrl)
    ? found
    : flawed('is for another server, which needs a restart');
}
