import { requestOf } from '../../src/cli/conformance/request.ts';
import type { CheckRequest, ConformanceOptions } from '../../src/cli/conformance/request.ts';
import type { Command } from 'commander';
import type { Run } from '../../src/cli/command.ts';
import { createProgram } from '../../src/cli/program.ts';
import { redirectOutput } from '../../src/cli/run.ts';

/** The CLI's commander program. It prints nothing, and passes the options to `onRun` instead of running a command. */
export function inertProgram(onRun: (options: object) => void = () => undefined): Command {
  const run: Run = (options) => {
    onRun(options);
    return Promise.resolve();
  };
  const program = createProgram({ run, runStandalone: run });
  const discard = { write: () => undefined };
  redirectOutput(program, { stdout: discard, stderr: discard });
  return program;
}

/** @returns the options that a command line would run with. @throws CommanderError */
export function parse(args: readonly string[]): object {
  let parsed = {};
  inertProgram((options) => (parsed = options)).parse(args, { from: 'user' });
  return parsed;
}

export const parseConformance = (args: readonly string[]): CheckRequest =>
  requestOf(parse(['conformance', ...args]) as ConformanceOptions);
