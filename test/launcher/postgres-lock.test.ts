import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, realpath, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { removeStaleLock } from '../../src/launcher/postgres-lock.js';

describe('the lock file of a killed Postgres', () => {
  let folder: string;

  before(async () => {
    folder = await realpath(await mkdtemp(join(tmpdir(), 'order-saga-lock-')));
  });
  after(() => rm(folder, { recursive: true, force: true }));

  it('is removed if another process has reused its pid, but not while a server runs in the folder', async () => {
    await writeFile(join(folder, 'postmaster.pid'), `${process.pid}\n`);
    const server = spawn('sleep', ['60'], { cwd: folder });
    await once(server, 'spawn');

    const whileHeld = await removeStaleLock(folder);
    server.kill();
    await once(server, 'exit');
    const afterwards = await removeStaleLock(folder);

    assert.deepEqual([whileHeld, afterwards], [false, true]);
  });
});
