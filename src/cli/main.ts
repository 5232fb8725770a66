/** Process: `order-saga`. */
import { fileURLToPath } from 'node:url';
import { processEnvironment } from '../platform/config.js';
import type { Successor } from './api.js';
import { stopWithNpm } from './npm-shell.js';
import { runCommandLine } from './run.js';

const SIGNALS = ['SIGINT', 'SIGTERM'] as const;

const interrupted = new AbortController();
const interrupt = (): void => interrupted.abort();
// Whoever reads a part only, such as `head`, has had enough.
const quit = (): never => process.exit(0);
for (const signal of SIGNALS) process.once(signal, interrupt);
process.stdout.on('error', quit);

const { stdout, stderr } = process;
const env = processEnvironment();
stopWithNpm(env);
let successor: Successor | undefined;
process.exitCode = await runCommandLine(process.argv.slice(2), {
  env,
  stdout,
  stderr,
  interrupted: interrupted.signal,
  handOver: (program) => (successor = program),
});
if (successor !== undefined) await become(successor);

/** Runs a program in this process as if `node` had started it. */
async function become({ script, args }: Successor): Promise<void> {
  for (const signal of SIGNALS) process.off(signal, interrupt);
  stdout.off('error', quit);
  process.argv = [process.execPath, fileURLToPath(script), ...args];
  await import(script.href);
}
