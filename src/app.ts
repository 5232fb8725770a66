/** Process: API and worker in one, so that orders use eager workflow start. */
import { serveApi } from './api/serve-api.js';
import { runProcess } from './platform/run-process.js';
import { createOrderWorker } from './worker/worker.js';

await runProcess('app', async (config, logger) => {
  const worker = createOrderWorker(config, logger);
  await Promise.all([serveApi(config, logger, worker), worker.run()]);
});
