import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { createClientStore } from '../../../src/platform/client-store.js';
import { freePort } from '../../../src/platform/http/free-port.js';
import { digestOfToken } from '../../../src/platform/tokens.js';
import { command } from '../../cli/command.js';
import { createDatabase } from '../../support/postgres.js';
import type { TestDatabase } from '../../support/postgres.js';
import { runProcess, startProcess } from '../../support/process.js';
import { sharedTemporal } from '../../support/temporal.js';
import { BUILD_TIMEOUT_MS, releasedBuild, RELEASES } from './released-build.js';

const LIMITS = [['--read-only'], ['--tenant', 'acme']];

for (const release of RELEASES.filter(({ level }) => level < 3)) {
  describe(`a limited token, in the hands of ${release.commit},`, () => {
    let database: TestDatabase;
    let dist: string;
    const clients = async (...args: string[]): Promise<string> =>
      (
        await command({ DATABASE_URL: database.url }, ['clients', ...args, '--operator'])
      ).out.trim();
    const releasedClients = (...args: string[]) =>
      runProcess(process.execPath, [join(dist, 'clients/main.js'), ...args, '--operator'], {
        env: { DATABASE_URL: database.url },
      });

    before(async function () {
      this.timeout(BUILD_TIMEOUT_MS);
      dist = join(await releasedBuild(release), 'dist');
      database = await createDatabase('orders');
    });
    after(() => database.drop());

    it('is rejected by its API, which accepts a full token', async () => {
      const [port, nowhere] = [await freePort(), `http://127.0.0.1:${await freePort()}`];
      const api = startProcess(process.execPath, [join(dist, 'api/server.js')], {
        env: {
          DATABASE_URL: database.url,
          TEMPORAL_ADDRESS: (await sharedTemporal()).address,
          PORT: String(port),
          API_KEYS: `acme:${randomUUID()}`,
          TASK_QUEUE: randomUUID(),
          PAYMENT_URL: nowhere,
          INVENTORY_URL: nowhere,
        },
      });
      const statusFor = async (token: string): Promise<number> => {
        const headers = { authorization: `Bearer ${token}` };
        const url = `http://127.0.0.1:${port}/orders?status=needs_attention`;
        return (await fetch(url, { headers })).status;
      };
      try {
        const full = await clients('add', randomUUID());
        await api.waitUntil(async () => (await statusFor(full).catch(() => 0)) === 200);

        for (const limit of LIMITS) {
          const token = await clients('add', randomUUID(), ...limit);
          assert.match(token, /^osaga_/);
          assert.equal(await statusFor(token), 401);
        }
      } finally {
        await api.stop();
      }
    });

    it('is not rotated by its command', async () => {
      for (const limit of LIMITS) {
        const name = randomUUID();
        await clients('add', name, ...limit);

        const { exitCode, stdout, stderr } = await releasedClients('rotate', name);

        assert.deepEqual([exitCode, stdout], [1, '']);
        assert.match(stderr, /no operator/);
      }
    });

    it('stays limited in a rotation after its command has added a full token of that name', async () => {
      await clients('add', 'ada', '--read-only');
      assert.equal((await releasedClients('add', 'ada')).exitCode, 0);

      const token = await clients('rotate', 'ada');

      const found = await createClientStore(database.pool).find(digestOfToken(token));
      assert.equal(found?.readOnly, true);
    });
  });
}
