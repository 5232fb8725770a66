/**
 * Builds a checkout during an install, or if it has no build. A command only warns of an old build, because a stack may
 * be running from it and the source may be half edited.
 *
 * It is also the `prepare` script, the only one that npm runs before it packs a git dependency.
 */
import './check-node.js';
import { spawnSync } from 'node:child_process';
import { hasTools, INSTALL_TOOLS, isBuildCurrent, isBuilt, isCheckout, ROOT } from './checkout.js';

// `npx` in a checkout runs `prepare` too, before each command.
const isInstall =
  process.env.npm_lifecycle_event === 'prepare' && process.env.npm_command !== 'exec';

if (isCheckout()) {
  if ((isInstall || !isBuilt()) && hasTools()) build();
  else if (isBuilt()) warnIfOld();
  // npm sets this while it prepares a git dependency. Under --global it fails to install the compiler for that.
  else if (process.env._PACOTE_NO_PREPARE_ !== undefined) {
    process.stderr.write(
      'npm cannot build a git URL during a global install. Run "npm pack <git URL>", then "npm install --global <tarball>".\n',
    );
    process.exit(2);
  }
}

function build() {
  process.stderr.write('Building Order Saga …\n');
  // Standard output is for the command's result.
  const { status } = spawnSync('npm run --silent build', {
    cwd: ROOT,
    shell: true,
    stdio: ['ignore', 2, 2],
  });
  if (status !== 0) process.exit(2);
}

function warnIfOld() {
  if (isBuildCurrent()) return;
  const advice = hasTools() ? 'Run "npm run build", or "npm ci" after a pull.' : INSTALL_TOOLS;
  process.stderr.write(
    `warning: The build is old: src has changed since, so the earlier code runs. ${advice}\n`,
  );
}
