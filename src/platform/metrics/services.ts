import { Counter } from 'prom-client';
import { registry } from './registry.js';

/** The label `effect` shows that a repeated call changes nothing. */
export const serviceCalls = new Counter({
  name: 'order_saga_service_calls_total',
  help: 'Keyed calls that a service received, by whether the call wrote a ledger entry.',
  labelNames: ['operation', 'effect', 'status'],
  registers: [registry],
});
