import type { HttpApp } from '../../platform/http/app.ts';
import type { ServiceDeps } from '../service-app.ts';
import { addApprovalRoutes, APPROVAL_ROUTE } from './demo/approval.ts';
import { createDemoLedger } from './demo/ledger.ts';
import { addSimulationRoutes } from './demo/simulations.ts';
import { createPaymentApp } from './routes.ts';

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
