import { readFileSync } from 'node:fs';
import type { Command } from 'commander';
import { reasonOf } from '../saga/common/index.js';

/** Adds `--env-file` with Node's rules: the environment wins over every file, and a later file over an earlier one. */
export function addEnvFileOption(program: Command): void {
  program
    .option(
      '--env-file <file>',
      'read variables from a file; may be repeated',
      (file: string, earlier?: readonly string[]) => [file, ...(earlier ?? [])],
    )
    .hook('preAction', () => {
      // The last file comes first, because loadEnvFile never overwrites a variable.
      for (const file of program.opts<{ envFile?: readonly string[] }>().envFile ?? []) {
        try {
          // loadEnvFile alone does not report why a file is unreadable.
          readFileSync(file);
          process.loadEnvFile(file);
        } catch (error) {
          program.error(`error: --env-file ${file} cannot be read: ${reasonOf(error)}`);
        }
      }
    });
}
