import { Option } from 'commander';
import type { Command } from 'commander';
import type { Context } from './api.js';
import { idempotencyKey, integer } from './arguments.js';
import type { ExitCode } from './exit-codes.js';

/** Runs a command with what `--json` makes of the terminal. */
export type Run = (
  options: object,
  command: (context: Context) => Promise<ExitCode>,
) => Promise<void>;

export const withJson = (command: Command): Command =>
  command.option('--json', 'print one JSON value; watch prints one per line');

/** Adds the options of `KeyedOptions`. */
export const withKey = (command: Command): Command =>
  command
    .option(
      '-k, --key <key>',
      'the Idempotency-Key; by default a new key is generated and printed',
      idempotencyKey,
    )
    .option(
      '-w, --wait <seconds>',
      'how long to wait for the outcome; 0 does not wait',
      integer(0, 60),
      10,
    );

export const operatorOption = (): Option =>
  new Option('--operator', 'use an operator’s token, which reaches the orders of all tenants');
