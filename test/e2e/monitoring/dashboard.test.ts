import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { ATTENTION_VALUES } from '../../../src/domain/attention.ts';
import { registry } from '../../../src/platform/metrics/registry.ts';
// Registers the metric that only a payment service with a provider has.
import '../../../src/services/payment/adapter/alerts.ts';
import { alertRules } from '../../support/alerts.ts';
import type { Rule } from '../../support/alerts.ts';
import { parseQuery, seriesOf, selects } from '../../support/promql.ts';
import type { Selector, Series } from '../../support/promql.ts';
import { ended } from '../../support/money.ts';
import { sharedStack } from '../../support/stack.ts';
import type { RunningStack } from '../../support/stack.ts';
import { until } from '../../support/until.ts';
import { metricsAt } from '../../support/wire.ts';

const ROOT = new URL('../../../', import.meta.url);
const ORDER = { userId: 'u1', amount: 1_000 };
const SOLD_OUT = { ...ORDER, items: [{ sku: 'SOLD-OUT', quantity: 1 }] };

/** Added by Prometheus to every series that it scrapes. */
const OF_PROMETHEUS = ['instance', 'job'];

interface Panel {
  readonly id: number;
  readonly type: string;
  readonly title: string;
  readonly gridPos: {
    readonly x: number;
    readonly y: number;
    readonly w: number;
    readonly h: number;
  };
  readonly targets?: readonly { readonly expr: string; readonly legendFormat: string }[];
}

/** A dashboard variable. */
interface Variable {
  readonly name: string;
  readonly current: { readonly value?: string };
  readonly query: string | { readonly query: string };
}

describe('dashboard and alerts', () => {
  let panels: readonly Panel[];
  let variables: readonly Variable[];
  let rules: readonly Rule[];
  let series: readonly Series[];

  before(async function () {
    this.timeout(180_000); // builds, downloads and starts on a fresh machine
    const dashboard = JSON.parse(await read('grafana/dashboard.json')) as {
      panels: Panel[];
      templating: { list: Variable[] };
    };
    panels = dashboard.panels;
    variables = dashboard.templating.list;
    rules = await alertRules();
    const ofProvider = seriesOf(
      await registry.getSingleMetricAsString('order_saga_payment_alerts_total'),
    );
    series = [...(await seriesOfEachKindOfOrder(await sharedStack())), ...ofProvider];
  });

  it('every panel has data', () => {
    const shown = panels.filter(({ type }) => type !== 'row');
    const without = shown.flatMap(({ title, targets = [] }) =>
      targets.flatMap(({ expr }) =>
        parseQuery(expr)
          .selectors.filter((selector) => !series.some((one) => selects(selector, one)))
          .map(({ metric }) => `${title}: ${metric}`),
      ),
    );

    assert.ok(shown.length > 20);
    assert.ok(shown.every(({ targets = [] }) => targets.length > 0));
    assert.deepEqual(without, []);
  });

  it('every label that a panel groups by exists on its metrics and appears in its legend', () => {
    for (const { title, targets = [] } of panels) {
      for (const { expr, legendFormat } of targets) {
        const { selectors, grouped } = parseQuery(expr);
        assert.deepEqual(
          grouped.filter((label) => !hasLabel(selectors, label)),
          [],
          title,
        );
        const named = [...legendFormat.matchAll(/\{\{(\w+)\}\}/g)].map(([, label]) => label);
        assert.deepEqual(named.sort(), grouped.filter((label) => label !== 'le').sort(), title);
      }
    }
  });

  it('no panel or alert counts the tasks of other applications on the same Temporal', () => {
    const foreign = series
      .filter(({ metric }) => isOfOneQueue(metric))
      .map(({ metric, labels }) => ({ metric, labels: { ...labels, task_queue: 'theirs' } }));
    const queries = panels.flatMap(({ targets = [] }) => targets.map(({ expr }) => expr));
    const counting = queries.filter((expr) =>
      parseQuery(expr).selectors.some((selector) => foreign.some((one) => selects(selector, one))),
    );

    assert.ok(foreign.length > 0);
    assert.deepEqual(counting, []);
    // Rules have no variables. They identify our task queues by the workflow types that run there, or by name.
    const ofTasks = rules
      .map(({ alert, expr }) => ({ alert, ...parseQuery(expr) }))
      .filter(({ selectors }) => selectors.some(({ metric }) => isOfOneQueue(metric)));
    assert.ok(ofTasks.length > 0);
    for (const { alert, selectors } of ofTasks) {
      const matchers = selectors.flatMap((selector) => selector.matchers);
      assert.ok(
        matchers.some(
          ({ label, value }) => label === 'workflow_type' || value.includes('/overflow/'),
        ),
        alert,
      );
    }
  });

  it('the task queue variable offers only our queues', () => {
    const { query, current } = variables.find(({ name }) => name === 'task_queue')!;
    assert.ok(typeof query === 'object');
    const [, selector = '', label = ''] = /^label_values\((.+), (\w+)\)$/.exec(query.query) ?? [];
    const [asked] = parseQuery(selector).selectors;
    const offered = series.filter((one) => selects(asked!, one)).map(({ labels }) => labels[label]);

    assert.deepEqual([...new Set(offered)], [current.value]);
  });

  it('no panels overlap', () => {
    assert.equal(new Set(panels.map(({ id }) => id)).size, panels.length);
    const cells = panels.flatMap(({ gridPos: { x, y, w, h } }) =>
      Array.from({ length: w * h }, (_, cell) => `${x + (cell % w)},${y + Math.floor(cell / w)}`),
    );
    assert.equal(new Set(cells).size, cells.length);
  });

  it('every alert uses only metrics and labels that exist', () => {
    assert.ok(rules.length >= 8);
    assert.equal(new Set(rules.map(({ alert }) => alert)).size, rules.length);
    for (const { alert, expr, labels, annotations, ...rule } of rules) {
      // No reconciler run has failed here. read-only-postgres.test.ts covers that metric.
      const { selectors, grouped } = parseQuery(
        expr.replace('workflow_failed', 'workflow_completed'),
      );
      for (const selector of selectors) {
        const message = `${alert}: ${JSON.stringify(selector)}`;
        // No request has returned a 5xx here.
        const matchers = selector.matchers.filter(({ value }) => value !== '5..');
        assert.ok(
          series.some((one) => selects({ ...selector, matchers }, one)),
          message,
        );
        assert.ok(
          matchers.every(({ label }) => hasLabel([selector], label)),
          message,
        );
      }
      assert.deepEqual(
        grouped.filter((label) => !hasLabel(selectors, label)),
        [],
        alert,
      );
      const mentioned = [...annotations.summary.matchAll(/\$labels\.(\w+)/g)].map(
        ([, label]) => label,
      );
      assert.ok(
        mentioned.every((label) => grouped.includes(label ?? '')),
        alert,
      );
      assert.match(labels.severity, /^(page|warn)$/, alert);
      assert.match(rule.for ?? '1m', /^[0-9]+[smh]$/, alert);
    }
  });

  it('every attention value raises an alert', () => {
    const selectors = rules.flatMap(({ expr }) => parseQuery(expr).selectors);
    const metric = 'order_saga_orders_needing_attention';

    const silent = ATTENTION_VALUES.filter(
      (attention) => !selectors.some((one) => selects(one, { metric, labels: { attention } })),
    );

    assert.deepEqual(silent, []);
  });

  it('every alert has a section in docs/alerts.md', async () => {
    const runbook = await read('docs/alerts.md');
    const chapter = /\n## When an alert fires\n(.*?)\n## /s.exec(runbook)?.[1] ?? '';
    const sections = chapter.split('\n### ').slice(1);

    assert.deepEqual(
      rules.map(({ annotations }) => annotations.runbook),
      rules.map(({ alert }) => `docs/alerts.md#${alert.toLowerCase()}`),
    );
    assert.deepEqual(
      sections.map((section) => section.split('\n')[0]),
      rules.map(({ alert }) => alert),
    );
    assert.ok(sections.every((section) => section.length > 150));
  });

  /**
   * Whether every series of a metric has a task queue. The SDK's task metrics do, but only some of
   * its request metrics.
   */
  function isOfOneQueue(name: string): boolean {
    const its = series.filter(({ metric }) => metric === name);
    return its.length > 0 && its.every(({ labels }) => 'task_queue' in labels);
  }

  function hasLabel(selectors: readonly Selector[], label: string): boolean {
    if (OF_PROMETHEUS.includes(label)) return true;
    const metrics = selectors.map(({ metric }) => metric);
    return series.some(({ metric, labels }) => metrics.includes(metric) && label in labels);
  }
});

