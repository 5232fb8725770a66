import type { HttpApp } from '../../../platform/http/app.js';
import type { ServiceDeps } from '../../service-app.js';
import { createPaymentApp } from '../routes.js';
import { createAdapter } from './adapter.js';
import type { Provider } from './provider.js';
import { createRecovery } from './recovery.js';

/** The payment service over a provider. The caller starts listening. */
export function buildAdapterApp(deps: ServiceDeps, provider: Provider): HttpApp {
  const context = { pool: deps.pool, logger: deps.logger, provider };
  const closed = new AbortController();
  const recovery = createRecovery(context, closed.signal);
  return createPaymentApp(deps, createAdapter(context, recovery), {
    probe: 'select from provider_payments limit 0 for update',
    addRoutes(app) {
      app.get('/provider', () => checkProvider(provider));
      app.addHook('onReady', (done) => {
        void recovery.run();
        done();
      });
      app.addHook('onClose', (_app, done) => {
        closed.abort();
        done();
      });
    },
  });
}

async function checkProvider(provider: Provider): Promise<object> {
  const identity = { provider: provider.name, livemode: provider.isLive };
  try {
    await provider.list(new Date());
    return { ...identity, ok: true };
  } catch (error) {
    return { ...identity, ok: false, problem: error instanceof Error ? error.message : 'unknown' };
  }
}
