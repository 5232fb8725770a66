import type { FastifyBaseLogger, RouteShorthandOptions } from 'fastify';
import { within } from '../../util/within.ts';
import type { HttpApp } from '../http/app.ts';
import { createTokenCheck, unauthorized } from '../http/bearer-token.ts';
import { isFromOutside } from '../http/local-host.ts';
import { metricsText, registry } from './registry.ts';

/** A scrape times out after 10 s, and must not fail because one source hangs. */
const SOURCE_TIMEOUT_MS = 2_000;

const LOCAL_ONLY =
  'Without METRICS_TOKEN, the metrics are served only at local addresses, and not through a proxy. Set it, and send ' +
  'it as a bearer token.';

/** More metrics of this process, as text. */
export type MetricsSource = () => Promise<string>;

export interface MetricsRouteOptions {
  /** The required bearer token, or undefined to serve every request that is not from outside. */
  readonly token: string | undefined;
  readonly sources?: readonly MetricsSource[];
}

/**
 * `GET /metrics` returns the metrics of this process in the Prometheus text format. A source that fails is logged and
 * left out, because the other metrics matter most during an outage.
 */
export function addMetricsRoute(
  app: HttpApp,
  { token, sources = [] }: MetricsRouteOptions,
  declaration: RouteShorthandOptions = {},
): void {
  let reading: Promise<string> | undefined;
  const hasToken = token === undefined ? undefined : createTokenCheck(token);
  app.get('/metrics', declaration, async (request, reply) => {
    if (hasToken === undefined && isFromOutside(request)) throw unauthorized(LOCAL_ONLY);
    if (hasToken !== undefined && !hasToken(request)) throw unauthorized();
    // Concurrent requests share one text, because it is long and its readers may be slow.
    reading ??= readAll([metricsText, ...sources], request.log).finally(
      () => (reading = undefined),
    );
    return reply
      .headers({ 'cache-control': 'no-store', 'content-type': registry.contentType })
      .send(await reading);
  });
}

async function readAll(sources: readonly MetricsSource[], log: FastifyBaseLogger): Promise<string> {
  const texts = await Promise.all(
    sources.map((source) =>
      within(SOURCE_TIMEOUT_MS, source()).catch((err: unknown) => {
        log.warn({ err }, 'could not read a metrics source');
        return '';
      }),
    ),
  );
  const text = texts.map((part) => part.trimEnd()).join('\n');
  return `${text.trim()}\n`;
}
