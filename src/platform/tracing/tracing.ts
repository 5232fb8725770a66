import type { WorkflowClientInterceptor } from '@temporalio/client';
import type { WorkerOptions } from '@temporalio/worker';

/** Span attributes: ids, names and numbers. They must not contain a client's text, a key or a token. */
export type Facts = Readonly<Record<string, string | number | boolean>>;

/** The attribute by which users search for a trace. */
export const ORDER_ID_SPAN_ATTRIBUTE = 'order_saga.order_id';

export interface SpanOptions {
  /** Whether the span is a call to another process. */
  readonly isCall?: boolean;
  readonly facts?: Facts;
  /** Identifies a business rejection, which does not mark the span as failed. */
  readonly isRejection?: (error: unknown) => boolean;
}

/** The span of an in-flight request. */
export interface RequestSpan {
  /** Runs a function in the request's context. Spans that it starts become children of the request's span. */
  readonly run: (act: () => void) => void;
  /** @param status undefined if the connection closed before the response was sent. */
  readonly end: (status: number | undefined) => void;
}

/** The ids of the active span in a log entry, with the same field names as in the Temporal SDK. */
export interface TraceIds {
  readonly trace_id?: string;
  readonly span_id?: string;
}

/** The process's tracer. `open-telemetry.ts` implements it. */
export interface Tracing {
  /** @param traceparent the caller's header. A malformed one starts a new trace. */
  readonly startRequest: (name: string, facts: Facts, traceparent: unknown) => RequestSpan;
  readonly inSpan: <T>(name: string, options: SpanOptions, act: () => Promise<T>) => Promise<T>;
  readonly addAttributes: (facts: Facts) => void;
  readonly headers: () => Readonly<Record<string, string>>;
  readonly ids: () => TraceIds;
  readonly temporal: {
    readonly client: WorkflowClientInterceptor;
    readonly worker: Required<Pick<WorkerOptions, 'interceptors' | 'sinks'>>;
  };
  /** Exports the remaining spans, with a short timeout. */
  readonly stop: () => Promise<void>;
}

let tracing: Tracing | undefined;

/** The process's tracer, or undefined if tracing is off. OpenTelemetry's SDK is then not loaded. */
export const currentTracing = (): Tracing | undefined => tracing;

export function setTracing(newTracing: Tracing | undefined): void {
  tracing = newTracing;
}

/** Runs a function in a new span. */
export function inSpan<T>(name: string, options: SpanOptions, act: () => Promise<T>): Promise<T> {
  return tracing === undefined ? act() : tracing.inSpan(name, options, act);
}

/** Adds attributes to the active span. */
export function addAttributes(facts: Facts): void {
  tracing?.addAttributes(facts);
}

/** The W3C Trace Context headers that propagate the trace to a service. */
export const traceHeaders = (): Readonly<Record<string, string>> => tracing?.headers() ?? {};

/** The active span's ids for a log entry. It returns a new object each time, because the logger modifies it. */
export const traceIds = (): TraceIds => tracing?.ids() ?? {};
