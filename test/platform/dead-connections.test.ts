import assert from 'node:assert/strict';
import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { createSecureServer } from 'node:http2';
import { connect } from 'node:net';
import type { AddressInfo } from 'node:net';
import { pipeline } from 'node:stream';
import type { Duplex } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import tls from 'node:tls';
import { ask } from '../../src/cli/orders/shop.ts';
import type { Api } from '../../src/cli/orders/shop.ts';
import { OrderSaga } from '../../src/client/index.ts';
import { parseConfig } from '../../src/platform/config/config.ts';
import { callService } from '../../src/platform/downstream/client.ts';
import { createStripeClient } from '../../src/services/payment/stripe/client.ts';
import { selfSigned } from '../support/certificate.ts';
import { startServer } from '../support/local-server.ts';
import type { LocalServer } from '../support/local-server.ts';
import { proxyTo } from '../support/proxy-to.ts';
import type { TcpProxy } from '../support/tcp-proxy.ts';

/** Makes one request, which ends after this time. */
type Call = (timeoutMs: number) => Promise<unknown>;

describe('after a timeout on a dead connection to a server that offers HTTP/2, a new one serves', () => {
  const roots = tls.getCACertificates();
  const server = createSecureServer({ allowHTTP1: true }, (_request, response) =>
    response.end('{"orders":[],"nextCursor":null}'),
  );
  let gateway: TcpProxy;
  let outbound: LocalServer;
  let url: string;

  before(async () => {
    const { key, cert } = await selfSigned('127.0.0.1');
    tls.setDefaultCACertificates([cert]);
    server.setSecureContext({ key, cert });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    outbound = await startServer((_request, response) => response.writeHead(502).end());
    outbound.server.on('connect', (_request: IncomingMessage, socket: Duplex) => {
      socket.write('HTTP/1.1 200 OK\r\n\r\n');
      pipeline(socket, connect(gateway.port, '127.0.0.1'), socket, () => undefined);
    });
  });
  beforeEach(async () => {
    gateway = await proxyTo((server.address() as AddressInfo).port);
    url = `https://127.0.0.1:${gateway.port}`;
  });
  afterEach(() => gateway.close());
  after(() => {
    tls.setDefaultCACertificates(roots);
    outbound.close();
    server.close();
  });

  const proxied = () => ({ OUTBOUND_PROXY: 'on', HTTPS_PROXY: outbound.url });

  function serviceCall(env: Record<string, string>): Call {
    const { payment } = parseConfig({ PAYMENT_URL: url, ...env });
    return (ms) => callService(payment, { method: 'GET', path: '/' }, AbortSignal.timeout(ms));
  }

  const CALLERS: Record<string, () => Call> = {
    'a service': () => serviceCall({}),
    'a service through OUTBOUND_PROXY': () => serviceCall(proxied()),
    'Stripe through OUTBOUND_PROXY': () => {
      const env = {
        STRIPE_SECRET_KEY: 'sk_test_1',
        PAYMENT_PROVIDER: 'stripe',
        STRIPE_API_URL: url,
      };
      const stripe = createStripeClient(parseConfig({ ...env, ...proxied() }));
      return (timeout) => stripe.paymentIntents.list({}, { timeout });
    },
    'the CLI': () => {
      const api = { base: url, token: 't', interrupted: new AbortController().signal } as Api;
      return (timeoutMs) => ask(api, (shop) => shop.orders.page({}, { timeoutMs }));
    },
    'the client': () => {
      const shop = new OrderSaga({ url, token: 't' });
      return (timeoutMs) => shop.orders.page({}, { timeoutMs, maxRetries: 0 });
    },
  };

  for (const [name, open] of Object.entries(CALLERS)) {
    it(name, async () => {
      const call = open();
      await call(30_000);
      // A connection is free again only a moment after its response.
      await setImmediate();
      gateway.silence();
      await assert.rejects(call(200));

      await call(10_000);
    });
  }
});
