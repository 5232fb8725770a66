import assert from 'node:assert/strict';
import { chmod, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { temporaryFolder } from '../support/cleanup.ts';
import { startTemporal } from '../../src/launcher/temporal/server.ts';
import { freePort } from '../../src/platform/http/free-port.ts';
import { temporalCli } from '../support/temporal-cli.ts';

describe("the database of Temporal's server", () => {
  let folder: string;

  before(() => {
    folder = temporaryFolder('temporal');
  });
  after(() => rm(folder, { recursive: true, force: true }));

  it('is created again after an interrupted first start, and then kept', async () => {
    const dbFilename = join(folder, 'temporal.db');
    await writeFile(dbFilename, 'half a schema');
    await writeFile(`${dbFilename}.unfinished`, '');

    await startAndStop(dbFilename);
    const { ino } = await stat(dbFilename);
    await startAndStop(dbFilename);

    assert.equal((await stat(dbFilename)).ino, ino);
    assert.ok(!(await readdir(folder)).includes('temporal.db.unfinished'));
  });

  it('gets an error that names both fixes if the server cannot use it', async () => {
    const dbFilename = join(folder, 'of-another-release.db');
    await writeFile(dbFilename, ''); // A database without tables.

    await assert.rejects(
      startAndStop(dbFilename),
      /set TEMPORAL_CLI_PATH to that one, or move .*of-another-release\.db\* away/,
    );
  });

  it('records its server, and is not opened by an older one', async () => {
    const dbFilename = join(folder, 'versioned.db');
    const { serverVersion } = await temporalCli();
    await startAndStop(dbFilename);
    assert.equal(await readFile(`${dbFilename}.version`, 'utf8'), `${serverVersion}\n`);
    await writeFile(`${dbFilename}.version`, '99.0.0\n');
    const before = await readFile(dbFilename);

    await assert.rejects(
      startAndStop(dbFilename),
      /is older than 99\.0\.0, which wrote .*versioned\.db/,
    );

    assert.ok(before.equals(await readFile(dbFilename)));
    assert.equal(await readFile(`${dbFilename}.version`, 'utf8'), '99.0.0\n');
  });

  it('is for its owner only, and a start corrects older files', async () => {
    const dbFilename = join(folder, 'private.db');
    const files = ['', '-wal', '-shm', '.old'].map((end) => `${dbFilename}${end}`);
    const assertPrivate = async () => {
      for (const file of files) assert.equal((await stat(file)).mode & 0o777, 0o600, file);
    };
    await writeFile(`${dbFilename}.old`, '', { mode: 0o644 });

    await startAndStop(dbFilename, assertPrivate);
    await chmod(dbFilename, 0o644);
    await startAndStop(dbFilename, assertPrivate);
  });

  async function startAndStop(
    dbFilename: string,
    whileRunning?: () => Promise<void>,
  ): Promise<void> {
    const server = await startTemporal({
      cliPath: (await temporalCli()).path,
      port: await freePort(),
      namespace: 'default',
      dbFilename,
      logFile: join(folder, 'temporal.log'),
      env: { HOME: folder },
    });
    try {
      await whileRunning?.();
    } finally {
      await server.stop();
    }
  }
});
