/** Runs the worker as its own process. */
import { serve, SHUTDOWN_DELAY_MS } from '../platform/http/serve.js';
import { runProcess } from '../platform/run-process.js';
import { buildWorkerApp } from './probes.js';
import { createOrderWorker } from './worker.js';

await runProcess('worker', async (config, logger) => {
  const worker = createOrderWorker(config, logger);
  await serve(buildWorkerApp(logger, worker, config.metricsToken), {
    host: config.host,
    port: config.workerPort,
    portVariable: 'WORKER_PORT',
    close: worker.stop,
    delayMs: worker.graceMs + SHUTDOWN_DELAY_MS,
  });
  await worker.run();
});
