/** Follows the user and the password in the `_FILE` of a database URL, so that a rotation needs no restart. */
import { statSync } from 'node:fs';
import { resolve } from 'node:path';
import { fileFormOf, readSecretFile } from '../secret-files.js';
import { isWholeUrl, withLoginOf, withoutLogin } from './login.js';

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

/**
 * Lets a child process follow the files too. It gets a plain URL if the file would keep it from starting, or would send
 * it to another database than the other children.
 */
export function withUrlFiles(env: Readonly<Record<string, string>>): Record<string, string> {
  const result = { ...env };
  for (const [variable, file] of files) {
    readAgain(variable, file);
    const isSameDatabase = withoutLogin(file.lastUrl) === withoutLogin(file.firstUrl);
    if (file.problem === undefined && isSameDatabase) {
      result[fileFormOf(variable)] = file.path;
      Reflect.deleteProperty(result, variable);
    } else result[variable] = withLoginOf(file.firstUrl, file.lastUrl);
  }
  return result;
}

/** Keeps the last good content if the file is missing or half written, and warns once. */
function readAgain(variable: string, file: UrlFile): void {
  const fileForm = fileFormOf(variable);
  const found = readSecretFile({ [fileForm]: file.path }, variable);
  if (found !== undefined && 'value' in found && isWholeUrl(found.value, file.firstUrl)) {
    file.lastUrl = found.value;
    delete file.problem;
    return;
  }
  const problem =
    found !== undefined && 'problem' in found
      ? found.problem
      : `The file that ${fileForm} names has no whole URL with a user, a password and a database.`;
  if (problem !== file.problem)
    process.emitWarning(`${problem} The last good user and password stay in use.`);
  file.problem = problem;
}
