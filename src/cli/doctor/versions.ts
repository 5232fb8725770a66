import { compareVersions } from '../../launcher/temporal/cli-version.ts';
import { ok, warn } from './check.ts';
import type { Result } from './check.ts';

/** docs/deployment.md names them too. */
export const OLDEST_TESTED = { Postgres: '15', Temporal: '1.29' } as const;

/** An older server may work, so it only gets a warning. @param reported such as "15.18 (Debian 15.18-0+deb12u1)". */
export function versionResult(server: keyof typeof OLDEST_TESTED, reported: string): Result {
  const version = /\d+(\.\d+)*/.exec(reported)?.[0];
  if (version === undefined) return ok('not reported by the server');
  const oldest = OLDEST_TESTED[server];
  if (compareVersions(version, oldest) >= 0) return ok(version);
  return warn(
    `${version} is older than ${oldest}, the oldest that was tested`,
    `Upgrade ${server} to ${oldest} or newer.`,
  );
}
