import type { HttpApp } from '../../platform/http/app.js';
import type { ServiceDeps } from '../service-app.js';
import { addApprovalRoutes, APPROVAL_ROUTE } from './demo/approval.js';
import { createDemoLedger } from './demo/ledger.js';
import { addSimulationRoutes } from './demo/simulations.js';
import { createPaymentApp } from './routes.js';

/** The demo payment service. The caller starts listening. */
export function buildPaymentApp(deps: ServiceDeps): HttpApp {
  const ledger = createDemoLedger(deps.pool);
  return createPaymentApp(deps, ledger, {
    addRoutes(app) {
      // Lets `doctor` and the console say that no money moves.
      app.get('/demo', () => ({ demo: true }));
      addApprovalRoutes(app, deps);
      addSimulationRoutes(app, deps, ledger);
    },
    browserRoutes: [APPROVAL_ROUTE],
  });
}
