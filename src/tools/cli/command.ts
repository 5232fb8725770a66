import type { Command } from 'commander';
import type { Context } from './api.js';
import type { ExitCode } from './exit-codes.js';

/** Runs a command with what `--json` makes of the terminal. */
export type Run = (
  options: object,
  command: (context: Context) => Promise<ExitCode>,
) => Promise<void>;

export const withJson = (command: Command): Command =>
  command.option('--json', 'write JSON, one value; of watch, one a line');
