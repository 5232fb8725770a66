import { trace } from '@opentelemetry/api';
import { TRACE_HEADER } from '@temporalio/interceptors-opentelemetry/lib/instrumentation.js';
import {
  OpenTelemetryInboundInterceptor,
  OpenTelemetryInternalsInterceptor,
  OpenTelemetryOutboundInterceptor,
} from '@temporalio/interceptors-opentelemetry/lib/workflow/index.js';
import { ActivityFailure, ApplicationFailure } from '@temporalio/workflow';
import type { ActivityInput, Headers, WorkflowInterceptors } from '@temporalio/workflow';

/**
 * Creates the spans of a workflow that was started with a trace. Only the traced bundle includes these interceptors.
 * They change only an activity's headers, which replay ignores, so an order can move between both bundles.
 */
export function interceptors(): WorkflowInterceptors {
  const inbound = new OpenTelemetryInboundInterceptor();
  const outbound = new OpenTelemetryOutboundInterceptor();
  return {
    inbound: [
      {
        execute: (input, next) =>
          isTraced(input.headers) ? inbound.execute(input, next) : next(input),
        handleSignal: (input, next) =>
          isTraced(input.headers) ? inbound.handleSignal(input, next) : next(input),
      },
    ],
    outbound: [
      {
        scheduleActivity: (input, next) =>
          isInSpan() ? traceActivity(outbound, input, next) : next(input),
        scheduleLocalActivity: (input, next) =>
          isInSpan() ? outbound.scheduleLocalActivity(input, next) : next(input),
        getLogAttributes: (input, next) => outbound.getLogAttributes(input, next),
      },
    ],
    internals: [new OpenTelemetryInternalsInterceptor()],
  };
}

/** The SDK marks a span as failed unless its error is benign, but does not look inside an `ActivityFailure`. */
async function traceActivity(
  outbound: OpenTelemetryOutboundInterceptor,
  input: ActivityInput,
  next: (input: ActivityInput) => Promise<unknown>,
): Promise<unknown> {
  const result = await outbound.scheduleActivity(input, (traced) =>
    next(traced).catch((error: unknown) => {
      const cause = error instanceof ActivityFailure ? error.cause : undefined;
      if (cause instanceof ApplicationFailure && cause.category === 'BENIGN') return error;
      throw error;
    }),
  );
  if (result instanceof ActivityFailure) throw result;
  return result;
}

const isTraced = (headers: Headers): boolean => TRACE_HEADER in headers;

/** The client that starts an order decides whether it is traced, so that a sampled order has all its spans. */
const isInSpan = (): boolean => trace.getActiveSpan() !== undefined;
