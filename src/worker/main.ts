/** Runs the worker as its own process. */
import type { FastifyBaseLogger } from 'fastify';
import { createHttpApp, unavailable } from '../platform/http/app.js';
import type { HttpApp } from '../platform/http/app.js';
import { sendProblem } from '../platform/http/problem.js';
import { serve, SHUTDOWN_DELAY_MS } from '../platform/http/serve.js';
import { addStartupRoute } from '../platform/http/startup-route.js';
import { addMetricsRoute } from '../platform/metrics/route.js';
import { runProcess } from '../platform/run-process.js';
import { createOrderWorker } from './worker.js';
import type { OrderWorker } from './worker.js';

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

/** The liveness, startup, readiness and metrics routes of a worker that runs in its own process. */
function buildWorkerApp(
  logger: FastifyBaseLogger,
  worker: Pick<OrderWorker, 'checkStartup' | 'isRunning' | 'metrics'>,
  metricsToken: string | undefined,
): HttpApp {
  return createHttpApp(logger, (app) => {
    app.get('/healthz', () => ({ status: 'alive' }));
    addStartupRoute(app, worker.checkStartup);
    app.get('/readyz', (_request, reply) => {
      if (worker.isRunning()) return reply.send({ status: 'ready' });
      return sendProblem(reply, unavailable('not-ready'));
    });
    addMetricsRoute(app, { token: metricsToken, sources: [worker.metrics] });
  });
}
