import assert from 'node:assert/strict';
import { once } from 'node:events';
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { temporaryFolder } from '../support/cleanup.ts';
import { removeStaleLock } from '../../src/launcher/postgres/lock.ts';
import { startProcess } from '../support/process.ts';

describe('the lock file of a killed Postgres', () => {
  let folder: string;

  before(() => {
    folder = temporaryFolder('lock');
  });
  after(() => rm(folder, { recursive: true, force: true }));

  it('is removed if another process has reused its pid, but not while a server runs in the folder', async () => {
    await writeFile(join(folder, 'postmaster.pid'), `${process.pid}\n`);
    const server = startProcess('sleep', ['60'], { cwd: folder });
    await once(server.child, 'spawn');

    const whileHeld = await removeStaleLock(folder);
    await server.stop();
    const afterwards = await removeStaleLock(folder);

    assert.deepEqual([whileHeld, afterwards], [false, true]);
  });
});
