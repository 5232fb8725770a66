/** Process: API and worker in one, so that orders use eager workflow start. */
import { serveApi } from './api/serve-api.ts';
import { runProcess } from './platform/process/run-process.ts';
import { createOrderWorker } from './worker/worker.ts';

await runProcess('app', async (config, logger) => {
  const worker = createOrderWorker(config, logger);
  await Promise.all([serveApi(config, logger, worker), worker.run()]);
});
