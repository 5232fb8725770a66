import type { HttpApp } from '../../platform/http/app.ts';
import { addProblemRoutes } from '../../platform/http/problem-routes.ts';
import { addMetricsRoute } from '../../platform/metrics/route.ts';
import { createOpenOrderMetrics } from '../orders/open-order-metrics.ts';
import { createFailingOrdersMetric, createPauseMetric } from '../orders/outage-metrics.ts';
import { jsonResponse } from '../openapi/responses.ts';
import { ALL_PROBLEMS } from '../problems.ts';
import { ProblemTypeResponse } from '../schemas/documents.ts';
import type { RouteContext } from './context.ts';

/** `GET /metrics` and `GET /problems/{slug}`. Their handlers are in `platform`, because other servers use them too. */
export function addServerRoutes(app: HttpApp, context: RouteContext): void {
  const { config, pool, reader, metrics } = context;
  addMetricsRoute(
    app,
    {
      token: config.metricsToken,
      sources: [
        createOpenOrderMetrics(reader, config.payments.capabilities.includes('changes')),
        createPauseMetric(pool),
        createFailingOrdersMetric(pool),
        ...(metrics ? [metrics] : []),
      ],
    },
    {
      config: { access: 'custom', limitBy: 'none', noStore: true },
      schema: {
        operationId: 'readMetrics',
        tags: ['server'],
        summary: 'Read the metrics of this process',
        description:
          'The metrics are in the Prometheus text format. If `METRICS_TOKEN` is set, send it as a bearer token. Without it, a request through a proxy or to a public host name gets 401.',
        response: {
          200: {
            description: 'The metrics.',
            content: { 'text/plain': { schema: { type: 'string' } } },
          },
        },
        problems: ['unauthorized'],
      },
    },
  );

  addProblemRoutes(app, ALL_PROBLEMS, {
    config: { access: 'public' },
    schema: {
      operationId: 'explainProblem',
      tags: ['server'],
      summary: 'Explain a problem type',
      response: { 200: jsonResponse('The problem.', ProblemTypeResponse) },
      problems: ['not-found'],
    },
  });
}
