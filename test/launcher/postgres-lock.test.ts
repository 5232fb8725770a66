import assert from 'node:assert/strict';
import { once } from 'node:events';
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { temporaryFolder } from '../support/cleanup.js';
import { removeStaleLock } from '../../src/launcher/postgres/lock.js';
import { startProcess } from '../support/process.js';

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
