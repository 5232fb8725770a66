import assert from 'node:assert/strict';
import { join } from 'node:path';
import { parseConfig, processEnvironment } from '../../../src/platform/config/config.ts';
import { connectTemporal } from '../../../src/platform/temporal/connect.ts';
import type { Temporal } from '../../../src/platform/temporal/connect.ts';
import {
  keepRegistering,
  missingSearchAttributes,
  SEARCH_ATTRIBUTES,
} from '../../../src/platform/temporal/search-attributes.ts';
import { temporalChecks } from '../../../src/cli/doctor/temporal-checks.ts';
import { startApi } from '../../api/stack.ts';
import type { ApiStack } from '../../api/stack.ts';
import { built } from '../../support/build.ts';
import { startCloudProxy } from '../../support/cloud.ts';
import { execute, runProcess } from '../../support/process.ts';
import { temporalCli } from '../../support/temporal-cli.ts';
import { sharedTemporal } from '../../support/temporal.ts';
import { until } from '../../support/until.ts';

const MIGRATE = join(import.meta.dirname, '../../../dist/postgres/run-migrations.js');

/** A namespace without search attributes. */
const BARE = 'bare';

/** The command that registers them. */
const BY_HAND = /tcld namespace search-attributes add --namespace bare --search-attribute \w+=/;

describe('a server that denies access to its list of search attributes, as Temporal Cloud does', () => {
  let cloud: Awaited<ReturnType<typeof startCloudProxy>>;
  let temporal: Temporal;
  let api: ApiStack;

  before(async () => {
    cloud = await startCloudProxy((await sharedTemporal()).address);
    temporal = connectTemporal({ connectionOptions: { address: cloud.address } });
    api = await startApi({ temporalAddress: cloud.address });
    await api.startWorker();
  });
  after(async () => {
    await Promise.all([api.stop(), temporal.close()]);
    cloud.close();
  });

  it('is ready, and takes orders', async () => {
    assert.equal((await api.post()).status, 201);
    await until(async () => (await api.get('/readyz')).status === 200);
  });

  it('spends hardly any list calls on probes', async () => {
    const [before, begunMs] = [cloud.calls.length, Date.now()];

    for (let probes = 0; probes < 50; probes += 1)
      assert.equal((await api.get('/readyz')).status, 200);

    const spent = cloud.calls
      .slice(before)
      .filter((method) => /^(Count|DescribeTaskQueue)/.test(method));
    assert.ok(spent.length <= 3 + (Date.now() - begunMs) / 5_000, spent.join());
  });

  it('makes the worker, doctor and migrate report missing attributes, with the command to add them', async () => {
    const { address } = await sharedTemporal();
    const { path } = await temporalCli();
    await execute(path, [
      ...['operator', 'namespace', 'create', '--namespace', BARE, '--address', address],
    ]);
    const { client } = temporal;
    const looksFor = (namespace: string) =>
      missingSearchAttributes(client.connection, namespace).catch(() => undefined);
    // A new namespace takes some seconds to reach all of the server's services.
    await until(async () => (await looksFor(BARE))?.length === SEARCH_ATTRIBUTES.length);
    const said: string[] = [];
    const say = (...args: readonly unknown[]): void => void said.push(args.join(' '));

    const { signal } = new AbortController();
    await keepRegistering(client.connection, BARE, { warn: say, error: say }, signal);
    const checks = await Promise.all(temporalChecks(client, BARE, parseConfig({})));
    const migrated = await migrate(BARE);

    assert.equal(said.length, 1);
    assert.match(said[0]!, BY_HAND);
    const found = checks.find(({ name }) => name === 'search attributes');
    assert.equal(found?.state, 'fail');
    assert.match(found.todo ?? '', BY_HAND);
    assert.equal(migrated.code, 1);
    assert.match(migrated.output, BY_HAND);
  });

  it('lets migrate succeed if the attributes exist', async () => {
    assert.equal((await migrate('default')).code, 0);
  });

  async function migrate(namespace: string) {
    await built();
    const { exitCode, stderr } = await runProcess(process.execPath, [MIGRATE], {
      env: {
        PATH: processEnvironment()['PATH'],
        DATABASE_URL: api.database.url,
        TEMPORAL_ADDRESS: cloud.address,
        TEMPORAL_NAMESPACE: namespace,
      },
    });
    return { code: exitCode, output: stderr };
  }
});
