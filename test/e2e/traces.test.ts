import assert from 'node:assert/strict';
import { randomBytes, randomUUID } from 'node:crypto';
import { historyToJSON } from '@temporalio/common/proto-utils';
import { untilScheduled } from '../support/background.ts';
import { newKey } from '../support/corpus/corpus.ts';
import { startCollector } from '../support/collector.ts';
import type { Collector } from '../support/collector.ts';
import { replay } from '../support/replay.ts';
import { startStack } from '../support/stack.ts';
import type { RunningStack } from '../support/stack.ts';
import { traceOf } from '../support/trace.ts';
import type { Trace } from '../support/trace.ts';
import { untilLogged } from '../support/stack-log.ts';
import { until } from '../support/until.ts';
import type { PostOptions } from '../support/wire.ts';

const ORDER = { userId: 'u1', amount: 1_000 };
const SOLD_OUT = { ...ORDER, items: [{ sku: 'SOLD-OUT', quantity: 1 }] };
/** The spans that the complete trace of a confirmed order must have. */
const CONFIRMED_SPANS = [
  'POST /orders',
  'RunWorkflow:placeOrder',
  'ledger: charge',
  'ledger: reserve',
];

interface Placed {
  readonly trace: Trace;
  readonly orderId: string;
  readonly sagaId: string;
}

