import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { Client, Connection } from '@temporalio/client';
import { freePort } from '../../../src/platform/http/free-port.ts';
import type { SagaView } from '../../../src/saga/client/index.ts';
import { copyInstalled, createProject, installExample, runIn } from '../../support/packages.ts';
import type { Project } from '../../support/packages.ts';
import { createDatabase } from '../../support/postgres.ts';
import type { TestDatabase } from '../../support/postgres.ts';
import { startProcess } from '../../support/process.ts';
import type { TestProcess } from '../../support/process.ts';
import { resetToStart } from '../../support/reset.ts';
import { sharedTemporal } from '../../support/temporal.ts';
import { until } from '../../support/until.ts';

interface Booking {
  readonly ref: string;
  readonly isLive: boolean;
}
interface References {
  readonly flight: string;
  readonly hotel: string;
  readonly tickets: string[];
  readonly car: string | null;
}

const GROUP = { passengers: ['Ada', 'Zoë', 'Bo Li'] };
const OPERATOR = { authorization: 'Bearer secret' };

describe('@order-saga/core, installed in the trip example,', function () {
  // The kit checks 73 failure points, which can take over 7 minutes beside the other groups.
  this.timeout(900_000);
  this.bail(true);
  let project: Project;
  let database: TestDatabase;
  let connection: Connection;
  let client: Client;
  let env: Record<string, string>;
  let server: TestProcess | undefined;
  let vendor: TestProcess | undefined;

  before(async () => {
    [project, database] = await Promise.all([createProject(), createDatabase('payment')]);
    const { address } = await sharedTemporal();
    connection = await Connection.connect({ address });
    client = new Client({ connection });
    env = {
      DATABASE_URL: database.url,
      TEMPORAL_ADDRESS: address,
      OPERATOR_TOKEN: 'secret',
      PORT: String(await freePort()),
      VENDOR_PORT: String(await freePort()),
    };
    // npm then removes what the example does not need. core.test.ts installs from nothing.
    await copyInstalled(project.folder);
    await installExample(project, 'trip');
  });
  afterEach(function () {
    if (this.currentTest?.state === 'failed') process.stderr.write(server?.output() ?? '');
  });
  after(async () => {
    await Promise.all([server?.stop('SIGKILL'), vendor?.stop('SIGKILL'), connection.close()]);
    await Promise.all([project.remove(), database.drop()]);
  });

  it('compiles without Fastify, and passes the test kit', async () => {
    const variables = Object.entries(env).map(([name, value]) => `${name}=${value}`);

    assert.match(
      await runIn(project.folder, 'env', ...variables, 'npm', 'test'),
      /pass 73\n.* fail 0\n/,
    );
    assert.equal(existsSync(join(project.folder, 'node_modules/fastify')), false);
  });

  it('books once for duplicate requests, and returns the references', async () => {
    vendor = startProcess(process.execPath, ['vendor.ts'], { cwd: project.folder, env });
    await start();

    const responses = await Promise.all(Array.from({ length: 10 }, () => post('twice')));

    assert.equal(new Set(responses.map(({ text }) => text)).size, 1);
    await assertBooked(responses[0]!, 4);
  });

  it('goes without a car, but not without a hotel', async () => {
    await assertBooked(await post('no-car', { city: 'Venice' }), 3);

    const { status, id, reason } = await post('no-hotel', { city: 'Atlantis' });

    assert.deepEqual(
      [status, reason, await bookingsOf(id)],
      [422, 'sold-out', { made: 1, live: [] }],
    );
  });

  it('survives kill -9 between the vendor’s booking and its record', async () => {
    const id = await interrupt('killed', () => server!.stop('SIGKILL'));
    await start();

    await assertBooked(await post('killed'), 4, id);
  });

  it('leaks no booking after a terminate', async () => {
    const id = await interrupt('terminated', async (workflowId) => {
      await client.workflow.getHandle(workflowId).terminate();
      await server!.stop('SIGKILL');
    });
    await start();

    assert.equal((await post('terminated')).status, 422);
    assert.deepEqual((await bookingsOf(id)).live, []);
  });

  it('waits for an approval, and books nothing twice after a reset', async () => {
    const { status, id } = await post('group', GROUP);
    const path = `/ops/bookTrip/me/${id}`;
    assert.deepEqual([status, (await fetch(urlOf(path))).status], [202, 403]);
    const view = (await (
      await fetch(urlOf(path), { headers: OPERATOR })
    ).json()) as SagaView<unknown>;

    await resetToStart(client, view.workflowId);
    await fetch(urlOf(`/trips/${id}/approve`), { method: 'POST', headers: OPERATOR });

    await client.workflow.result(view.workflowId);
    await assertBooked(await post('group', GROUP), 6);
  });

  it('exits on Ctrl-C', async () => {
    await server?.stop('SIGINT');

    assert.equal(server?.child.exitCode, 0);
  });

  const urlOf = (path: string, port = env['PORT']!) => `http://127.0.0.1:${port}${path}`;
  const fromVendor = async <T>(path: string) =>
    (await (await fetch(urlOf(path, env['VENDOR_PORT']))).json()) as T;

  async function start(): Promise<void> {
    server = startProcess(process.execPath, ['server.ts'], { cwd: project.folder, env });
    await server.prints('Listening on');
  }

  /** Runs `act` while the vendor has booked, and the results wait to be stored. They never are. */
  async function interrupt(
    key: string,
    act: (workflowId: string) => Promise<unknown>,
  ): Promise<string> {
    const { pool } = database;
    await pool.query(`
      create or replace function hold() returns trigger language plpgsql as 'begin perform pg_sleep(60); return null; end';
      create trigger hold before update of result on saga_remote_calls for each row execute function hold()`);
    const { id } = await post(key, {}, 'respond-async');
    const held =
      "from pg_stat_activity where datname = current_database() and wait_event = 'PgSleep'";
    await until(async () => ((await pool.query(`select ${held}`)).rowCount ?? 0) >= 2);
    const sql = 'select workflow_id from saga_instances where id = $1';
    await act((await pool.query<{ workflow_id: string }>(sql, [id])).rows[0]!.workflow_id);
    await pool.query(`select pg_terminate_backend(pid) ${held}`);
    await pool.query('drop trigger hold on saga_remote_calls');
    return id;
  }

  async function post(key: string, fields: object = {}, prefer = 'wait=60') {
    const headers = { 'idempotency-key': key, 'content-type': 'application/json', prefer };
    const body = JSON.stringify({
      email: 'ada@example.com',
      city: 'Rome',
      passengers: ['Ada'],
      ...fields,
    });
    const response = await fetch(urlOf('/trips'), { method: 'POST', headers, body });
    const text = await response.text();
    const json = JSON.parse(text) as { id: string; reason?: string; result?: References };
    return { ...json, status: response.status, text };
  }

  async function bookingsOf(id: string) {
    const all = await fromVendor<Booking[]>(`/bookings?reference=${id}`);
    return { made: all.length, live: all.flatMap(({ ref, isLive }) => (isLive ? ref : [])).sort() };
  }

  /** The vendor has exactly the bookings of the response, and has sent its mail. */
  async function assertBooked(
    response: Awaited<ReturnType<typeof post>>,
    made: number,
    id = response.id,
  ) {
    assert.deepEqual([response.status, response.id], [201, id]);
    const references = Object.values(response.result!).flat().filter(Boolean).sort();
    assert.deepEqual(await bookingsOf(id), { made, live: references });
    await until(async () => `after-${id}:mail` in (await fromVendor<object>('/mails')));
  }
});
