import assert from 'node:assert/strict';
import { pino } from 'pino';
import { createHttpApp } from '../../src/platform/http/app.ts';
import { addMetricsRoute } from '../../src/platform/metrics/route.ts';

describe('GET /metrics', () => {
  async function scrape(token: string | undefined, headers: Record<string, string>) {
    const app = createHttpApp(pino({ level: 'silent' }), (routes) =>
      addMetricsRoute(routes, { token }),
    );
    return app.inject({ url: '/metrics', headers }).finally(() => app.close());
  }
  const OUTSIDE = [{ 'x-forwarded-for': '192.0.2.7' }, { host: 'shop.example.com' }];

  it('serves direct scrapes in Compose and Kubernetes without a token', async () => {
    const service = 'shop-api.default.svc';

    for (const host of ['api', '10.244.0.7', '[fd00::7]', service, `${service}.cluster.local`])
      assert.equal((await scrape(undefined, { host: `${host}:3000` })).statusCode, 200, host);
  });

  it('serves no request from outside without a token, and names the variable', async () => {
    for (const headers of OUTSIDE) {
      const { statusCode, body } = await scrape(undefined, headers);

      assert.equal(statusCode, 401);
      assert.match(body, /METRICS_TOKEN/);
    }
  });

  it('requires its token from every caller, and then serves those from outside too', async () => {
    for (const headers of [{}, ...OUTSIDE]) {
      const withToken = { ...headers, authorization: 'Bearer secret' };

      assert.equal((await scrape('secret', headers)).statusCode, 401);
      assert.equal((await scrape('secret', withToken)).statusCode, 200);
    }
  });
});
