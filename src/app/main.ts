/**
 * Process: API and worker in one, the shortest way for an order: Temporal hands its first task over with the start,
 * which spares the way through a poll.
 */
import { serveApi } from '../api/api-role.js';
import { runRole } from '../platform/run-role.js';
import { createWorkerRole } from '../worker/worker.js';

await runRole('app', async (config, logger) => {
  const worker = createWorkerRole(config, logger);
  await Promise.all([serveApi(config, logger, worker), worker.run()]);
});
