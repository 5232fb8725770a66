/** Runs the worker as its own process. */
import { serve, SHUTDOWN_DELAY_MS } from '../platform/http/serve.js';
import { runRole } from '../platform/run-process.js';
import { buildWorkerApp } from './probes.js';
import { createWorkerRole } from './worker.js';

await runRole('worker', async (config, logger) => {
  const worker = createWorkerRole(config, logger);
  await serve(buildWorkerApp(logger, worker, config.metricsToken), {
    host: config.host,
    port: config.workerPort,
    portVariable: 'WORKER_PORT',
    close: worker.stop,
    delayMs: worker.graceMs + SHUTDOWN_DELAY_MS,
  });
  await worker.run();
});
