/**
 * Builds a checkout that has no build yet. It is also the `prepare` script, which is the only one that npm runs before
 * it packs a git dependency. It does nothing without the compiler: in an installed package, or after `--omit=dev`.
 */
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';

const root = new URL('..', import.meta.url);
const has = (path) => existsSync(new URL(path, root));

if (!has('dist/tools/cli/main.js') && has('src') && has('node_modules/typescript')) {
  process.stderr.write('Building Order Saga, once …\n');
  // Standard output is for the command's result.
  const { status } = spawnSync('npm run --silent build', {
    cwd: root,
    shell: true,
    stdio: ['ignore', 2, 2],
  });
  if (status !== 0) process.exit(2);
}
