import type { WorkflowClientInterceptor } from '@temporalio/client';
import type { WorkerOptions } from '@temporalio/worker';

/** What a span says: ids, names, numbers. No text of a client, no key, no token. */
export type Facts = Readonly<Record<string, string | number | boolean>>;

/** The one fact by which people look for a trace. */
export const ORDER_ID_FACT = 'order_saga.order_id';

export interface SpanOptions {
  /** Whether the span is a call to another process; otherwise it is work of this one. */
  readonly isCall?: boolean;
  readonly facts?: Facts;
  /** Tells a definite no, by which nothing went wrong, from an error. */
  readonly isRefusal?: (error: unknown) => boolean;
}

/** A request under way. */
export interface RequestSpan {
  /** Runs what belongs to the request: the spans that begin in it become children of the request's. */
  readonly run: (act: () => void) => void;
  /** @param status undefined where the connection was cut before the answer. */
  readonly end: (status: number | undefined) => void;
}

/** How the ids of the active span stand in a log line; named as the Temporal SDK names them. */
export interface TraceIds {
  readonly trace_id?: string;
  readonly span_id?: string;
}

/** The spans of this process. Made by `open-telemetry.ts`, the only module that knows who takes them. */
export interface Tracing {
  /** @param traceparent as the caller sent it; a malformed one begins a new trace. */
  readonly startRequest: (name: string, facts: Facts, traceparent: unknown) => RequestSpan;
  readonly inSpan: <T>(name: string, options: SpanOptions, act: () => Promise<T>) => Promise<T>;
  readonly addFacts: (facts: Facts) => void;
  readonly headers: () => Readonly<Record<string, string>>;
  readonly ids: () => TraceIds;
  readonly temporal: {
    readonly client: WorkflowClientInterceptor;
    readonly worker: Required<Pick<WorkerOptions, 'interceptors' | 'sinks'>>;
  };
  /** Sends what is left, as far as that can be done in a moment. */
  readonly stop: () => Promise<void>;
}

let tracing: Tracing | undefined;

/** What traces this process; undefined, and then nothing of OpenTelemetry is loaded, unless it is told where to. */
export const currentTracing = (): Tracing | undefined => tracing;

export function setTracing(newTracing: Tracing | undefined): void {
  tracing = newTracing;
}

/** Does something in a span of its own. */
export function inSpan<T>(name: string, options: SpanOptions, act: () => Promise<T>): Promise<T> {
  return tracing === undefined ? act() : tracing.inSpan(name, options, act);
}

/** Adds to what the active span says. */
export function addFacts(facts: Facts): void {
  tracing?.addFacts(facts);
}

/** The headers by which a service that is called goes on with the trace (W3C Trace Context). */
export const traceHeaders = (): Readonly<Record<string, string>> => tracing?.headers() ?? {};

/** What a log line says of the active span. A new object each time, as the logger writes into it. */
export const traceIds = (): TraceIds => tracing?.ids() ?? {};
