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
import { within } from '../../saga/common/index.js';
import { traceTemporal } from './temporal.js';
import type { SpanOptions, Tracing } from './tracing.js';

/** 2 s at a stop for the last spans: a collector that hangs must not hold a deploy up. */
const STOP_LIMIT_MS = 2_000;

/**
 * Makes what traces this process and sends its spans by OTLP over HTTP. Where to, what is sampled, in which batches:
 * all that is read from OpenTelemetry's own variables, by its SDK. One a process.
 *
 * @param role part of the name that the spans go by, unless `OTEL_SERVICE_NAME` gives another.
 */
export function createTracing(role: string, logger: FastifyBaseLogger): Tracing {
  tellOfTroubles(logger);
  const resource = resourceFromAttributes({ 'service.name': `order-saga-${role}` }).merge(
    detectResources({ detectors: [envDetector] }),
  );
  const processor = new BatchSpanProcessor(new OTLPTraceExporter());
  const provider = new NodeTracerProvider({ resource, spanProcessors: [processor] });
  provider.register();
  const tracer = provider.getTracer('order-saga');

  return {
    startRequest: (name, facts, traceparent) => {
      // Nothing else that a caller sends goes on with the trace: `tracestate` and `baggage` would carry its text along.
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
    addFacts: (facts) => void trace.getActiveSpan()?.setAttributes(facts),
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
    stop: () => within(STOP_LIMIT_MS, provider.shutdown()).catch(() => undefined),
  };
}

/** Of an error its kind only: its message may quote what a client sent, and the log has it. */
function rethrow(span: Span, error: unknown, { isRefusal }: SpanOptions): never {
  if (isRefusal?.(error) !== true) fail(span, error instanceof Error ? error.name : 'unknown');
  throw error;
}

function fail(span: Span, errorType: string): void {
  span.setAttribute('error.type', errorType);
  span.setStatus({ code: SpanStatusCode.ERROR });
}

/** Says in the log where spans can't be sent: nobody would look for what does not come. */
function tellOfTroubles(logger: FastifyBaseLogger): void {
  const warn = (message: string): void => logger.warn(`OpenTelemetry: ${message}`);
  const drop = (): void => undefined;
  diag.setLogger(
    { error: warn, warn, info: drop, debug: drop, verbose: drop },
    { logLevel: DiagLogLevel.WARN, suppressOverrideMessage: true },
  );
}
