import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { request as forward } from 'node:http';
import { OrderSaga } from '../../src/client/index.ts';
import { startServer } from '../support/local-server.ts';
import type { LocalServer } from '../support/local-server.ts';
import { sharedStack } from '../support/stack.ts';
import type { RunningStack } from '../support/stack.ts';

const ENDPOINT = { url: 'https://shop.example/hook' };

describe('the client’s request, behind a redirect,', () => {
  let stack: RunningStack;
  let proxy: LocalServer;
  let orderId: string;

  const behind = (status: number) =>
    new OrderSaga({ url: `${proxy.url}/${status}`, token: 'demo-token' });

  before(async function () {
    this.timeout(180_000);
    stack = await sharedStack();
    // `fetch` drops the token at another origin, so the proxy also serves the new address.
    proxy = await startServer((request, response) => {
      const [, status, path = ''] = /^\/(\w+)(.*)/.exec(request.url ?? '') ?? [];
      if (status !== 'new')
        return void response.writeHead(Number(status), { location: `/new${path}` }).end();
      const { method, headers } = request;
      const target = { host: '127.0.0.1', port: stack.env['PORT'], path, method, headers };
      request.pipe(
        forward(target, (upstream) =>
          upstream.pipe(response.writeHead(upstream.statusCode!, upstream.headers)),
        ),
      );
    });
    const placed = await stack.post({ userId: randomUUID(), amount: 1_000 });
    orderId = String(placed.json['orderId']);
  });
  after(() => proxy.close());

  for (const status of [301, 302]) {
    it(`throws after a ${status}, for each route that takes both a GET and a POST`, async () => {
      const paths = (await stack.get('/openapi.json')).json['paths'] as Record<string, object>;
      const collections = Object.entries(paths)
        .filter(([, methods]) => 'get' in methods && 'post' in methods)
        .map(([path]) => path.replace('{orderId}', orderId));
      assert.ok(collections.includes('/webhook-endpoints'));

      for (const path of [...collections, '/orders/', '/orders?limit=1']) {
        assert.ok(await behind(status).request(path), path);
        await assert.rejects(
          behind(status).request(path, { method: 'POST', body: ENDPOINT }),
          { type: 'outcome-unknown', message: /redirected: check the url/ },
          path,
        );
      }
    });
  }

  for (const status of [307, 308]) {
    it(`works after a ${status}, also if its route returns 200`, async () => {
      const shop = behind(status);

      const made = await shop.request('/webhook-endpoints', { method: 'POST', body: ENDPOINT });
      const path = `/webhook-endpoints/${String(made['id'])}`;
      const rotated = await shop.request(`${path}/rotate-secret`, { method: 'POST' });
      const changed = await shop.request(path, { method: 'PATCH', body: { status: 'disabled' } });
      await shop.request(path, { method: 'DELETE' });
      const redacted = await shop.request(`/orders/${orderId}/redact`, { method: 'POST' });

      assert.match(String(rotated['secret']), /^whsec_/);
      assert.deepEqual([changed['status'], redacted['orderId']], ['disabled', orderId]);
    });
  }
});
