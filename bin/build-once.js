/**
 * Builds a checkout that has no build yet. It is also the `prepare` script, the only one that npm runs before it packs
 * a git dependency. It does nothing in an installed package, or without the compiler, as after `npm ci --omit=dev`.
 */
import './check-node.js';
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';

const root = new URL('..', import.meta.url);
const has = (path) => existsSync(new URL(path, root));

if (has('src') && !has('dist/cli/main.js')) {
  if (has('node_modules/typescript')) build();
  // npm sets this while it prepares a git dependency. Under --global it fails to install the compiler for that.
  else if (process.env._PACOTE_NO_PREPARE_ !== undefined) {
    process.stderr.write(
      'npm cannot build a git URL during a global install. Run "npm pack <git URL>", then "npm install --global <tarball>".\n',
    );
    process.exit(2);
  }
}

function build() {
  process.stderr.write('Building Order Saga, once …\n');
  const { status } = spawnSync('npm run --silent build', {
    cwd: root,
    shell: true,
    // Standard output is for the command's result.
    stdio: ['ignore', 2, 2],
  });
  if (status !== 0) process.exit(2);
}
