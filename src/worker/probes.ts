import type { FastifyBaseLogger } from 'fastify';
import { createHttpApp, unavailable } from '../platform/http/app.js';
import type { HttpApp } from '../platform/http/app.js';
import { sendProblem } from '../platform/http/problem.js';
import { addStartupRoute } from '../platform/http/startup-route.js';
import { addMetricsRoute } from '../platform/metrics/route.js';
import type { OrderWorker } from './worker.js';

/** The liveness, startup, readiness and metrics routes of a worker that runs in its own process. */
export function buildWorkerApp(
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
