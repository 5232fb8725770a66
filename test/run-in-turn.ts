import { join } from 'node:path';
import { concurrently } from 'concurrently';
import { cleanUpAtExit, temporaryFolder } from './support/cleanup.ts';

/** Runs commands one after another, also after a failure. They note their tests in one file, for the suite `named`. */
export async function runInTurn(
  commands: readonly string[],
  settings: Readonly<Record<string, string>> = {},
): Promise<void> {
  cleanUpAtExit('runner');
  const report = process.env['TESTS_RAN_FILE'] ?? join(temporaryFolder('ran'), 'ran.jsonl');
  const env = { ...settings, TESTS_RAN_FILE: report };
  const { result } = concurrently(
    commands.map((command) => ({ command, name: command.replace(/.* /, ''), env })),
    { maxProcesses: 1, timings: true },
  );
  await result.catch(() => (process.exitCode = 1));
}
