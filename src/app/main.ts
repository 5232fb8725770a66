/** Process: API and worker in one, so that orders use eager workflow start. */
import { serveApi } from '../api/api-role.js';
import { runRole } from '../platform/run-role.js';
import { createWorkerRole } from '../worker/worker.js';

await runRole('app', async (config, logger) => {
  const worker = createWorkerRole(config, logger);
  await Promise.all([serveApi(config, logger, worker), worker.run()]);
});
