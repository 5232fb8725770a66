/** The gauges that show an outage and its pause. They come from Postgres, so they are the same in every process. */
import { Gauge, Registry } from '@prometheus-io/client';
import { readPause } from '../../orders/store/checkout.ts';
import { readFailingCalls } from '../../orders/store/open-work.ts';
import type { MetricsSource } from '../../platform/metrics/route.ts';
import type { Queryable } from '../../util/queryable.ts';
import { remembered } from '../../util/remembered.ts';
import { STEP_NAMES } from '../../workflows/order-saga.ts';

/** Postgres is queried at most once in this time, however many scrapers there are. */
const REMEMBER = { resultMs: 5_000, errorMs: 0 };

export function createPauseMetric(db: Queryable): MetricsSource {
  const registry = new Registry();
  const paused = new Gauge({
    name: 'order_saga_paused_seconds',
    help: 'How long the checkout has been paused, by who has paused it and the name of their token, or 0.',
    labelNames: ['who', 'operator'],
    registers: [registry],
  });
  return remembered(async () => {
    const { who = '', operator = '', seconds = 0 } = (await readPause(db)) ?? {};
    paused.reset();
    paused.set({ who, operator }, seconds);
    return registry.metrics();
  }, REMEMBER);
}

/** Leaves out compensations, because a refund that is only pending looks like a failing one. */
export function createFailingOrdersMetric(db: Queryable): MetricsSource {
  const registry = new Registry();
  const failing = new Gauge({
    name: 'order_saga_failing_orders',
    help: 'Open orders whose last call of a step has failed. Each API process reports the same, so take the maximum.',
    labelNames: ['step'],
    registers: [registry],
  });
  return remembered(async () => {
    const calls = await readFailingCalls(db);
    failing.reset();
    for (const step of STEP_NAMES) failing.set({ step }, 0);
    for (const { step, isCompensation } of calls) if (!isCompensation) failing.inc({ step });
    return registry.metrics();
  }, REMEMBER);
}
