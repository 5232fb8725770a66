import { Counter } from 'prom-client';
import { registry } from '../platform/metrics/registry.js';

export const attempts = new Counter({
  name: 'order_saga_webhook_attempts_total',
  help: 'Attempts to deliver a webhook. The result is succeeded (2xx), rejected (another status) or unreachable.',
  labelNames: ['result'],
  registers: [registry],
});

// A rate needs a value before the first event.
for (const result of ['succeeded', 'rejected', 'unreachable']) attempts.inc({ result }, 0);
