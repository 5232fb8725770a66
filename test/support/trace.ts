import assert from 'node:assert/strict';
import type { CollectedSpan } from './collector.ts';

export interface Trace {
  readonly traceId: string;
  readonly all: (name: string) => readonly CollectedSpan[];
  /** The only span with this name. */
  readonly find: (name: string) => CollectedSpan;
  /** The process and name of each span on the path from the client to the first span with this name. */
  readonly pathTo: (name: string) => readonly string[];
  /** The spans that are marked as errors. */
  readonly failed: () => readonly string[];
}

/** Reads a trace whose root is a child of the span `client`. */
export function traceOf(spans: readonly CollectedSpan[], client: string): Trace {
  const bySpanId = new Map(spans.map((span) => [span.spanId, span]));
  const all = (name: string): readonly CollectedSpan[] =>
    spans.filter((span) => span.name === name);
  return {
    traceId: spans[0]?.traceId ?? '',
    all,
    find: (name) => {
      const [span, ...others] = all(name);
      assert.ok(span !== undefined && others.length === 0, `${others.length + 1} of ${name}`);
      return span;
    },
    pathTo: (name) => {
      const path: string[] = [];
      let [span] = all(name);
      assert.ok(span !== undefined, `no ${name}`);
      for (;;) {
        path.unshift(labelOf(span));
        if (span.parentSpanId === client) return path;
        const parent: CollectedSpan | undefined = bySpanId.get(span.parentSpanId ?? '');
        assert.ok(parent !== undefined, `${labelOf(span)} has no parent`);
        span = parent;
      }
    },
    failed: () => spans.filter(({ status }) => status === 2).map(labelOf),
  };
}

const labelOf = ({ service, name }: CollectedSpan): string =>
  `${service.replace('order-saga-', '')} ${name}`;
