import { Option } from 'commander';
import type { Command } from 'commander';
import { ConfigError, parseConfig } from '../platform/config/config.ts';
import type { Config, Environment, Names } from '../platform/config/config.ts';
import { idempotencyKey, integer } from './arguments.ts';
import { CommandFailure, EXIT } from './exit-codes.ts';
import type { ExitCode } from './exit-codes.ts';
import type { Terminal } from './terminal.ts';

export interface Context {
  readonly env: Environment;
  readonly terminal: Terminal;
  /** This signal is aborted by SIGINT or SIGTERM, except for a standalone command. */
  readonly interrupted: AbortSignal;
}

/** Runs a command, reports its failure and records its exit code. `options.json` selects JSON output. */
export type Run = (
  options: object,
  command: (context: Context) => Promise<ExitCode>,
) => Promise<void>;

export interface Runners {
  readonly run: Run;
  /**
   * For `start`, `migrate`, `demo`, `clients`, `conformance` and `stripe-check`. They get Node's default handling of
   * signals, or install their own. Their failures go to standard error, even with `--json`.
   */
  readonly runStandalone: Run;
}

/** Parses the environment for a standalone command, which exits with 1 if it is invalid. @throws CommandFailure */
export function standaloneConfig(env: Environment, used: Names): Config {
  try {
    return parseConfig(env, used);
  } catch (error) {
    throw error instanceof ConfigError ? new CommandFailure(EXIT.failed, error.message) : error;
  }
}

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
