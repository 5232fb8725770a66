/** The `_FILE` form of a secret variable, for the files that Docker, Kubernetes and systemd mount. */
import { legacyHookDecode } from '@exodus/bytes/encoding-lite.js';
import { readSmallFile, TOO_LARGE } from './small-files.ts';

/**
 * Matches secret variables by name, so that the token of a user's own service counts too. These URLs may hold a
 * password.
 */
const SECRET =
  /^(?:\w+_(?:TOKEN|KEYS?|SECRET|HEADERS)|\w*DATABASE_URL|(?:PAYMENT|INVENTORY)_URL|ORDER_(?:CHECKS|STEPS)|HTTPS?_PROXY)$/;

/** A comma-separated list. Its file may also have one entry per line. */
const LIST = /_(?:KEYS|HEADERS|CHECKS|STEPS)$/;

/** Node's own message repeats the path, which may be the secret itself, set in the wrong variable. */
const FLAWS: Readonly<Record<string, string>> = {
  ENOENT: 'does not exist',
  EACCES: 'may not be read by this user',
  EISDIR: 'is a folder',
};

export const isSecret = (name: string): boolean => SECRET.test(name);

export const fileFormOf = (name: string): string => `${name}_FILE`;

/** A problem begins with the variable's name, and never repeats a secret. */
export type Found =
  { readonly value: string } | { readonly problem: string; readonly isTooLarge?: true };

/** @returns undefined unless the variable is a secret and its `_FILE` form is set. */
export function readSecretFile(
  env: Readonly<Record<string, string | undefined>>,
  name: string,
): Found | undefined {
  const fileForm = fileFormOf(name);
  const path = isSecret(name) && env[fileForm]?.trim();
  if (!path) return undefined;
  const flawed = (flaw: string): Found => ({
    problem: `${name} cannot be read: the file that ${fileForm} names ${flaw}.`,
  });
  let bytes: Buffer | undefined;
  try {
    bytes = readSmallFile(path);
  } catch (error) {
    const { code = '' } = error as NodeJS.ErrnoException;
    return flawed(FLAWS[code] ?? `gives the error ${code}`);
  }
  if (bytes === undefined) return { ...flawed(TOO_LARGE), isTooLarge: true };
  const text = legacyHookDecode(bytes);
  const lines = text.split(/[\r\n]/).flatMap((line) => line.trim() || []);
  // An empty token would count as unset, and leave a service open.
  if (lines.length === 0) return flawed('is empty');
  if (text.includes('\0') || text.includes('\ufffd')) return flawed('is not UTF-8');
  if (lines.length > 1 && !LIST.test(name)) return flawed('has more than one line');
  if (text.trim().startsWith(`${name}=`))
    return flawed(`must hold only the value, without ${name}=`);
  const value = lines.join(',');
  // A start script may have copied the file into the variable.
  const given = env[name]?.trim();
  if (!given || given === value) return { value };
  return { problem: `${name} and ${fileForm} are both set, and differ. Unset one of them.` };
}