for (const { what, splitRoles, api, worker } of [
  { what: 'API and worker in one process', splitRoles: 'off', api: 'app', worker: 'app' },
  { what: 'API and worker in separate processes', splitRoles: 'on', api: 'api', worker: 'worker' },
]) {
  describe(`guarantee: one trace covers one order, ${what}`, () => {
    let collector: Collector;
    let stack: RunningStack;

    before(async function () {
      this.timeout(180_000); // builds, downloads and starts on a fresh machine
      collector = await startCollector();
      stack = await startStack({
        SPLIT_ROLES: splitRoles,
        OTEL_EXPORTER_OTLP_ENDPOINT: collector.url,
        // Export every 50 ms instead of every 5 s.
        OTEL_BSP_SCHEDULE_DELAY: '50',
      });
      // Warm up: the first order opens every connection, which can cause a retry.
      await stack.post(SOLD_OUT);
    });

    after(async () => {
      await stack.stop();
      collector.stop();
    });

    /** Declares a test that does not depend on the process layout, so it runs only once. */
    const itInOne = (title: string, test: () => Promise<void>): void => {
      if (splitRoles === 'off') it(title, test);
    };

    it('follows a confirmed order from the client’s own span to both ledgers', async () => {
      const { trace } = await place(ORDER, 201, CONFIRMED_SPANS);

      assertReaches(trace, 'ledger: charge', [
        `${worker} POST /charges`,
        'payment POST /charges',
        'payment ledger: charge',
      ]);
      assertReaches(trace, 'ledger: reserve', [
        `${worker} POST /reservations`,
        'inventory POST /reservations',
        'inventory ledger: reserve',
      ]);
      assert.deepEqual(trace.pathTo('claim the key'), [
        `${api} POST /orders`,
        `${api} claim the key`,
      ]);
      assert.deepEqual(trace.failed(), []);
    });

    it('follows an order that is sold out to its refund', async () => {
      const names = [...CONFIRMED_SPANS, 'ledger: refund'];
      const { trace, orderId } = await place(SOLD_OUT, 422, names);

      assertReaches(trace, 'ledger: refund', [
        `${worker} POST /refunds`,
        'payment POST /refunds',
        'payment ledger: refund',
      ]);
      const effects = ['charge', 'reserve', 'refund'].map(
        (name) => trace.find(`ledger: ${name}`).attributes['order_saga.effect'],
      );
      assert.deepEqual(effects, [true, undefined, true]);
      assert.equal(trace.find('POST /orders').attributes['order_saga.order_id'], orderId);
      assert.deepEqual(trace.failed(), []);
    });

    it('shows the attempt whose response was lost, and the one that succeeded', async () => {
      await stack.payment.faults([{ operation: 'charge', fault: 'drop-after', times: 1 }]);
      const { trace } = await place(ORDER, 201, [...CONFIRMED_SPANS, 'ledger: charge']);

      const effects = trace
        .all('ledger: charge')
        .map(({ attributes }) => attributes['order_saga.effect']);
      assert.deepEqual(effects, [true, false]);
      const failed = trace.failed();
      assert.ok(failed.includes('payment POST /charges'), failed.join());
      assert.ok(failed.includes(`${worker} RunActivity:chargePayment`), failed.join());
    });

    itInOne('starts a trace if the client’s traceparent is missing or invalid', async () => {
      const headers = [{}, { traceparent: 'none' }, { traceparent: `00-${'0'.repeat(32)}-1-01` }];
      for (const sent of headers) {
        const { json } = await stack.post(ORDER, { headers: sent });
        await until(() => rootsOf(String(json['orderId'])).length === 1);
        const [root] = rootsOf(String(json['orderId']));
        assert.equal(root?.parentSpanId, undefined);
      }
    });

    itInOne('does not trace an order whose traceparent is not sampled', async () => {
      const traceId = randomBytes(16).toString('hex');
      const headers = { traceparent: `00-${traceId}-${randomBytes(8).toString('hex')}-00` };
      assert.equal((await stack.post(ORDER, { headers })).status, 201);
      await place(ORDER, 201, CONFIRMED_SPANS);

      assert.ok(!collector.received().includes(traceId));
    });

    itInOne(
      'keeps client input out of spans, and client headers and IDs out of the history',
      async () => {
        const markers = {
          user: `user-${newKey()}`,
          key: `key-${newKey()}`,
          sku: `sku-${newKey()}`,
          paymentMethod: `pm-${newKey()}`,
          header: `header-${newKey()}`,
          address: `address-${newKey()}`,
        };
        const items = [{ sku: markers.sku, quantity: 1 }];
        await stack.inventory.json(`/stock/${markers.sku}`, {
          method: 'PUT',
          body: '{"onHand":5}',
        });
        const headers = {
          'user-agent': markers.header,
          baggage: `a=${markers.header}`,
          tracestate: `a=${markers.header}`,
          'x-request-id': markers.header,
        };
        const options = { key: markers.key, headers };
        const order = { ...ORDER, userId: markers.user, items };
        const { sagaId } = await place(order, 201, CONFIRMED_SPANS, options);
        await place({ ...order, paymentMethod: markers.paymentMethod }, 402, ['ledger: charge']);
        const unknown = await stack.get(`/orders/${markers.address}?a=${markers.address}`);
        assert.equal(unknown.status, 400);
        await place(ORDER, 201, CONFIRMED_SPANS);

        const received = collector.received();
        const secrets = [
          ...Object.values(markers),
          'demo-token',
          'ops-token',
          'keyDigest',
          'pm_ok',
        ];
        assert.deepEqual(
          secrets.filter((secret) => received.includes(secret)),
          [],
        );
        const history = historyToJSON(
          await stack.temporal.workflow.getHandle(sagaId).fetchHistory(),
        );
        assert.ok(history.includes('_tracer-data'));
        const carried = [markers.header, markers.key, markers.user].map((marker) => [
          marker,
          Buffer.from(marker).toString('base64').slice(0, 24),
        ]);
        assert.ok(!carried.flat().some((marker) => history.includes(marker)));
      },
    );

    itInOne('traces neither reconciler runs nor Temporal queries', async () => {
      const { orderId } = await place(ORDER, 201, CONFIRMED_SPANS);
      await stack.get(`/orders/${orderId}`);
      const schedule = stack.temporal.schedule.getHandle('reconcileOrders-orders');
      await untilScheduled(stack.temporal, schedule.scheduleId);
      await schedule.trigger();
      await until(async () => (await schedule.describe()).info.recentActions.length > 0);
      const [round] = (await schedule.describe()).info.recentActions;
      assert.ok(round !== undefined);
      await stack.temporal.workflow.result(round.action.workflow.workflowId);
      await place(ORDER, 201, CONFIRMED_SPANS);

      const names = new Set(collector.spans().map(({ name }) => name));
      assert.ok(names.has('GET /orders/:orderId'), [...names].join());
      const others = [...names].filter((name) =>
        /Query|Describe|reconcile|healthz|none/.test(name),
      );
      assert.deepEqual(others, []);
    });

    it('includes the trace ID in the log entry for the end of an order', async () => {
      const { trace, orderId } = await place(ORDER, 201, CONFIRMED_SPANS);

      const [entry, ...others] = await untilLogged(stack, 'worker', ['"order ended"', orderId]);
      assert.deepEqual(others, []);
      assert.equal(entry?.['trace_id'], trace.traceId);
    });

    itInOne('replays a traced order with and without tracing', async () => {
      for (const [body, status] of [
        [ORDER, 201],
        [SOLD_OUT, 422],
      ] as const) {
        const { sagaId } = await place(body, status, CONFIRMED_SPANS);
        const history = await stack.temporal.workflow.getHandle(sagaId).fetchHistory();
        await replay('untraced', history);
        await replay('traced', history);
      }
    });

    /** Checks that a span descends from the request through the workflow, whichever activity made its call. */
    function assertReaches(trace: Trace, name: string, end: readonly string[]): void {
      const start = [
        `${api} POST /orders`,
        `${api} StartWorkflow:placeOrder`,
        `${worker} RunWorkflow:placeOrder`,
      ];
      const path = trace.pathTo(name);
      assert.deepEqual([path.slice(0, start.length), path.slice(-end.length)], [start, end]);
      assert.ok(path.some((span) => span.startsWith(`${worker} RunActivity:`)));
    }

    function rootsOf(orderId: string) {
      return collector
        .spans()
        .filter(
          ({ name, attributes }) =>
            name === 'POST /orders' && attributes['order_saga.order_id'] === orderId,
        );
    }

    /** Places an order inside a client span, and waits until the named spans have arrived. */
    async function place(
      body: object,
      status: number,
      names: readonly string[],
      { key = randomUUID(), headers = {} }: PostOptions = {},
    ): Promise<Placed> {
      const traceId = randomBytes(16).toString('hex');
      const client = randomBytes(8).toString('hex');
      const traceparent = `00-${traceId}-${client}-01`;
      const { json, ...response } = await stack.post(body, {
        key,
        headers: { ...headers, traceparent },
      });
      assert.equal(response.status, status, response.text);
      const spans = () => collector.spans().filter((span) => span.traceId === traceId);
      await until(() => {
        const seen = spans().map(({ name }) => name);
        // Spans arrive in batches, so a child can arrive before its parent.
        const known = new Set([undefined, client, ...spans().map(({ spanId }) => spanId)]);
        return (
          names.every((name) => timesOf(name, seen) >= timesOf(name, names)) &&
          spans().every(({ parentSpanId }) => known.has(parentSpanId))
        );
      });
      const trace = traceOf(spans(), client);
      return { trace, orderId: String(json['orderId']), sagaId: String(json['sagaId']) };
    }
  });
}

const timesOf = (name: string, names: readonly string[]): number =>
  names.filter((one) => one === name).length;
