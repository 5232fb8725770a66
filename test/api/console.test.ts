import assert from 'node:assert/strict';
import type { Server } from 'node:http';
import { built } from '../support/build.ts';
import { startServer } from '../support/local-server.ts';
import { startApi } from './stack.ts';
import type { ApiStack } from './stack.ts';

const FAULT = { operation: 'charge', fault: 'hold' };

describe('the support console’s routes', () => {
  let payment: FakeService;
  let inventory: FakeService;
  let api: ApiStack;
  let without: ApiStack;

  before(async function () {
    this.timeout(120_000); // may have to build
    await built();
    [payment, inventory] = await Promise.all([startService(), startService()]);
    const services = {
      payment: { url: payment.url, token: undefined },
      inventory: { url: inventory.url, token: undefined },
    };
    [api, without] = await Promise.all([
      startApi({ config: { waitSeconds: 0, faults: true, ...services } }),
      startApi({ config: services }),
    ]);
  });
  after(async () => {
    await Promise.all([api.stop(), without.stop()]);
    payment.server.close();
    inventory.server.close();
  });

  it('serve the page and its assets with a strict content security policy', async () => {
    const { statusCode, headers, body } = await without.app.inject('/');

    assert.equal(statusCode, 200);
    assert.match(String(headers['content-type']), /^text\/html/);
    const policy = String(headers['content-security-policy']);
    assert.match(policy, /default-src 'none';script-src 'self'/);
    assert.doesNotMatch(policy, /unsafe|https?:|\*/);
    const needed = [...body.matchAll(/(?:src|href)="([^"]+)"/g)].map(([, path = '']) => path);
    assert.ok(needed.length >= 3);
    for (const path of needed) {
      const asset = await without.app.inject(path);
      assert.equal(asset.statusCode, 200, path);
      assert.equal(asset.headers['x-content-type-options'], 'nosniff');
      assert.doesNotMatch(asset.body, /(?:src|href|url)[=(]["']?https?:/);
    }
  });

  it('return 304 for a cached page, and reject other files and methods', async () => {
    const { headers } = await api.app.inject('/desk/desk.js');
    const again = await api.app.inject({
      url: '/desk/desk.js',
      headers: { 'if-none-match': String(headers['etag']) },
    });

    assert.deepEqual([again.statusCode, again.body], [304, '']);
    for (const url of ['/desk/', '/desk/index.html', '/desk/..%2f..%2fpackage.json', '/desk']) {
      assert.equal((await api.app.inject(url)).statusCode, 404, url);
    }
    assert.equal((await api.app.inject({ method: 'POST', url: '/' })).statusCode, 405);
  });

  it('show a tenant only the ledgers of its own orders', async () => {
    const { json } = await api.post();
    const path = `/desk/ledgers?orderId=${String(json['orderId'])}`;

    const own = await api.get(path);

    assert.equal(own.status, 200);
    const line = [{ kind: `/ledger?orderId=${String(json['orderId'])}` }];
    assert.deepEqual(own.json, { payment: line, inventory: line });
    assert.equal((await api.get(path, 'token-ops')).status, 200);
    assert.equal((await api.get(path, 'token-b')).status, 404);
    assert.equal((await api.get(path, 'no-token')).status, 401);
    assert.equal((await api.get('/desk/ledgers?orderId=%2e%2e%2ffaults')).status, 404);
    assert.equal((await api.get('/desk/ledgers')).status, 400);
  });

  it('let only operators set faults, for both services at once', async () => {
    const put = (token: string) =>
      api.app.inject({
        method: 'PUT',
        url: '/desk/faults',
        headers: { authorization: `Bearer ${token}` },
        payload: [FAULT],
      });

    assert.equal((await put('token-a')).statusCode, 403);
    assert.equal((await put('token-ops')).statusCode, 200);

    assert.deepEqual([payment.faults, inventory.faults], [[FAULT], [FAULT]]);
    const { body } = await api.get('/desk/faults', 'token-ops');
    assert.deepEqual(JSON.parse(body), [FAULT], 'each fault once');
  });

  it('serve only the page if FAULTS is off', async () => {
    for (const url of ['/desk/faults', '/desk/ledgers?orderId=x']) {
      assert.equal((await without.get(url, 'token-ops')).status, 404, url);
    }
  });

  it('tell the page, without a token, whether to show the playground', async () => {
    assert.deepEqual((await api.app.inject('/desk/settings')).json(), { playground: true });
    assert.deepEqual((await without.app.inject('/desk/settings')).json(), { playground: false });
  });

  it('return 503 if a service is down', async () => {
    const { json } = await api.post();
    payment.server.close();
    payment.server.closeAllConnections();

    const { status, headers } = await api.get(`/desk/ledgers?orderId=${String(json['orderId'])}`);

    assert.deepEqual([status, headers['retry-after']], [503, '1']);
  });
});

interface FakeService {
  readonly url: string;
  readonly server: Server;
  readonly faults: readonly unknown[];
}

/** A fake service that echoes each request and stores the faults that it receives. */
async function startService(): Promise<FakeService> {
  let faults: readonly unknown[] = [];
  const { server, url } = await startServer((request, response) => {
    void (async () => {
      let text = '';
      for await (const chunk of request) text += String(chunk);
      if (request.method === 'PUT') faults = JSON.parse(text) as unknown[];
      const result = request.url === '/faults' ? faults : [{ kind: request.url }];
      response.setHeader('content-type', 'application/json').end(JSON.stringify(result));
    })();
  });
  return {
    url,
    server,
    get faults() {
      return faults;
    },
  };
}
