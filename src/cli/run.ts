import { CommanderError } from 'commander';
import type { Command } from 'commander';
import { ConfigError } from '../platform/config/config.ts';
import type { Context, Run } from './command.ts';
import { CommandFailure, EXIT, usageError } from './exit-codes.ts';
import type { ExitCode } from './exit-codes.ts';
import { createProgram } from './program.ts';
import { createTerminal } from './terminal.ts';
import type { Streams, Terminal } from './terminal.ts';

/** The parts of a process that a command line uses. */
export interface Host extends Streams, Omit<Context, 'terminal'> {
  /** Removes the CLI's signal handlers. */
  readonly removeHandlers: () => void;
}

/** These accept `--` before their arguments, because pnpm passes on the one in `run conformance -- payment URL`. */
const ACCEPT_SEPARATOR = ['conformance', 'demo'];

/** Runs one command line. @returns its exit code. */
export async function runCommandLine(args: readonly string[], host: Host): Promise<ExitCode> {
  const { env, interrupted } = host;
  let exitCode: ExitCode = EXIT.done;
  const runner =
    (isStandalone: boolean): Run =>
    async (options, command) => {
      if (isStandalone) host.removeHandlers();
      const terminal = createTerminal(host, 'json' in options && options.json === true);
      try {
        exitCode = await command({ env, terminal, interrupted });
      } catch (error) {
        const failure =
          error instanceof ConfigError && !isStandalone ? usageError(error.message) : error;
        if (!(failure instanceof CommandFailure)) throw error;
        report(terminal, failure, terminal.json && !isStandalone);
        exitCode = failure.exitCode;
      }
    };
  const program = createProgram({ run: runner(false), runStandalone: runner(true) });
  redirectOutput(program, host);
  const hasSeparator = ACCEPT_SEPARATOR.includes(args[0] ?? '') && args[1] === '--';
  try {
    await program.parseAsync(hasSeparator ? args.toSpliced(1, 1) : args, { from: 'user' });
    return exitCode;
  } catch (error) {
    if (!(error instanceof CommanderError)) throw error;
    return error.exitCode === 0 ? EXIT.done : EXIT.usage;
  }
}

function report({ out, note }: Terminal, failure: CommandFailure, asJson: boolean): void {
  const { message, todo, problem } = failure;
  if (asJson) out(JSON.stringify({ error: problem ?? { title: message, detail: todo } }));
  else {
    note(message);
    if (todo !== undefined) note(todo);
  }
}

/** Makes a command and its subcommands write to the streams, and throw instead of exiting. */
export function redirectOutput(command: Command, streams: Streams, path = command.name()): void {
  command
    .exitOverride()
    .showHelpAfterError(`See: ${path} --help`)
    .configureOutput({
      writeOut: (text) => void streams.stdout.write(text),
      writeErr: (text) => void streams.stderr.write(text),
      // The value of a misspelled `--url=` may hold a password.
      outputError: (text, write) => write(text.replace(/(unknown option '[^=']*=).*'/, "$1…'")),
    });
  for (const child of command.commands) redirectOutput(child, streams, `${path} ${child.name()}`);
}
