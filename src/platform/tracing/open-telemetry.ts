/**
 * HTTP and ledger spans are our own. `@fastify/otel` makes a span per hook, the `pg` instrumentation needs a module
 * loader, and both would record text that clients sent.
 */
import {
  context,
  diag,
  DiagLogLevel,
  propagation,
  ROOT_CONTEXT,
  SpanKind,
  SpanStatusCode,
  trace,
} from '@opentelemetry/api';
import type { Span } from '@opentelemetry/api';
import { OTLPTraceExporter } from '@opentelemetry/exporter-trace-otlp-http';
import { detectResources, envDetector, resourceFromAttributes } from '@opentelemetry/resources';
import { BatchSpanProcessor, NodeTracerProvider } from '@opentelemetry/sdk-trace-node';
import type { FastifyBaseLogger } from 'fastify';
import { within } from '../../util/within.ts';
import { traceTemporal } from './temporal.ts';
import type { SpanOptions, Tracing } from './tracing.ts';

/** How long a shutdown waits to export the last spans. A collector that hangs must not delay a deploy. */
const STOP_TIMEOUT_MS = 2_000;

/**
 * Creates the process's tracer, which exports spans by OTLP over HTTP. OpenTelemetry's SDK reads the endpoint, the
 * sampler and the batch settings from its own variables. Call it once per process.
 *
 * @param processName part of the service name, unless `OTEL_SERVICE_NAME` is set.
 */
export function createTracing(processName: string, logger: FastifyBaseLogger): Tracing {
  logDiagnostics(logger);
  const resource = resourceFromAttributes({ 'service.name': `order-saga-${processName}` }).merge(
    detectResources({ detectors: [envDetector] }),
  );
  const processor = new BatchSpanProcessor(new OTLPTraceExporter());
  const provider = new NodeTracerProvider({ resource, spanProcessors: [processor] });
  provider.register();
  const tracer = provider.getTracer('order-saga');

  return {
    startRequest: (name, facts, traceparent) => {
      // Only `traceparent` is propagated, because `tracestate` and `baggage` would carry a client's text.
      const caller = propagation.extract(ROOT_CONTEXT, { traceparent });
      const span = tracer.startSpan(name, { kind: SpanKind.SERVER, attributes: facts }, caller);
      const within = trace.setSpan(caller, span);
      return {
        run: (act) => context.with(within, act),
        end: (status) => {
          if (status !== undefined) span.setAttribute('http.response.status_code', status);
          if (status === undefined || status >= 500) fail(span, String(status ?? 'cut'));
          span.end();
        },
      };
    },
    inSpan: (name, options, act) =>
      tracer.startActiveSpan(
        name,
        {
          kind: options.isCall === true ? SpanKind.CLIENT : SpanKind.INTERNAL,
          attributes: options.facts ?? {},
        },
        (span) =>
          act()
            .catch((error: unknown) => rethrow(span, error, options))
            .finally(() => span.end()),
      ),
    addAttributes: (facts) => void trace.getActiveSpan()?.setAttributes(facts),
    headers: () => {
      const headers: Record<string, string> = {};
      propagation.inject(context.active(), headers);
      return headers;
    },
    ids: () => {
      const active = trace.getActiveSpan()?.spanContext();
      return active === undefined ? {} : { trace_id: active.traceId, span_id: active.spanId };
    },
    temporal: traceTemporal(processor, resource),
    stop: () => within(STOP_TIMEOUT_MS, provider.shutdown()).catch(() => undefined),
  };
}

/** Records only the error's name. Its message may quote a client's input, and is in the log anyway. */
function rethrow(span: Span, error: unknown, { isRejection }: SpanOptions): never {
  if (isRejection?.(error) !== true) fail(span, error instanceof Error ? error.name : 'unknown');
  throw error;
}

function fail(span: Span, errorType: string): void {
  span.setAttribute('error.type', errorType);
  span.setStatus({ code: SpanStatusCode.ERROR });
}

/** Logs the SDK's warnings and errors. A failed export would otherwise go unnoticed. */
function logDiagnostics(logger: FastifyBaseLogger): void {
  const warn = (message: string): void => logger.warn(`OpenTelemetry: ${message}`);
  const drop = (): void => undefined;
  diag.setLogger(
    { error: warn, warn, info: drop, debug: drop, verbose: drop },
    { logLevel: DiagLogLevel.WARN, suppressOverrideMessage: true },
  );
}
