import assert from 'node:assert/strict';
import type { IncomingMessage, OutgoingHttpHeaders, RequestListener } from 'node:http';
import type { Duplex } from 'node:stream';
import { brotliCompressSync, deflateRawSync, deflateSync, gzipSync } from 'node:zlib';
import { parseConfig } from '../../../src/platform/config/config.ts';
import type { Environment } from '../../../src/platform/config/config.ts';
import { callService } from '../../../src/platform/downstream/client.ts';
import { summaryOf } from '../../../src/platform/downstream/meaning.ts';
import type { ServiceResponse } from '../../../src/platform/downstream/response.ts';
import { httpChecks } from '../../../src/cli/doctor/api-checks.ts';
import { readService } from '../../../src/cli/evidence/evidence.ts';
import { requestOf, serviceToCheck } from '../../../src/cli/conformance/request.ts';
import { startServer } from '../../support/local-server.ts';
import type { LocalServer } from '../../support/local-server.ts';

const BODY = { chargeKey: 'k', amount: 1_000 };
const TEXT = JSON.stringify(BODY);
const BASIC = `Basic ${Buffer.from('shop:hunter/2').toString('base64')}`;

describe('the downstream client', () => {
  let service: LocalServer;
  let other: LocalServer;
  let respond: RequestListener;
  let seen: IncomingMessage[];
  let seenByOther: IncomingMessage[];

  before(async () => {
    service = await startServer((request, response) => {
      seen.push(request);
      respond(request, response);
    });
    other = await startServer((request, response) => {
      seenByOther.push(request);
      response.writeHead(201).end(TEXT);
    });
    other.server.on('connect', (request: IncomingMessage, socket: Duplex) => {
      seenByOther.push(request);
      socket.end('HTTP/1.1 407 Proxy Authentication Required\r\n\r\n');
    });
  });
  beforeEach(() => {
    [seen, seenByOther] = [[], []];
    respondWith(201, TEXT);
  });
  after(() => {
    service.close();
    other.close();
  });

  function respondWith(status: number, body: string | Buffer, headers: OutgoingHttpHeaders = {}) {
    respond = (_request, response) => response.writeHead(status, headers).end(body);
  }
  const withLogin = (url: string): string => url.replace('//', '//shop:hunter%2F2@');
  const charge = (env: Environment = {}): Promise<ServiceResponse> =>
    callService(
      parseConfig({ PAYMENT_URL: `${service.url}/v1/`, ...env }).payment,
      { method: 'POST', path: '/charges', key: 'k', body: BODY },
      new AbortController().signal,
    );

  it('sends User-Agent and Accept headers', async () => {
    await charge();

    assert.match(seen[0]?.headers['user-agent'] ?? '', /^order-saga\/\d+\.\d+\.\d+/);
    assert.equal(seen[0]?.headers.accept, 'application/json, application/problem+json');
  });

  it('sends the credentials and the query of its URL', async () => {
    await charge({ PAYMENT_URL: `${withLogin(service.url)}/v1?code=abc` });

    assert.equal(seen[0]?.url, '/v1/charges?code=abc');
    assert.equal(seen[0].headers.authorization, BASIC);
  });

  for (const [what, body, headers] of [
    ['a byte order mark', `\ufeff${TEXT}`, {}],
    ['UTF-16', Buffer.from(`\ufeff${TEXT}`, 'utf16le'), {}],
    ['another media type', TEXT, { 'content-type': 'text/plain; charset=ISO-8859-1' }],
    ['other notation', '\r\n{ "amount": 1.0e3, "charge\\u004bey": "k" }\r\n', {}],
    ['a field twice, alike', '{"chargeKey":"k","amount":1000,"amount":1000}', {}],
    ['a megabyte of padding', TEXT + ' '.repeat(1_000_000), {}],
    ['gzip', gzipSync(TEXT), { 'content-encoding': 'GZIP' }],
    ['deflate', deflateSync(TEXT), { 'content-encoding': 'deflate' }],
    ['raw deflate', deflateRawSync(TEXT), { 'content-encoding': 'deflate' }],
    ['two codings', brotliCompressSync(gzipSync(TEXT)), { 'content-encoding': 'gzip, br' }],
  ] as const) {
    it(`reads a body with ${what}`, async () => {
      respondWith(201, body, headers);

      assert.deepEqual((await charge()).body, BODY);
    });
  }

  for (const [what, body, headers] of [
    ['a field twice, with two values', '{"chargeKey":"k","amount":1,"amount":1000}', {}],
    ['two values', TEXT + TEXT, {}],
    ['an unknown coding', TEXT, { 'content-encoding': 'compress' }],
    ['corrupt gzip', gzipSync(TEXT).subarray(0, -4), { 'content-encoding': 'gzip' }],
    ['too much inside gzip', gzipSync(TEXT + ' '.repeat(5e6)), { 'content-encoding': 'gzip' }],
  ] as const) {
    it(`treats as unreadable a body with ${what}`, async () => {
      respondWith(201, body, headers);

      assert.equal((await charge()).body, undefined);
    });
  }

  it('skips early hints', async () => {
    respond = (_request, response) => {
      response.writeEarlyHints({ link: '</a.css>; rel=preload' });
      response.writeHead(201).end(TEXT);
    };

    assert.deepEqual((await charge()).body, BODY);
  });

  it('resolves a problem type as a URI reference', async () => {
    for (const [status, type, slug] of [
      [404, '/problems/not-found', 'not-found'],
      [404, 'problems/not-found', 'not-found'],
      [404, `${service.url}/v1/problems/not-found/`, 'not-found'],
      [402, 'https://docs.example/problems/payment-declined#funds', 'payment-declined'],
      [404, 'https://gateway.example/problems/not-found', undefined],
      [402, 'about:blank', undefined],
      [402, 402, undefined],
    ] as const) {
      respondWith(status, JSON.stringify({ type }));

      assert.equal((await charge()).problem, slug, String(type));
    }
  });

  it("reads a Retry-After date in each HTTP format, by the sender's clock", async () => {
    const date = 'Sun, 06 Nov 1994 08:49:30 GMT';
    for (const value of [
      'Sun, 06 Nov 1994 08:49:37 GMT',
      'Sunday, 06-Nov-94 08:49:37 GMT',
      'Sun Nov  6 08:49:37 1994',
    ]) {
      respondWith(503, '', { date, 'retry-after': value });

      assert.equal((await charge()).retryAfterMs, 7_000, value);
    }
  });

  it('follows a redirect that keeps the method and the origin', async () => {
    respond = ({ url }, response) =>
      url === '/charges?code=abc'
        ? response.writeHead(308, { location: '/charges/?code=abc' }).end()
        : response.writeHead(201).end(TEXT);

    const { status } = await charge({ PAYMENT_URL: `${service.url}?code=abc` });

    const { method, url, headers } = seen[1]!;
    assert.deepEqual(
      [status, method, url, headers['idempotency-key'], headers['content-length']],
      [201, 'POST', '/charges/?code=abc', 'k', String(TEXT.length)],
    );
  });

  it('follows no other redirect, and no loop', async () => {
    for (const [status, location, calls] of [
      [307, `${other.url}/charges?token=secret`, 1],
      [302, '/elsewhere', 1],
      [307, '/again', 4],
    ] as const) {
      seen = [];
      respondWith(status, '', { location });

      const response = await charge();

      assert.deepEqual([response.status, seen.length, seenByOther.length], [status, calls, 0]);
      assert.match(summaryOf(response), /^30\d, a redirect to http:\/\/127\.0\.0\.1:\d+$/);
    }
  });

  it('removes the secrets from an error page that repeats them', async () => {
    respond = ({ headers, url }, response) =>
      response.writeHead(403).end(`denied: ${headers.authorization} (hunter/2) at ${url}`);

    const { excerpt } = await charge({ PAYMENT_URL: `${withLogin(service.url)}?code=abc` });

    assert.equal(excerpt(), 'denied: Basic *** (***) at /charges?***');
  });

  describe('with a proxy in the environment', () => {
    it('goes direct unless OUTBOUND_PROXY is on, and to a host of NO_PROXY', async () => {
      await charge({ HTTP_PROXY: other.url });
      await charge({
        HTTP_PROXY: other.url,
        OUTBOUND_PROXY: 'on',
        no_proxy: 'a.example, 127.0.0.1',
      });

      assert.deepEqual([seen.length, seenByOther.length], [2, 0]);
    });

    it('sends plain HTTP to the proxy, with its credentials', async () => {
      const proxy = withLogin(other.url).replace('http://', '');

      const { status } = await charge({ http_proxy: proxy, OUTBOUND_PROXY: 'on' });

      assert.deepEqual([status, seen.length], [201, 0]);
      assert.equal(seenByOther[0]?.url, `${service.url}/v1/charges`);
      assert.equal(seenByOther[0].headers['proxy-authorization'], BASIC);
    });

    it('tunnels HTTPS, and reports a rejection without the password', async () => {
      const PAYMENT_URL = service.url.replace('http', 'https');

      const charging = charge({
        PAYMENT_URL,
        HTTPS_PROXY: withLogin(other.url),
        OUTBOUND_PROXY: '1',
      });

      await assert.rejects(charging, /^(?!.*hunter).*407/s);
      assert.equal(seenByOther[0]?.url, new URL(PAYMENT_URL).host);
    });
  });

  describe('in the tools', () => {
    const doctor = async (PAYMENT_URL: string) => {
      const config = parseConfig({ PAYMENT_URL, INVENTORY_URL: other.url });
      const checks = await Promise.all(
        httpChecks({ config, env: {}, api: other.url, stackFolder: undefined }),
      );
      assert.doesNotMatch(JSON.stringify(checks), /hunter|wrong/);
      return checks.find(({ name }) => name === 'payment')!;
    };
    beforeEach(() => {
      respond = ({ headers }, response) => {
        const isLetIn = headers.authorization === BASIC && headers['user-agent'] !== undefined;
        response.writeHead(isLetIn ? 200 : 401).end('[]');
      };
    });

    it('doctor and explain authenticate as the worker does, and print no password', async () => {
      const { payment } = parseConfig({ PAYMENT_URL: withLogin(service.url) });

      assert.equal((await doctor(withLogin(service.url))).state, 'ok');
      assert.deepEqual((await readService(payment, 'ORD-1')).ledger, []);
      const { state, detail } = await doctor(service.url.replace('//', '//shop:wrong@'));
      assert.equal(state, 'fail');
      assert.match(detail, /401 to the credentials in PAYMENT_URL/);
    });

    it('doctor fails on a redirect that would stop the worker', async () => {
      respondWith(301, '', { location: other.url });

      const { state, detail } = await doctor(service.url);

      assert.equal(state, 'fail');
      assert.match(detail, /301, a redirect to/);
    });

    it('conformance reads --url as the worker reads PAYMENT_URL', () => {
      const url = withLogin(service.url);
      const proxy = { OUTBOUND_PROXY: 'on', HTTP_PROXY: other.url };
      const command = requestOf({ service: 'payment', url, patience: 0 });

      assert.deepEqual(
        serviceToCheck(command, parseConfig(proxy)),
        parseConfig({ ...proxy, PAYMENT_URL: url }).payment,
      );
      assert.throws(
        () => serviceToCheck(command, parseConfig({ PAYMENT_TOKEN: 't' })),
        /^(?!.*hunter).*--url has credentials and PAYMENT_TOKEN is set/,
      );
    });
  });
});