/** Scrapes every process after orders of each kind, while one order needs an operator. */
async function seriesOfEachKindOfOrder(stack: RunningStack): Promise<readonly Series[]> {
  const key = randomUUID();
  // The first order passes through an overflow queue.
  await stack.payment.faults([
    { operation: 'charge', fault: 'error-before', status: 429, times: 1 },
  ]);
  assert.equal((await stack.post(ORDER, { key })).status, 201);
  assert.equal((await stack.post(ORDER, { key })).status, 201);
  assert.equal((await stack.post({ ...ORDER, amount: 2_000 }, { key })).status, 409);
  assert.equal((await stack.post(SOLD_OUT)).status, 422);
  assert.equal((await stack.post({ ...ORDER, paymentMethod: 'pm_declined' })).status, 402);
  await stack.send('/checkout/pause', { token: 'ops-token', body: { why: 'test' } });
  const paused = await stack.post(ORDER);
  await stack.send('/checkout/resume', { token: 'ops-token' });
  assert.equal(paused.status, 503);
  await stack.payment.faults([{ operation: 'refund', fault: 'error-before', status: 400 }]);
  try {
    const headers = { prefer: 'respond-async' };
    const orderId = String((await stack.post(SOLD_OUT, { headers })).json['orderId']);
    const scraped: Series[] = [];
    await until(async () => {
      scraped.splice(0, Infinity, ...(await scrape(stack)));
      // A scrape omits the SDK's metrics if they are slow, and the reconciler starts after a delay.
      return [
        'order_saga_attention_amount_minor_units',
        'temporal_workflow_completed_total{workflow_type="reconcileOrders"}',
      ].every((wanted) =>
        parseQuery(wanted).selectors.every((selector) =>
          scraped.some((one) => selects(selector, one)),
        ),
      );
    });
    const body = { step: 'payment', who: 'ada', why: 'seen in the ledger', paidOutside: true };
    await stack.send(`/orders/${orderId}/undo/resolve`, { token: 'ops-token', body });
    await ended(stack, orderId);
    return scraped;
  } finally {
    await stack.payment.faults([]);
  }
}

async function scrape(stack: RunningStack): Promise<readonly Series[]> {
  const ports = ['PORT', 'PAYMENT_PORT', 'INVENTORY_PORT'];
  const texts = await Promise.all(ports.map(async (port) => metricsAt(stack.env[port])));
  return texts.flatMap(seriesOf);
}

const read = (file: string): Promise<string> => readFile(new URL(file, ROOT), 'utf8');
