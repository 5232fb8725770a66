import assert from 'node:assert/strict';
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { temporaryFolder } from '../../support/cleanup.ts';
import { alertRules, promtool, RULES_FILE } from '../../support/alerts.ts';
import { execute } from '../../support/process.ts';

/**
 * Series by name and labels, with one sample per minute, which is Prometheus's default interval.
 */
type Samples = Readonly<Record<string, string>>;

interface Case {
  readonly what: string;
  /** The series that differ from a healthy hour. */
  readonly samples: Samples;
  /** All alerts that have fired by each minute. The fault usually starts at minute 10. */
  readonly fired: Readonly<Record<number, readonly string[]>>;
}

const HOUR = 60;
const NEVER = `_x${HOUR}`;
const NOTHING = counter([0, HOUR]);

const attempts = (result: string, direction = 'forward'): string =>
  `order_saga_step_duration_seconds_count{step="payment",direction="${direction}",result="${result}"}`;
const requests = (status: number): string =>
  `order_saga_http_request_duration_seconds_count{route="/orders",status="${status}"}`;
const needing = (attention: string): string =>
  `order_saga_orders_needing_attention{attention="${attention}"}`;
const waits = (le: string): string =>
  `temporal_workflow_task_schedule_to_start_latency_seconds_bucket{task_queue="orders",le="${le}"}`;
const stepWaits = (queue: string, underLimit: string): Samples =>
  Object.fromEntries(
    Object.entries({
      10: NOTHING,
      100: underLimit,
      1000: counter([60, HOUR]),
      '+Inf': counter([60, HOUR]),
    }).map(([le, values]) => [
      `temporal_activity_schedule_to_start_latency_seconds_bucket{task_queue="${queue}",le="${le}"}`,
      values,
    ]),
  );
const ofReconciler = (metric: string): string =>
  `${metric}{task_queue="orders",workflow_type="reconcileOrders"}`;

const RUNS = ofReconciler('temporal_activity_execution_latency_seconds_count');
const COMPLETED_RUNS = ofReconciler('temporal_workflow_completed_total');
const FAILED_RUNS = ofReconciler('temporal_workflow_failed_total');
const OPEN = 'order_saga_open_orders{status="processing"}';
const FAILING = 'order_saga_failing_orders{step="payment"}';
const PAUSED = 'order_saga_paused_seconds{who="ada",operator="ops"}';
const PAUSED_REQUESTS = requests(503).replace('}', ',slug="orders-paused"}');
const STUCK = needing('compensation-stuck');
const UNAVAILABLE = 'order_saga_orders_ended_total{reason="payment-unavailable"}';
const OVERLOADED = 'order_saga_problems_total{slug="overloaded"}';
const RATE_LIMITED = 'order_saga_problems_total{slug="rate-limited"}';
const RETENTION = 'order_saga_history_retention_seconds';

const HEALTHY: Samples = {
  [attempts('done')]: counter([60, HOUR]),
  [attempts('refused')]: NOTHING,
  [attempts('unknown')]: NOTHING,
  [attempts('rejected')]: NOTHING,
  [attempts('unknown', 'undo')]: NOTHING,
  [requests(201)]: counter([60, HOUR]),
  [requests(503)]: NOTHING,
  [OPEN]: gauge(1),
  [needing('refund-stuck')]: gauge(0),
  [needing('overdue')]: gauge(0),
  [waits('5')]: counter([60, HOUR]),
  [waits('10')]: counter([60, HOUR]),
  [waits('+Inf')]: counter([60, HOUR]),
  [RUNS]: counter([3, HOUR]),
  [COMPLETED_RUNS]: counter([3, HOUR]),
  [STUCK]: gauge(0),
  [UNAVAILABLE]: NOTHING,
  [OVERLOADED]: NOTHING,
  [RATE_LIMITED]: NOTHING,
  order_saga_key_ttl_seconds: gauge(86_400),
  [RETENTION]: gauge(259_200),
};

