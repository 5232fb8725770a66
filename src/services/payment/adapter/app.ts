import type { HttpApp } from '../../../platform/http/app.js';
import type { ServiceDeps } from '../../service-app.js';
import { createPaymentApp } from '../routes.js';
import { createAdapter } from './adapter.js';
import { createFeed } from './feed.js';
import { checkProvider } from './health.js';
import type { Provider } from './provider.js';
import { createRecovery } from './recovery.js';

/** The payment service over a provider. The caller starts listening. */
export function buildAdapterApp(deps: ServiceDeps, provider: Provider): HttpApp {
  const context = { pool: deps.pool, logger: deps.logger, provider };
  const closed = new AbortController();
  const recovery = createRecovery(context, closed.signal);
  const changes = createFeed(context, closed.signal);
  return createPaymentApp(
    deps,
    { ...createAdapter(context, recovery), changes },
    {
      addRoutes(app) {
        app.get('/provider', () => checkProvider(context));
        app.addHook('onReady', (done) => {
          void recovery.run();
          done();
        });
        app.addHook('onClose', (_app, done) => {
          closed.abort();
          done();
        });
      },
    },
  );
}
