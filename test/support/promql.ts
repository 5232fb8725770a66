import assert from 'node:assert/strict';
import { parser } from '@prometheus-io/lezer-promql';

interface Matcher {
  readonly label: string;
  readonly op: string;
  readonly value: string;
}

/** A series selector in a query. */
export interface Selector {
  readonly metric: string;
  readonly matchers: readonly Matcher[];
}

export interface Query {
  readonly selectors: readonly Selector[];
  /** The labels in its `by (…)` clauses. */
  readonly grouped: readonly string[];
}

export interface Series {
  readonly metric: string;
  readonly labels: Readonly<Record<string, string>>;
}

/** Parses a query with Prometheus' grammar. @throws AssertionError if it is invalid. */
export function parseQuery(expression: string): Query {
  // Grafana's variables: the rate interval, and the dashboard's default task queue.
  const text = expression.replaceAll('$__rate_interval', '5m').replaceAll('$task_queue', 'orders');
  const selectors: { metric: string; matchers: Matcher[] }[] = [];
  const grouped: string[] = [];
  const matcher = { label: '', op: '', value: '' };
  let isMatcher = false;
  parser.parse(text).iterate({
    enter: ({ type, from, to }) => {
      const source = text.slice(from, to);
      assert.ok(!type.isError, `not PromQL at ${from}: ${expression}`);
      if (type.name === 'VectorSelector') selectors.push({ metric: '', matchers: [] });
      if (type.name === 'Identifier') selectors.at(-1)!.metric = source;
      if (type.name === 'UnquotedLabelMatcher') isMatcher = true;
      if (type.name === 'LabelName' && isMatcher) matcher.label = source;
      if (type.name === 'LabelName' && !isMatcher) grouped.push(source);
      if (type.name === 'MatchOp') matcher.op = source;
      if (type.name === 'StringLiteral' && isMatcher) matcher.value = source.slice(1, -1);
    },
    leave: ({ type }) => {
      if (type.name !== 'UnquotedLabelMatcher') return;
      isMatcher = false;
      selectors.at(-1)!.matchers.push({ ...matcher });
    },
  });
  assert.ok(selectors.length > 0, expression);
  return { selectors, grouped };
}

/** The series of a text in Prometheus' format. */
export function seriesOf(text: string): readonly Series[] {
  return [...text.matchAll(/^([a-z_:][a-z0-9_:]*)(?:\{(.*)\})? \S+$/gim)].map(
    ([, metric = '', labels = '']) => ({
      metric,
      labels: Object.fromEntries(
        [...labels.matchAll(/([a-z_]+)="((?:[^"\\]|\\.)*)"/gi)].map(([, name = '', value = '']) => [
          name,
          value,
        ]),
      ),
    }),
  );
}

/** Whether a selector matches a series. */
export function selects({ metric, matchers }: Selector, series: Series): boolean {
  return (
    metric === series.metric &&
    matchers.every(({ label, op, value }) => {
      const actual = series.labels[label] ?? '';
      const isEqual = op.includes('~')
        ? new RegExp(`^(?:${value})$`).test(actual)
        : actual === value;
      return op.startsWith('!') ? !isEqual : isEqual;
    })
  );
}