const CASES: readonly Case[] = [
  { what: 'everything is healthy', samples: {}, fired: { 59: [] } },
  {
    what: 'a refund is stuck',
    samples: { [needing('refund-stuck')]: gauge(0, 10) },
    fired: { 9: [], 14: ['RefundNeedsOperator'] },
  },
  {
    what: 'a bank has returned a refund',
    samples: { [needing('refund-returned')]: gauge(0, 10) },
    fired: { 9: [], 14: ['RefundNeedsOperator'] },
  },
  {
    what: 'a failed refund stays owed',
    samples: { [needing('refund-owed')]: gauge(0, 10) },
    fired: { 23: [], 28: ['RefundOwed'] },
  },
  {
    what: 'the shop replaces a failed refund within ten minutes',
    samples: { [needing('refund-owed')]: '0x10 1x10 0x40' },
    fired: { 19: [], 28: [] },
  },
  {
    what: 'the goods of a rejected return are not restocked',
    samples: { [needing('restock-due')]: gauge(0, 10) },
    fired: { 23: [], 28: ['RefundOwed'] },
  },
  {
    what: 'a cancelled order keeps money',
    samples: { [needing('money-kept')]: gauge(0, 10) },
    fired: { 9: [], 14: ['MoneyKept'] },
  },
  {
    what: 'a customer may be paid twice',
    samples: { [needing('overpaid')]: gauge(0, 10) },
    fired: { 9: [], 14: ['OrderOverpaid'] },
  },
  {
    what: 'a webhook endpoint keeps failing',
    samples: { 'order_saga_webhook_endpoints{state="failing"}': gauge(0, 10) },
    fired: { 23: [], 27: ['WebhookEndpointFails'] },
  },
  {
    what: 'webhook events wait longer and longer',
    samples: { order_saga_oldest_webhook_seconds: counter([0, 10], [60, 50]) },
    fired: { 28: [], 34: ['WebhooksBehind'] },
  },
  {
    what: 'a recovery sends old webhook events for ten minutes',
    samples: { order_saga_oldest_webhook_seconds: '0x10 86400x10 0x40' },
    fired: { 20: [], 59: [] },
  },
  {
    what: 'a payment is disputed',
    samples: { 'order_saga_money_changes_total{event="order.disputed"}': '0x10 1x50' },
    fired: { 9: [], 14: ['OrderDisputed'] },
  },
  {
    what: 'the change feed cannot be read',
    samples: { order_saga_payment_sweep_lag_seconds: counter([0, 10], [60, 50]) },
    fired: { 24: [], 30: ['PaymentSweepBehind'] },
  },
  {
    what: 'a refund fails after it has succeeded',
    samples: { 'order_saga_payment_alerts_total{reason="refund-failed"}': '0x10 1x50' },
    fired: { 9: [], 14: ['PaymentNeedsOperator'] },
  },
  {
    what: 'the payment service is down, before the first order fails',
    samples: {
      [attempts('done')]: counter([60, 10], [0, 50]),
      [attempts('unknown')]: counter([0, 10], [20, 50]),
    },
    fired: { 17: [], 21: ['ServiceFails'] },
  },
  {
    what: 'the payment service returns 404 for every charge',
    samples: {
      [attempts('done')]: counter([60, 10], [0, 50]),
      [attempts('rejected')]: counter([0, 10], [60, 50]),
    },
    fired: { 17: [], 21: ['ServiceFails'] },
  },
  {
    what: 'the payment service restarts',
    samples: {
      [attempts('done')]: counter([60, 10], [0, 2], [60, 48]),
      [attempts('unknown')]: counter([0, 10], [20, 2], [0, 48]),
    },
    fired: { 59: [] },
  },
  {
    what: 'every other charge fails, and the rest are declined',
    samples: {
      [attempts('done')]: NOTHING,
      [attempts('refused')]: counter([30, HOUR]),
      [attempts('unknown')]: counter([30, HOUR]),
    },
    fired: { 59: [] },
  },
  {
    what: 'the only charge of an hour fails until its deadline',
    samples: {
      [attempts('done')]: NOTHING,
      [attempts('unknown')]: counter([0, 10], [2, 5], [0, 45]),
    },
    fired: { 59: [] },
  },
  {
    what: 'the only charge of an hour fails once, and is cancelled',
    samples: {
      [attempts('done')]: NOTHING,
      [attempts('unknown')]: counter([0, 10], [1, 1], [0, 49]),
    },
    fired: { 59: [] },
  },
  {
    what: 'a busy shop’s service is down for five minutes',
    samples: {
      [attempts('done')]: counter([60, 10], [0, 5], [60, 45]),
      [attempts('unknown')]: counter([0, 10], [20, 5], [0, 45]),
      [FAILING]: '0x9 5x4 0x44',
    },
    fired: { 10: [], 12: ['StepFails'], 59: ['StepFails'] },
  },
  {
    what: 'four orders fail until their deadline in a quiet hour',
    samples: { [attempts('done')]: NOTHING, [FAILING]: '0x9 4x4 0x44' },
    fired: { 59: [] },
  },
  {
    what: 'many orders are failing at one scrape only',
    samples: { [attempts('done')]: NOTHING, [FAILING]: '0x9 50 0x48' },
    fired: { 59: [] },
  },
  {
    what: 'many orders are failing, but others get past the step',
    samples: { [FAILING]: gauge(50) },
    fired: { 59: [] },
  },
  {
    what: 'orders are charged, and then fail at the inventory',
    samples: { [FAILING.replace('payment', 'inventory')]: '0x9 21x4 0x44' },
    fired: { 10: [], 11: ['StepFails'] },
  },
  {
    what: 'the checkout stays paused',
    samples: {
      [PAUSED]: counter([0, 10], [60, 50]),
      [requests(201)]: counter([60, 10], [0, 50]),
      [PAUSED_REQUESTS]: counter([0, 10], [60, 50]),
    },
    fired: { 39: [], 40: ['CheckoutPaused'], 59: ['CheckoutPaused'] },
  },
  {
    what: 'one read in fifty fails during a pause that rejects many orders',
    samples: {
      [PAUSED_REQUESTS]: counter([6_000, HOUR]),
      [requests(503)]: counter([0, 10], [1.2, 50]),
    },
    fired: { 13: [], 22: ['ApiFails'] },
  },
  {
    what: 'orders fail at their step deadline',
    samples: { [UNAVAILABLE]: counter([0, 10], [1, 50]) },
    fired: { 9: [], 12: ['ServiceUnavailable'] },
  },
  {
    what: 'a review expires, after customers have abandoned their payments',
    samples: {
      'order_saga_orders_ended_total{reason="payment-expired"}': counter([1, HOUR]),
      'order_saga_orders_ended_total{reason="custom-expired"}': '0x10 1x49',
    },
    fired: { 9: [], 12: ['ServiceUnavailable'] },
  },
  {
    what: 'a compensation fails once a minute, and then needs an operator',
    samples: {
      [attempts('unknown', 'undo')]: counter([0, 10], [1, 50]),
      [STUCK]: gauge(0, 25),
    },
    fired: { 18: [], 22: ['UndoFails'], 28: ['OrderNeedsPerson', 'UndoFails'] },
  },
  {
    what: 'a service restarts, and compensations fail for two minutes',
    samples: { [attempts('unknown', 'undo')]: counter([0, 10], [20, 2], [0, 48]) },
    fired: { 59: [] },
  },
  {
    what: 'an order is overdue at one scrape only',
    samples: { [needing('overdue')]: '0x10 1 0x48' },
    fired: { 59: [] },
  },
  {
    what: 'an order or a refund does not end',
    samples: { [needing('overdue')]: gauge(0, 10) },
    fired: { 9: [], 12: ['OrdersDoNotEnd'] },
  },
  {
    what: 'Postgres is read-only: reconciler runs fail, but the workers are up',
    samples: {
      [COMPLETED_RUNS]: counter([3, 10], [0, 50]),
      [FAILED_RUNS]: counter([0, 10], [3, 50]),
    },
    fired: { 23: [], 27: ['ReconcilerFails'] },
  },
  {
    what: 'Postgres restarts, and a few reconciler runs fail',
    samples: { [FAILED_RUNS]: counter([0, 10], [3, 3], [0, 47]) },
    fired: { 59: [] },
  },
  {
    what: 'the workers stop',
    samples: { [RUNS]: counter([3, 10], [0, 50]) },
    fired: { 13: [], 21: ['NoWorker'] },
  },
  {
    what: 'no worker ever started',
    samples: { [RUNS]: NEVER },
    fired: { 4: [], 6: ['NoWorker'] },
  },
  {
    what: 'tasks wait for a worker',
    samples: { [waits('5')]: NOTHING },
    fired: { 3: [], 8: ['WorkersBehind'] },
  },
  {
    what: 'steps wait for minutes in an overflow queue, after waits of seconds',
    samples: stepWaits('orders/overflow/check#fraud', counter([60, 10], [0, 50])),
    fired: { 10: [], 13: ['StepsWaitForLimit'] },
  },
  {
    what: 'activities wait for minutes in the queue of another application',
    samples: stepWaits('theirs', NOTHING),
    fired: { 59: [] },
  },
  {
    what: 'one request in fifty fails',
    samples: { [requests(503)]: counter([0, 10], [1.2, 50]) },
    fired: { 13: [], 22: ['ApiFails'] },
  },
  {
    what: 'the API is overloaded',
    samples: { [OVERLOADED]: counter([0, 10], [1, 50]) },
    fired: { 13: [], 17: ['Overloaded'] },
  },
  {
    what: 'a tenant sends more than its limit',
    samples: { [RATE_LIMITED]: counter([0, 10], [1, 50]) },
    fired: { 13: [], 17: ['Overloaded'] },
  },
  {
    what: 'no API is running',
    samples: { [OPEN]: NEVER },
    fired: { 3: ['OpenOrdersUnknown'] },
  },
  {
    what: 'the namespace retention is shorter than the key TTL',
    samples: { [RETENTION]: gauge(3_600) },
    fired: { 1: ['RetentionTooShort'] },
  },
];

