import { cacheFolder, findTemporalCli } from '../../src/launcher/temporal/cli.ts';
import type { TemporalCli } from '../../src/launcher/temporal/cli.ts';
import { reasonOf } from '../../src/util/reason-of.ts';

let cli: Promise<TemporalCli> | undefined;

/** The CLI that all Temporal servers of this test run are started from. */
export function temporalCli(): Promise<TemporalCli> {
  return (cli ??= find());
}

async function find(): Promise<TemporalCli> {
  const options = {
    oldestServer: { version: '1.32.0', why: 'which the tests need to skip time' },
    env: process.env,
    cacheDir: await cacheFolder(process.env['XDG_CACHE_HOME'], '.cache'),
    say: (line: string) =>
      process.stderr.write(`${line}
`),
  };
  const cliPath = process.env['TEMPORAL_CLI_PATH'];
  if (!cliPath) return findTemporalCli(options);
  // A CLI that suits `npm start` may be too old for the tests.
  return findTemporalCli({ ...options, cliPath }).catch((error: unknown) => {
    options.say(`${reasonOf(error)} The tests search for another.`);
    return findTemporalCli(options);
  });
}
