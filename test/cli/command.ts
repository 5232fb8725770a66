import type { Environment } from '../../src/platform/config/config.ts';

/** A command's output and exit code. */
export interface CommandResult {
  readonly exitCode: number;
  readonly out: string;
  readonly err: string;
}

export interface Terminal {
  /** Whether the streams are a TTY with colours. Undefined for a pipe. */
  readonly hasColors?: boolean;
  /** Standard input, if it is a TTY. It is opened when the command asks a question. */
  readonly keyboard?: () => NodeJS.ReadableStream;
  /** Ctrl-c. */
  readonly interrupted?: AbortSignal;
  /** Called for each write to standard output. */
  readonly onOut?: (text: string) => void;
}

/** Runs a command line as `npx order-saga` does, in this process. */
export async function command(
  env: Environment,
  args: readonly string[],
  { hasColors, keyboard, interrupted, onOut }: Terminal = {},
): Promise<CommandResult> {
  // Mocha loads static imports with `require`, but the CLI loads some commands with `import()`. Mixing the two would
  // load the error classes twice, and break `instanceof`.
  const { runCommandLine } = await import('../../src/cli/run.ts');
  let out = '';
  let err = '';
  const tty = hasColors === undefined ? {} : { isTTY: true, hasColors: () => hasColors };
  const exitCode = await runCommandLine(args, {
    env,
    stdout: {
      ...tty,
      write: (text) => {
        out += text;
        onOut?.(text);
      },
    },
    stderr: { ...tty, write: (text) => (err += text) },
    keyboard,
    interrupted: interrupted ?? new AbortController().signal,
    removeHandlers: () => undefined,
  });
  return { exitCode, out, err };
}

/** What `--json` wrote. */
export const jsonOf = ({ out }: CommandResult): Record<string, unknown> =>
  JSON.parse(out) as Record<string, unknown>;
