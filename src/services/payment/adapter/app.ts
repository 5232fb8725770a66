import type { HttpApp } from '../../../platform/http/app.ts';
import type { ServiceDeps } from '../../service-app.ts';
import { createPaymentApp } from '../routes.ts';
import { createAdapter } from './adapter.ts';
import { createFeed } from './feed.ts';
import { checkProvider } from './health.ts';
import type { Provider } from './provider.ts';
import { createRecovery } from './recovery.ts';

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
