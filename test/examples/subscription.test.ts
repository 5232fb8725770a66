import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Client, Connection } from '@temporalio/client';
import { freePort } from '../../src/platform/http/free-port.js';
import { workflowIdFor } from '../../src/saga/client/index.js';
import { createDatabase } from '../support/postgres.js';
import type { TestDatabase } from '../support/postgres.js';
import { resetToStart } from '../support/reset.js';
import { blocksOf, openShell } from '../support/shell.js';
import { sharedTemporal } from '../support/temporal.js';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const [START = '', CURL = ''] = blocksOf(readFileSync(join(ROOT, 'docs/library.md'), 'utf8'));

describe('the subscription example', function () {
  this.timeout(120_000);
  let database: TestDatabase;
  let server: ChildProcess | undefined;
  let url: string;
  let log = '';

  before(async () => {
    database = await createDatabase('payment');
  });
  afterEach(function () {
    if (this.currentTest?.state === 'failed') process.stderr.write(log);
  });
  after(async () => {
    if (server?.pid !== undefined && server.exitCode === null) {
      // All of them: npx does not pass a signal on.
      process.kill(-server.pid, 'SIGTERM');
      await once(server, 'close');
    }
    await database.drop();
  });

  it('starts as the page says', async () => {
    const { address } = await sharedTemporal();
    const port = String(await freePort());
    const command = START.replace(/DATABASE_URL=\S+ TEMPORAL_ADDRESS=\S+ /, 'exec ');
    assert.notEqual(command, START);
    server = spawn('sh', ['-c', command], {
      cwd: ROOT,
      env: {
        PATH: process.env['PATH'],
        HOME: process.env['HOME'],
        DATABASE_URL: database.url,
        TEMPORAL_ADDRESS: address,
        PORT: port,
      },
      stdio: ['ignore', 'pipe', 'pipe'],
      detached: true,
    });
    server.stderr?.on('data', (text: Buffer) => (log += text.toString()));
    url = `http://127.0.0.1:${port}/subscriptions`;

    const [line] = (await once(server.stdout!, 'data')) as [Buffer];

    assert.equal(line.toString(), `listening on ${port}\n`);
  });

  it('responds as the page says', async () => {
    const said = await openShell({}).paste(CURL.replace(/http:\S+/, url));
    const again = await openShell({}).paste(CURL.replace(/http:\S+/, url));

    assert.match(said, /^HTTP\/1\.1 201 /);
    assert.equal(bodyOf(again), bodyOf(said));
    assert.equal((await post('first', 'basic')).status, 409);
  });

  it('makes one subscription of a crowd under a key', async () => {
    const answers = await Promise.all(Array.from({ length: 20 }, () => post('crowd', 'pro')));

    assert.deepEqual([...new Set(answers.map(({ status }) => status))], [201]);
    assert.equal(new Set(answers.map(({ body }) => body)).size, 1);
    assert.deepEqual(await effectsOf(answers[0]!.body), [
      ['account', false],
      ['charge', false],
    ]);
  });

  it('compensates a rejected subscription', async () => {
    const { status, body } = await post('refused', 'gone');

    assert.equal(status, 422);
    assert.deepEqual(await effectsOf(body), [['charge', true]]);
  });

  it('keeps a subscription whose workflow is reset and cancelled', async () => {
    const first = await post('reset', 'pro');
    const connection = await Connection.connect(await sharedTemporal());
    const client = new Client({ connection });
    const workflowId = workflowIdFor('subscription-', {
      tenant: 'me',
      scope: 'POST:/subscriptions',
      key: 'reset',
    });
    await client.workflow.result(workflowId);

    // While the worker is stopped, so that the new run begins with the cancel.
    process.kill(-server!.pid!, 'SIGSTOP');
    try {
      await resetToStart(client, workflowId);
      await client.workflow.getHandle(workflowId).cancel();
    } finally {
      process.kill(-server!.pid!, 'SIGCONT');
    }
    const outcome: unknown = await client.workflow.result(workflowId);
    await connection.close();

    assert.deepEqual(outcome, { answerVersion: 1, status: 'confirmed' });
    assert.deepEqual(await post('reset', 'pro'), first);
    assert.deepEqual(await effectsOf(first.body), [
      ['account', false],
      ['charge', false],
    ]);
  });

  async function post(key: string, plan: string) {
    const headers = {
      'idempotency-key': key,
      'content-type': 'application/json',
      prefer: 'wait=60',
    };
    const response = await fetch(url, { method: 'POST', headers, body: JSON.stringify({ plan }) });
    return { status: response.status, body: await response.text() };
  }

  /** The calls that were made for a subscription, and whether each is undone. */
  async function effectsOf(body: string) {
    const { id } = JSON.parse(body) as { id: string };
    const { rows } = await database.pool.query<{ key: string; is_undone: boolean }>(
      `select key, reversal_key is not null as is_undone from effects left join reversals using (key)
       where key like $1 and kind = 'applied' order by key`,
      [`${id}:%`],
    );
    return rows.map(({ key, is_undone: isUndone }) => [key.slice(id.length + 1), isUndone]);
  }
});

const bodyOf = (answer: string): string => answer.slice(answer.indexOf('\r\n\r\n'));
