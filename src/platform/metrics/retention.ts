import { Gauge } from 'prom-client';
import { registry } from './registry.js';

export const keyTtl = new Gauge({
  name: 'order_saga_key_ttl_seconds',
  help: 'How long a finished key replays its response: the IDEMPOTENCY_TTL_SECONDS of this worker.',
  registers: [registry],
});

export const historyRetention = new Gauge({
  name: 'order_saga_history_retention_seconds',
  help: 'How long Temporal retains a closed workflow. The worker reads it every hour, and reports 0 until a read succeeds.',
  registers: [registry],
});
