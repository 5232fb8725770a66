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
import type { Tracing } from './tracing.js';

/**
 * Makes what carries a trace through Temporal: from a start or a signal through the workflow and its activities.
 *
 * Only what was called with a trace has spans, so that the rounds of the reconciler and the questions of those who
 * watch an order don't fill the collector.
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

/** For what changes a workflow; what looks at it goes untraced. */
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

/** Takes the spans of workflows out of their sandbox. Not called while a workflow is replayed. */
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
 * A span in the form of the SDK that sends it: the interceptors have an older one inside the sandbox. Of the workflow
 * it says which it is; the package's own exporter would add all, its memo and so the tenant among them.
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
