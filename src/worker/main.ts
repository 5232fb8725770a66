/** Runs the worker as its own process. */
import type { FastifyBaseLogger } from 'fastify';
import { createHttpApp, unavailable } from '../platform/http/app.ts';
import type { HttpApp } from '../platform/http/app.ts';
import { sendProblem } from '../platform/http/problem.ts';
import { serve, SHUTDOWN_DELAY_MS } from '../platform/http/serve.ts';
import { addStartupRoute } from '../platform/http/startup-route.ts';
import { addMetricsRoute } from '../platform/metrics/route.ts';
import { runProcess } from '../platform/process/run-process.ts';
import { createOrderWorker } from './worker.ts';
import type { OrderWorker } from './worker.ts';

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
