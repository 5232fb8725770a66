import assert from 'node:assert/strict';
import { access, chmod, chown, copyFile, mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { canReach } from '../../src/launcher/postgres/account.ts';
import { outsideFolder, placeCluster } from '../../src/launcher/postgres/place.ts';
import {
  folderOf,
  launchStack,
  living,
  pidsOf,
  READY,
  removeFolders,
  stackEnvironment,
  stackOf,
} from '../support/launched-stack.ts';

/** "nobody": every system has it, and it owns nothing. */
const PLAIN_USER = { uid: 65_534, gid: 65_534 };

describe('a data folder that was moved', () => {
  it('does not start with empty databases while its cluster is in the old folder', async () => {
    const env = await stackEnvironment();
    const before = join(folderOf(env), 'before');
    await mkdir(join(before, 'data'), { recursive: true });
    await mkdir(env.DATA_DIR);
    await writeFile(join(env.DATA_DIR, 'postgres-folder'), before);

    await assert.rejects(
      placeCluster(env.DATA_DIR, () => undefined),
      new RegExp(`cp -a ${before} `),
    );
    await removeFolders(env);
  });
});

// Only root can switch users. For any other user, the other launcher tests already cover the non-root case.
if (process.getuid?.() === 0) {
  describe('the embedded stack started by root', function () {
    this.timeout(180_000);

    it('puts Postgres outside a data folder that only root can enter, and prints where', async () => {
      const env = await stackEnvironment();
      const elsewhere = outsideFolder(env.DATA_DIR);
      await chmod(folderOf(env), 0o700);
      const launcher = launchStack(env);

      await launcher.prints(READY);

      const stack = await stackOf(env.DATA_DIR);
      assert.equal(stack.postgresFolder, elsewhere);
      assert.ok(launcher.output().includes(elsewhere));
      process.kill(launcher.pid, 'SIGTERM');
      assert.equal(await launcher.exitCode, 0);
      assert.deepEqual(await living(pidsOf(stack)), []);
      await access(join(elsewhere, 'data', 'PG_VERSION'));
      await removeFolders(env);
    });
  });

  describe('the embedded stack started by a non-root user', function () {
    this.timeout(180_000);
    const checkout = join(import.meta.dirname, '../..');
    let mayEnter = false;

    before(async () => {
      mayEnter = await canReach(PLAIN_USER, checkout);
    });

    it('keeps everything in its data folder', async () => {
      // A non-root user cannot read a checkout in root's home folder, so there the start can only fail.
      const env = await stackEnvironment();
      const folder = folderOf(env);
      const cli = join(folder, 'temporal');
      await copyFile(env['TEMPORAL_CLI_PATH']!, cli);
      await chmod(cli, 0o755);
      await mkdir(env.DATA_DIR);
      for (const path of [folder, env.DATA_DIR]) await chown(path, PLAIN_USER.uid, PLAIN_USER.gid);
      const launcher = launchStack({ ...env, TEMPORAL_CLI_PATH: cli }, PLAIN_USER);

      if (mayEnter) {
        await launcher.prints(READY);
        const stack = await stackOf(env.DATA_DIR);
        assert.equal(stack.postgresFolder, join(env.DATA_DIR, 'postgres'));
        process.kill(launcher.pid, 'SIGTERM');
        assert.equal(await launcher.exitCode, 0);
        assert.deepEqual(await living(pidsOf(stack)), []);
      } else {
        assert.notEqual(await launcher.exitCode, 0);
      }
      await removeFolders(env);
    });
  });
}
