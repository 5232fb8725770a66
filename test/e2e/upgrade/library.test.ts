import { randomUUID } from 'node:crypto';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { Client, Connection } from '@temporalio/client';
import { build } from 'esbuild';
import { freePort } from '../../../src/platform/http/free-port.ts';
import { createProgram } from '../../faults/program.ts';
import type { Program } from '../../faults/program.ts';
import { ROOT } from '../../support/build.ts';
import { createDatabase } from '../../support/postgres.ts';
import type { TestDatabase } from '../../support/postgres.ts';
import { sharedTemporal } from '../../support/temporal.ts';
import { libraryProject, TRIPS } from './library-project.ts';
import { BUILD_TIMEOUT_MS, releasedBuild, RELEASES } from './released-build.ts';
import { SCENARIOS, tripsApi } from './staged-trips.ts';
import type { StagedTrip, TripScenario, TripsApi } from './staged-trips.ts';

const STORES = {
  'library-tables': 'in the library’s tables',
  'own-table': 'in its own table',
  'own-support-tables': 'in its own table and support tables',
};

for (const release of RELEASES.filter(({ format }) => format >= 2)) {
  describe(`a program that moves from the library of ${release.commit} to the current one,`, () => {
    const stores = new Map<string, { api: TripsApi; staged: Map<TripScenario, StagedTrip> }>();
    const cleanUps: (() => Promise<unknown>)[] = [];

    before(async function () {
      this.timeout(BUILD_TIMEOUT_MS);
      const { address } = await sharedTemporal();
      const connection = Connection.lazy({ address });
      cleanUps.push(() => connection.close());
      const temporal = new Client({ connection });
      const PORT = String(await freePort());
      const urls: Record<string, string> = {};
      for (const kind of Object.keys(STORES)) {
        const { url, pool } = await emptyDatabase();
        urls[kind] = url;
        const api = tripsApi(`http://127.0.0.1:${PORT}/${kind}`, pool, temporal);
        stores.set(kind, { api, staged: new Map() });
      }
      const env = {
        PORT,
        TEMPORAL_ADDRESS: address,
        QUEUE: randomUUID(),
        DATABASES: JSON.stringify(urls),
      };
      const released = await programOn(await releasedBuild(release), env);
      const current = await programOn(ROOT, env);

      await released.start();
      for (const { api, staged } of stores.values()) {
        for (const scenario of SCENARIOS) staged.set(scenario, await api.stage(scenario));
      }
      await released.stop();
      for (const { api, staged } of stores.values()) {
        for (const [scenario, trip] of staged) await api.betweenBuilds(scenario, trip);
      }
      await current.start();
    });
    after(async () => {
      for (const cleanUp of cleanUps.reverse()) await cleanUp();
    });

    for (const [kind, where] of Object.entries(STORES)) {
      describe(`with its sagas ${where},`, () => {
        for (const scenario of SCENARIOS) {
          it(`ends and replays a saga that was ${scenario.name}`, () => {
            const { api, staged } = stores.get(kind)!;
            return api.assertEnds(scenario, staged.get(scenario)!);
          });
        }

        it('runs new sagas of every kind', async () => {
          const { api } = stores.get(kind)!;
          for (const scenario of SCENARIOS) {
            const trip = await api.stage(scenario);
            await api.betweenBuilds(scenario, trip);
            await api.assertEnds(scenario, trip);
          }
        });
      });
    }

    async function emptyDatabase(): Promise<TestDatabase> {
      const database = await createDatabase('orders');
      cleanUps.push(database.drop);
      await database.pool.query('drop schema public cascade; create schema public');
      return database;
    }

    async function programOn(root: string, env: Record<string, string>): Promise<Program> {
      const { folder, remove } = await libraryProject(root);
      const entryPoints = readdirSync(TRIPS).map((file) => join(TRIPS, file));
      await build({ entryPoints, outdir: folder });
      const program = createProgram({
        command: [process.execPath],
        args: [join(folder, 'server.js')],
        env,
        logFile: join(folder, 'server.log'),
        ready: (output) => output.includes('Listening'),
      });
      cleanUps.push(remove, async () => program.running() && program.kill());
      return program;
    }
  });
}
