import type { Command } from 'commander';
import { loadSecretFiles } from '../../platform/config/config.ts';
import { reasonOf } from '../../util/reason-of.ts';
import { loadEnvFile } from './load.ts';

/**
 * The environment wins over every file, a later file over an earlier one, and a later line over an earlier one.
 *
 * @returns a function that gives a running command the warnings about its files.
 */
export function addEnvFileOption(program: Command): () => readonly string[] {
  let warnings: readonly string[] = [];
  program
    .option(
      '--env-file <file>',
      'read variables from a file; may be repeated',
      (file: string, earlier?: readonly string[]) => [file, ...(earlier ?? [])],
    )
    .hook('preAction', () => {
      const origins = new Map<string, string>();
      for (const file of program.opts<{ envFile?: readonly string[] }>().envFile ?? []) {
        try {
          warnings = [...loadEnvFile(file, origins), ...warnings];
        } catch (error) {
          program.error(`error: --env-file ${file} cannot be read: ${reasonOf(error)}`);
        }
      }
      for (const warning of warnings) program.configureOutput().writeErr?.(`warning: ${warning}\n`);
      const problems = loadSecretFiles();
      if (problems.length > 0) program.error(`error: ${problems.join('\n')}`);
    });
  return () => warnings;
}
