import assert from 'node:assert/strict';
import { mkdtemp, readdir, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Connection } from '@temporalio/client';
import Database from 'libsql';
import { startTemporal } from '../../src/embedded/temporal.js';
import { freePort } from '../../src/http/free-port.js';
import { temporalCli } from '../support/temporal.js';

describe("the database of Temporal's server", () => {
  let folder: string;

  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'order-saga-temporal-'));
  });
  after(() => rm(folder, { recursive: true, force: true }));

  it('is made anew where its first start was cut short, and is kept from then on', async () => {
    const dbFilename = join(folder, 'temporal.db');
    await writeFile(dbFilename, 'half a schema');
    await writeFile(`${dbFilename}.unfinished`, '');

    await startAndStop(dbFilename);
    const { ino } = await stat(dbFilename);
    await startAndStop(dbFilename);

    assert.equal((await stat(dbFilename)).ino, ino);
    assert.ok(!(await readdir(folder)).includes('temporal.db.unfinished'));
  });

  it('has the indexes that searches for orders need, and no others', async () => {
    const dbFilename = join(folder, 'new.db');
    let attributeColumns: string[] = [];
    await startAndStop(dbFilename, async (address) => {
      const connection = await Connection.connect({ address });
      const { config } = await connection.workflowService.describeNamespace({
        namespace: 'default',
      });
      attributeColumns = Object.keys(config?.customSearchAttributeAliases ?? {});
      await connection.close();
    });

    const database = new Database(dbFilename);
    const indexes = database
      .prepare("select * from pragma_index_list('executions_visibility')")
      .all();
    // As the server asks: the newest first, and none of its own workflows.
    const planOf = (column: string): unknown =>
      database
        .prepare(
          `explain query plan select * from executions_visibility
           where namespace_id = 'a' and TemporalNamespaceDivision is null and ${column} = 'b'
           order by coalesce(close_time, '9999-12-31 23:59:59+00:00') desc, start_time desc, run_id`,
        )
        .all();
    assert.equal(attributeColumns.length, 2);
    const searched = [...attributeColumns, 'workflow_id', 'status', 'TemporalScheduledById'];
    for (const column of searched) {
      assert.match(JSON.stringify(planOf(column)), new RegExp(`USING INDEX .* AND ${column}=`));
    }
    // Beside them the primary key, and that of the newest.
    assert.equal(indexes.length, searched.length + 2);
    database.close();
  });

  it('has both ways out named where the server can not go on with it', async () => {
    const dbFilename = join(folder, 'of-another-release.db');
    await writeFile(dbFilename, ''); // which has no table yet

    await assert.rejects(
      startAndStop(dbFilename),
      /set TEMPORAL_CLI_PATH to that one, or move .*of-another-release\.db\* away/,
    );
  });

  async function startAndStop(
    dbFilename: string,
    use?: (address: string) => Promise<void>,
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
      await use?.(server.address);
    } finally {
      await server.stop();
    }
  }
});
