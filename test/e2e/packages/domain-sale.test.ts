import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { acceptsConnections } from '../../../src/launcher/ports.ts';
import { freePort } from '../../../src/platform/http/free-port.ts';
import { copyInstalled, createProject, installExample, runIn } from '../../support/packages.ts';
import type { Project } from '../../support/packages.ts';
import { createDatabase } from '../../support/postgres.ts';
import type { TestDatabase } from '../../support/postgres.ts';
import { startProcess } from '../../support/process.ts';
import type { TestProcess } from '../../support/process.ts';
import { sharedTemporal } from '../../support/temporal.ts';
import { withTestServer } from '../../support/time-skipping-executable.ts';

describe('@order-saga/core, installed in the domain sale,', function () {
  this.timeout(300_000);
  this.bail(true);
  let project: Project;
  let database: TestDatabase;
  let port: number;
  let server: TestProcess | undefined;

  before(async () => {
    [project, database] = await Promise.all([createProject(), createDatabase('payment')]);
    port = await freePort();
    await copyInstalled(project.folder);
    await installExample(project, 'domain-sale');
  });
  after(async () => {
    await server?.stop('SIGKILL');
    await Promise.all([project.remove(), database.drop()]);
  });

  it('takes at most 50 lines with its server', async () => {
    const files = ['workflows.ts', 'activities.ts', 'server.ts'];
    const texts = await Promise.all(files.map((file) => readFile(join(project.folder, file))));

    assert.ok(texts.join('').split('\n').filter(Boolean).length <= 50);
  });

  it('compiles with declarations, and passes the test kit under time skipping', async () => {
    const output = await withTestServer((path) =>
      runIn(project.folder, 'env', `TEST_SERVER=${path}`, 'npm', 'test'),
    );

    assert.match(output, /pass 24\n.* fail 0\n/);
    await runIn(project.folder, 'npx', 'tsc', '--declaration');
  });

  it('sells a name once, and refunds the second buyer', async () => {
    const { address } = await sharedTemporal();
    const env = { DATABASE_URL: database.url, TEMPORAL_ADDRESS: address, PORT: String(port) };
    server = startProcess(process.execPath, ['server.ts'], { cwd: project.folder, env });
    await server.waitUntil(() => acceptsConnections(port));

    const first = await buy('first');
    const second = await buy('second');

    assert.deepEqual([first.status, first.body.result], [201, { ref: 'R1' }]);
    assert.deepEqual(await buy('first'), first);
    assert.deepEqual([second.status, second.body.reason], [422, 'name-taken']);
    const sql =
      "select steps #>> '{0,compensationState}' as credit from saga_instances where id = $1";
    assert.deepEqual((await database.pool.query(sql, [second.body.id])).rows, [{ credit: 'done' }]);
  });

  it('exits on Ctrl-C', async () => {
    await server?.stop('SIGINT');

    assert.equal(server?.child.exitCode, 0);
  });

  async function buy(key: string) {
    const response = await fetch(`http://127.0.0.1:${port}/domains/ada.example`, {
      method: 'POST',
      headers: { 'idempotency-key': key, prefer: 'wait=60' },
    });
    const body = (await response.json()) as { id: string; result?: object; reason?: string };
    return { status: response.status, body };
  }
});
