import { processEnvironment } from '../platform/config.js';
import type { Environment } from '../platform/config.js';
import { runCommandLine } from './run.js';

const SIGNALS = ['SIGINT', 'SIGTERM'] as const;

const SHELL_CHECK_INTERVAL_MS = 200;

/** Runs a command line with this process's environment, streams and signals, and sets its exit code. */
export async function runCli(args: readonly string[]): Promise<void> {
  const { stdout, stderr } = process;
  const env = processEnvironment();
  const interrupted = new AbortController();
  const interrupt = (): void => interrupted.abort();
  // A reader such as `head` closes the pipe once it has enough.
  const quit = (): never => process.exit(0);
  for (const signal of SIGNALS) process.once(signal, interrupt);
  stdout.on('error', quit);
  stopWithNpm(env);

  const exitCode = await runCommandLine(args, {
    env,
    stdout,
    stderr,
    interrupted: interrupted.signal,
    removeHandlers: () => {
      for (const signal of SIGNALS) process.off(signal, interrupt);
      stdout.off('error', quit);
    },
  });
  // `start <process>` returns while its server runs, and the server may have set a code.
  if (exitCode !== 0) process.exitCode = exitCode;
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
