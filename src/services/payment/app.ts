import type { HttpApp } from '../../platform/http/app.js';
import type { ServiceDeps } from '../service-app.js';
import { addApprovalRoutes, APPROVAL_ROUTE } from './demo/approval.js';
import { createDemoLedger } from './demo/ledger.js';
import { createPaymentApp } from './routes.js';

/** The demo payment service. The caller starts listening. */
export function buildPaymentApp(deps: ServiceDeps): HttpApp {
  return createPaymentApp(deps, createDemoLedger(deps.pool), {
    probe: 'select from charges, partial_refunds limit 0 for update',
    addRoutes: (app) => addApprovalRoutes(app, deps),
    browserRoutes: [APPROVAL_ROUTE],
  });
}
