import type { Resource } from '@opentelemetry/resources';
import type { ReadableSpan, SpanProcessor } from '@opentelemetry/sdk-trace-node';
import type { WorkflowClientInterceptor } from '@temporalio/client';
import { OpenTelemetryWorkflowClientInterceptor } from '@temporalio/interceptors-opentelemetry/lib/client/index.js';
import { TRACE_HEADER } from '@temporalio/interceptors-opentelemetry/lib/instrumentation.js';
import {
  OpenTelemetryActivityInboundInterceptor,
  OpenTelemetryActivityOutboundInterceptor,
} from '@temporalio/interceptors-opentelemetry/lib/worker/index.js';
import type {
  OpenTelemetrySinks,
  SerializableSpan,
} from '@temporalio/interceptors-opentelemetry/lib/workflow/definitions.js';
import type { ActivityInterceptorsFactory, InjectedSinks } from '@temporalio/worker';
import type { WorkflowInfo } from '@temporalio/workflow';
import type { Tracing } from './tracing.ts';

/**
 * Creates the interceptors and sinks that carry a trace from a start or signal through the workflow and its activities.
 *
 * Only calls that already have a trace get spans, so that reconciler runs and status polls do not flood the collector.
 */
export function traceTemporal(processor: SpanProcessor, resource: Resource): Tracing['temporal'] {
  return {
    client: clientInterceptor(),
    worker: {
      interceptors: { activity: [activityInterceptors] },
      sinks: workflowSinks(processor, resource),
    },
  };
}

/** Traces the calls that change a workflow. Reads are not traced. */
function clientInterceptor(): WorkflowClientInterceptor {
  const traced = new OpenTelemetryWorkflowClientInterceptor();
  return {
    startWithDetails: (input, next) => traced.startWithDetails(input, next),
    signal: (input, next) => traced.signal(input, next),
    cancel: (input, next) => traced.cancel(input, next),
  };
}

const activityInterceptors: ActivityInterceptorsFactory = (ctx) => {
  const traced = new OpenTelemetryActivityInboundInterceptor(ctx);
  return {
    inbound: {
      execute: (input, next) =>
        TRACE_HEADER in input.headers ? traced.execute(input, next) : next(input),
    },
    outbound: new OpenTelemetryActivityOutboundInterceptor(ctx),
  };
};

/** Exports a workflow's spans from its sandbox. The SDK does not call it during a replay. */
function workflowSinks(
  processor: SpanProcessor,
  resource: Resource,
): InjectedSinks<OpenTelemetrySinks> {
  return {
    exporter: {
      export: {
        fn: (info, spans) => {
          for (const span of spans) processor.onEnd(outOfSandbox(span, info, resource));
        },
      },
    },
  };
}

/**
 * Converts a span from the older OpenTelemetry version in the sandbox to the exporter's version. It adds only the
 * workflow's ids and type. The package's own exporter would add all workflow info, including the memo with the tenant.
 */
function outOfSandbox(
  { spanContext, parentSpanId, instrumentationLibrary, attributes, ...rest }: SerializableSpan,
  { workflowId, runId, workflowType }: WorkflowInfo,
  resource: Resource,
): ReadableSpan {
  const { traceId, spanId, traceFlags } = spanContext;
  return {
    ...rest,
    attributes: { ...attributes, temporalWorkflowId: workflowId, run_id: runId, workflowType },
    spanContext: () => ({ traceId, spanId, traceFlags }),
    ...(parentSpanId !== undefined && {
      parentSpanContext: { traceId, spanId: parentSpanId, traceFlags },
    }),
    instrumentationScope: instrumentationLibrary,
    resource,
  };
}
