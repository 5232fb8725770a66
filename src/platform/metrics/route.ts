import type { FastifyBaseLogger, RouteShorthandOptions } from 'fastify';
import { within } from '../../saga/common/index.js';
import type { HttpApp } from '../http/app.js';
import { createTokenCheck, unauthorized } from '../http/bearer-token.js';
import { metricsText, registry } from './registry.js';

/** 2 s for each source: a scrape is given up after ten, and must not fail for one that hangs. */
const SOURCE_LIMIT_MS = 2_000;

/** More metrics of this process, as text. */
export type MetricsSource = () => Promise<string>;

export interface MetricsRouteOptions {
  /** Demanded as a bearer token; undefined where everybody may look. */
  readonly token: string | undefined;
  readonly sources?: readonly MetricsSource[];
}

/**
 * `GET /metrics`: the metrics of this process in Prometheus' text format. A source that can't be had is left out and
 * logged: the others are needed most when something is away.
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
    // One text for all who ask at once: it is long, and its readers may be slow.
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
      within(SOURCE_LIMIT_MS, source()).catch((err: unknown) => {
        log.warn({ err }, 'some metrics can not be had now');
        return '';
      }),
    ),
  );
  const text = texts.map((part) => part.trimEnd()).join('\n');
  return `${text.trim()}\n`;
}
