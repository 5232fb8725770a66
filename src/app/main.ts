/** Process: API and worker in one, which saves memory and the notification's trip through Postgres. */
import { serveApi } from '../api/api-role.js';
import { runRole } from '../platform/run-role.js';
import { createWorkerRole } from '../worker/worker.js';

await runRole('app', async (config, logger) => {
  const worker = createWorkerRole(config, logger);
  await Promise.all([serveApi(config, logger, worker), worker.run()]);
});
