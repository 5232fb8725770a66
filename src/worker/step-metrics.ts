import { ApplicationFailure, CancelledFailure } from '@temporalio/common';
import { Counter, Histogram } from 'prom-client';
import { FAILURES } from '../domain/failures.js';
import { DURATION_BUCKETS_SECONDS, registry } from '../platform/metrics/registry.js';
import { isPending, stepOf } from '../saga/model/index.js';
import type { AttemptReport } from '../saga/worker/index.js';
import { orderSaga, STEP_NAMES, STEPS_WITH_COMPENSATION } from '../workflows/order-saga.js';

const attemptSeconds = new Histogram({
  name: 'order_saga_step_duration_seconds',
  help: 'Attempts of steps and compensations, as the worker saw them: one call to a service each.',
  labelNames: ['step', 'direction', 'result'],
  buckets: DURATION_BUCKETS_SECONDS,
  registers: [registry],
});

const compensations = new Counter({
  name: 'order_saga_undos_total',
  help: 'Definite responses to compensations, by outcome. Refused ones need an operator.',
  labelNames: ['step', 'outcome'],
  registers: [registry],
});

const RESULTS: ReadonlyMap<unknown, string> = new Map([
  ...STEP_NAMES.flatMap((name) => Object.keys(stepOf(orderSaga, name).rejections ?? {})).map(
    (type) => [type, 'refused'] as const,
  ),
  [FAILURES.refundFailed, 'refused'],
  [FAILURES.sagaCommitted, 'done'],
  [FAILURES.stepVoided, 'voided'],
  [FAILURES.stepRejected, 'rejected'],
  [FAILURES.undoRefused, 'rejected'],
  [FAILURES.stepUnknown, 'unknown'],
]);

// A rate needs a value before the first event.
for (const step of STEP_NAMES) {
  for (const result of RESULTS.values())
    attemptSeconds.zero({ step, direction: 'forward', result });
}
for (const step of STEPS_WITH_COMPENSATION) {
  for (const outcome of ['voided', 'refused']) compensations.inc({ step, outcome }, 0);
}
for (const [step, done] of Object.entries({ payment: 'refunded', inventory: 'released' })) {
  for (const outcome of [done, `already-${done}`]) compensations.inc({ step, outcome }, 0);
}

export function measureAttempt({ step, direction, seconds, result, error }: AttemptReport): void {
  const type = error instanceof ApplicationFailure ? error.type : undefined;
  const failed = error instanceof CancelledFailure ? 'cancelled' : (RESULTS.get(type) ?? 'error');
  const succeeded = isPending(result) ? 'pending' : 'done';
  const labels = { step, direction: direction === 'forward' ? direction : 'undo' };
  attemptSeconds.observe({ ...labels, result: error === undefined ? succeeded : failed }, seconds);
  const outcome =
    type === FAILURES.undoRefused ? 'refused' : (Object(result) as { outcome?: string }).outcome;
  if (direction === 'compensation' && outcome !== undefined) compensations.inc({ step, outcome });
}
