/** Process: API and worker in one, so that orders use eager workflow start. */
import { serveApi } from './api/serve-api.js';
import { runRole } from './platform/run-process.js';
import { createWorkerRole } from './worker/worker.js';

await runRole('app', async (config, logger) => {
  const worker = createWorkerRole(config, logger);
  await Promise.all([serveApi(config, logger, worker), worker.run()]);
});
