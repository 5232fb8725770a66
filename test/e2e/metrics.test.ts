import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { sharedStack } from '../support/stack.ts';
import type { RunningStack } from '../support/stack.ts';
import { untilLogged } from '../support/stack-log.ts';
import { until } from '../support/until.ts';
import { metricsAt } from '../support/wire.ts';

const ORDER = { userId: 'u1', amount: 1_000 };
const SOLD_OUT = { ...ORDER, items: [{ sku: 'SOLD-OUT', quantity: 1 }] };

type Metrics = ReadonlyMap<string, number>;

describe('guarantee: metrics and logs report what happened', () => {
  let stack: RunningStack;

  before(async function () {
    this.timeout(180_000); // builds, downloads and starts on a fresh machine
    stack = await sharedStack();
  });

  it('counts each order, replay, conflict and compensation once, in the process that handled it', async () => {
    const [before, paymentBefore] = await Promise.all([settled('PORT'), settled('PAYMENT_PORT')]);
    const key = randomUUID();
    const orderId = String((await stack.post(ORDER, { key })).json['orderId']);
    assert.equal((await stack.post(ORDER, { key })).status, 201);
    assert.equal((await stack.post({ ...ORDER, amount: 2_000 }, { key })).status, 409);
    assert.equal((await stack.post(SOLD_OUT)).status, 422);
    assert.equal((await stack.post({ ...ORDER, paymentMethod: 'pm_declined' })).status, 402);

    // The client can get its response before the worker learns that the outcome is saved.
    let after: Metrics = before;
    const ended = 'order_saga_orders_ended_total{outcome="cancelled",reason="payment-declined"}';
    await until(async () => {
      after = await metrics('PORT');
      return (after.get(ended) ?? 0) > (before.get(ended) ?? 0);
    });
    const paymentAfter = await metrics('PAYMENT_PORT');
    const grown = (series: string): number => (after.get(series) ?? 0) - (before.get(series) ?? 0);
    assert.deepEqual(
      {
        confirmed: grown('order_saga_orders_ended_total{outcome="confirmed",reason="none"}'),
        soldOut: grown('order_saga_orders_ended_total{outcome="cancelled",reason="out-of-stock"}'),
        declined: grown(ended),
        claims: grown('order_saga_claims_total{kind="new"}'),
        replays: grown('order_saga_replays_total'),
        conflicts: grown('order_saga_problems_total{slug="idempotency-key-reused",status="409"}'),
        refunds: grown('order_saga_undos_total{step="payment",outcome="refunded"}'),
        measured: grown('order_saga_order_duration_seconds_count{outcome="confirmed"}'),
      },
      {
        confirmed: 1,
        soldOut: 1,
        declined: 1,
        claims: 3,
        replays: 1,
        conflicts: 1,
        refunds: 1,
        measured: 1,
      },
    );
    const charges = 'order_saga_service_calls_total{operation="charge",effect="true",status="201"}';
    assert.equal((paymentAfter.get(charges) ?? 0) - (paymentBefore.get(charges) ?? 0), 2);
    // The SDK's metrics come from the worker in the same process.
    assert.ok([...after.keys()].some((series) => series.startsWith('temporal_')));
    const names = [...after.keys(), ...paymentAfter.keys()].join('\n');
    assert.deepEqual(
      [orderId, key].filter((one) => names.includes(one)),
      [],
    );
  });

  it('logs the outcome of an order in one entry', async () => {
    const orderId = String((await stack.post(SOLD_OUT)).json['orderId']);

    const [line, ...others] = await untilLogged(stack, 'api', ['"order ended"', orderId]);
    assert.deepEqual(others, []);
    assert.equal(line?.['outcome'], 'cancelled');
    assert.equal(line['reason'], 'out-of-stock');
    assert.equal(typeof line['durationMs'], 'number');
    assert.ok(typeof line['steps'] === 'object' && line['steps'] !== null);
  });

  /**
   * Reads a process's metrics until the counters stop changing. An order is counted after its
   * response.
   */
  async function settled(portVariable: string): Promise<Metrics> {
    const countsOf = (all: Metrics): string =>
      JSON.stringify([...all].filter(([series]) => /^order_saga_[a-z_]+_total\b/.test(series)));
    let last = await metrics(portVariable);
    await until(async () => {
      const before = countsOf(last);
      last = await metrics(portVariable);
      return countsOf(last) === before;
    });
    return last;
  }

  /** Returns a process's metrics, keyed by name and labels. */
  async function metrics(portVariable: string): Promise<Metrics> {
    const lines = (await metricsAt(stack.env[portVariable]))
      .split('\n')
      .filter((line) => /^[a-z]/.test(line));
    return new Map(
      lines.map((line) => {
        const gap = line.lastIndexOf(' ');
        return [line.slice(0, gap), Number(line.slice(gap + 1))];
      }),
    );
  }
});