describe('which alerts fire', () => {
  let tool: string;
  let folder: string;

  before(async function () {
    this.timeout(180_000); // downloads on a fresh machine
    tool = await promtool();
    folder = temporaryFolder('alerts');
  });
  after(() => rm(folder, { recursive: true, force: true }));

  for (const { what, samples, fired } of CASES) {
    const all = [...new Set(Object.values(fired).flat())];

    it(`${all.join(' and ') || 'none'} when ${what}`, async () => {
      const file = join(folder, 'rules-test.json');
      await writeFile(file, JSON.stringify(rulesTest({ ...HEALTHY, ...samples }, fired)));

      // On a mismatch, promtool prints the alerts that it found and fails.
      await execute(tool, ['test', 'rules', file]);
    });
  }

  it('each alert in at least one case', async () => {
    const fired = new Set(CASES.flatMap((one) => Object.values(one.fired).flat()));

    assert.deepEqual([...fired].sort(), (await alertRules()).map(({ alert }) => alert).sort());
  });
});

/** Builds the input of `promtool test rules`. It expects YAML, and JSON is valid YAML. */
function rulesTest(samples: Samples, fired: Case['fired']): object {
  return {
    rule_files: [RULES_FILE],
    evaluation_interval: '1m',
    tests: [
      {
        interval: '1m',
        input_series: Object.entries(samples).map(([series, values]) => ({ series, values })),
        promql_expr_test: Object.entries(fired).map(([minute, alerts]) => ({
          expr: 'group by (alertname) (count_over_time(ALERTS{alertstate="firing"}[1h]))',
          eval_time: `${minute}m`,
          exp_samples: alerts.map((alert) => ({ labels: `{alertname="${alert}"}`, value: 1 })),
        })),
      },
    ],
  };
}

/** A counter that grows at each phase's rate for that phase's duration. */
function counter(...phases: readonly (readonly [perMinute: number, minutes: number])[]): string {
  let value = 0;
  return phases
    .flatMap(([perMinute, minutes]) => Array.from({ length: minutes }, () => (value += perMinute)))
    .join(' ');
}

/** A constant gauge, which optionally rises by 1 at the given minute. */
function gauge(value: number, risesAt = HOUR): string {
  return Array.from({ length: HOUR }, (_, minute) => value + Number(minute >= risesAt)).join(' ');
}
