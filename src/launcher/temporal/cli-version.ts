import { run } from '../process/exec.ts';
import type { OldestServer } from './cli-options.ts';

export interface CliVersions {
  /** The CLI's own version. It is not reliable: a build from source, such as conda-forge's, reports `0.0.0-DEV`. */
  readonly version: string;
  readonly serverVersion: string;
}

/**
 * The versions that a Temporal CLI reports.
 *
 * @throws Error if it cannot be run, is another program, or has a server older than `oldest`.
 */
export async function versionsOf(path: string, oldest?: OldestServer): Promise<CliVersions> {
  const output = await outputOf(path, ['--version']);
  const version = /temporal version (\S+)/i.exec(output)?.[1];
  if (version === undefined) throw new Error('its --version names no Temporal CLI');
  const [serverVersion] = serverVersionsIn(output);
  if (serverVersion === undefined) throw new Error('its --version names no server version');
  if (oldest !== undefined && compareVersions(serverVersion, oldest.version) < 0) {
    throw new Error(`server ${serverVersion} is older than ${oldest.version}, ${oldest.why}`);
  }
  return { version, serverVersion };
}

/** Whether the CLI's `server start-dev` has this flag. */
export async function hasServerFlag(path: string, flag: string): Promise<boolean> {
  return (await outputOf(path, ['server', 'start-dev', '--help'])).includes(flag);
}

/** The server versions in a CLI's output. `--version` and each start print `(Server 1.32.0, UI 2.54.1)`. */
export function serverVersionsIn(output: string): string[] {
  return (output.match(/(?<=\(Server )[^\s,)]+/g) ?? []).filter(isVersion);
}

export const isVersion = (text: string): boolean => /^\d+\.\d+\.\d+(-[\w.-]+)?$/.test(text);

/** Orders server versions, oldest first. A prerelease such as `1.31.0-150.0` comes before its release. */
export function compareVersions(a: string, b: string): number {
  // "z" sorts after every prerelease suffix.
  const sortable = (version: string): string => (version.includes('-') ? version : `${version}-z`);
  return sortable(a).localeCompare(sortable(b), 'en', { numeric: true });
}

const outputOf = (path: string, args: readonly string[]): Promise<string> =>
  run([path, ...args], 'does not run');
