import type { Environment } from '../platform/config.js';

const CHECK_INTERVAL_MS = 200;

/**
 * `npx` and `npm run` start a command through `sh`, and forward SIGTERM only to that shell. Debian's `sh` dies without
 * passing it on. So when the shell is gone, this process sends itself the signal.
 */
export function stopWithNpm(env: Environment): void {
  const script = env['npm_lifecycle_script'] ?? '';
  // A single "&" leaves the command running on purpose.
  if (!/(^|&&)\s*['"]?order-saga\b/.test(script) || /(?<![&>])&(?!&)/.test(script)) return;
  const shell = process.ppid;
  const timer = setInterval(() => {
    if (process.ppid === shell) return;
    clearInterval(timer);
    process.kill(process.pid, 'SIGTERM');
  }, CHECK_INTERVAL_MS).unref();
}
