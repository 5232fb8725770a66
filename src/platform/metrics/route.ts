import type { FastifyBaseLogger, RouteShorthandOptions } from 'fastify';
import { within } from '../../util/within.js';
import type { HttpApp } from '../http/app.js';
import { createTokenCheck, unauthorized } from '../http/bearer-token.js';
import { metricsText, registry } from './registry.js';

/** A scrape times out after 10 s, and must not fail because one source hangs. */
const SOURCE_TIMEOUT_MS = 2_000;

/** More metrics of this process, as text. */
export type MetricsSource = () => Promise<string>;

export interface MetricsRouteOptions {
  /** The required bearer token, or undefined if the route is open. */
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
  const isAllowed = token === undefined ? () => true : createTokenCheck(token);
  app.get('/metrics', declaration, async (request, reply) => {
    if (!isAllowed(request)) throw unauthorized();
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
