import { cacheFolder, findTemporalCli } from '../../src/launcher/temporal-cli.js';
import type { TemporalCli } from '../../src/launcher/temporal-cli.js';

let cli: Promise<TemporalCli> | undefined;

/** The CLI that all Temporal servers of this test run are started from. */
export function temporalCli(): Promise<TemporalCli> {
  cli ??= cacheFolder(process.env['XDG_CACHE_HOME'], '.cache').then((cacheDir) =>
    findTemporalCli({
      cliPath: process.env['TEMPORAL_CLI_PATH'],
      oldestServer: { version: '1.32.0', why: 'which the tests need to skip time' },
      env: process.env,
      cacheDir,
      say: (line) => process.stderr.write(`${line}\n`),
    }),
  );
  return cli;
}
