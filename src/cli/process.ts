import { writeFileSync } from 'node:fs';
import { isatty } from 'node:tty';
import { outputStats } from '../platform/process/standard-output.ts';
import { processEnvironment } from '../platform/config/config.ts';
import type { Environment } from '../platform/config/config.ts';
import { allowSlowHandshakes } from '../platform/process/handshake.ts';
import { EXIT } from './exit-codes.ts';
import { runCommandLine } from './run.ts';
import type { Streams } from './terminal.ts';

const SIGNALS = ['SIGINT', 'SIGTERM'] as const;

const SHELL_CHECK_INTERVAL_MS = 200;

/** Runs a command line with this process's environment, streams and signals, and sets its exit code. */
export async function runCli(args: readonly string[]): Promise<void> {
  allowSlowHandshakes();
  const env = processEnvironment();
  const interrupted = new AbortController();
  const interrupt = (): void => interrupted.abort();
  for (const signal of SIGNALS) process.once(signal, interrupt);
  stopWithNpm(env);

  const exitCode = await runCommandLine(args, {
    env,
    ...guardedStreams(),
    keyboard: isatty(0) ? () => process.stdin : undefined,
    interrupted: interrupted.signal,
    removeHandlers: () => {
      for (const signal of SIGNALS) process.off(signal, interrupt);
    },
  });
  // `start <process>` returns while its server runs, and the server or a failed write may have set a code.
  if (exitCode !== 0) process.exitCode = exitCode;
}

/** A failed write never stops a command, which may be halfway through a change. It only turns exit code 0 into an error. */
function guardedStreams(): Streams {
  const { stdout, stderr } = process;
  let hasFailed = false;
  const fail = ({ code, message }: NodeJS.ErrnoException): void => {
    // A reader such as `head` closes the pipe once it has enough.
    if (hasFailed || code === 'EPIPE' || code === 'ECONNRESET') return;
    hasFailed = true;
    stderr.write(`The output was not written: ${message}. The command has still taken effect.\n`);
    if (!process.exitCode) process.exitCode = EXIT.unwritten;
  };
  stdout.on('error', fail);
  stderr.on('error', () => undefined);
  if (!outputStats().isFile()) return { stdout, stderr };
  // Node's stream for a file ignores a partial write, as when the disk fills up.
  const write = (text: string): void => {
    try {
      writeFileSync(stdout.fd, text);
    } catch (error) {
      fail(error as Error);
    }
  };
  return { stdout: { write }, stderr };
}

/**
 * `npx` and `npm run` start a command through `sh`, and forward SIGTERM only to that shell. Debian's `sh` dies without
 * passing it on. So when the shell is gone, this process sends itself the signal.
 */
function stopWithNpm(env: Environment): void {
  const script = env['npm_lifecycle_script'] ?? '';
  // A single "&" leaves the command running on purpose.
  if (!/(^|&&)\s*['"]?order-saga\b/.test(script) || /(?<![&>])&(?!&)/.test(script)) return;
  const shell = process.ppid;
  const timer = setInterval(() => {
    if (process.ppid === shell) return;
    clearInterval(timer);
    process.kill(process.pid, 'SIGTERM');
  }, SHELL_CHECK_INTERVAL_MS).unref();
}
