import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { OrderSaga } from '../../src/client/index.ts';
import { ROOT } from '../support/build.ts';
import { runProcess } from '../support/process.ts';
import { IDS } from './stub-api.ts';

const order = (status: string): object => ({ ...IDS, status, items: [], userId: '山田' });
const errorWith = (fields: object): Error => Object.assign(new Error('failed'), fields);

/** A client whose `fetch` opens no connection. */
function clientWith(respond: (init: { cache?: string }, url: string) => Response) {
  const caches: unknown[] = [];
  const fetch = (url: string, init: RequestInit & { cache?: string }): Promise<Response> => {
    caches.push(init.cache);
    return Promise.resolve(respond(init, url));
  };
  return {
    shop: new OrderSaga({ url: 'https://cache.test', token: 't', fetch, timeoutMs: 10_000 }),
    caches,
  };
}

const failingWith = (error: Error) =>
  clientWith(() => {
    throw error;
  });

describe('the client, with its default fetch,', () => {
  /** Runs in a new Node, which has made no request yet. @returns what the code prints. */
  async function outputOf(code: string): Promise<string> {
    const prelude = `import { OrderSaga } from './src/client/index.ts';
      const send = () => new OrderSaga({ url: 'https://api.test', token: 't' }).rawRequest('/', { method: 'POST', body: { a: 1 } });`;
    const args = ['--input-type=module', '--eval', `${prelude}\n${code}`];
    return (await runProcess(process.execPath, args, { cwd: ROOT, env: {} })).output.trim();
  }
  const PRINT_DISPATCHER = `globalThis.fetch = async (_url, init) => new Response(console.log('dispatcher' in init));`;

  it('avoids HTTP/2 from its first request', async () => {
    assert.equal(await outputOf(`${PRINT_DISPATCHER} await send();`), 'true');
  });

  it('passes no dispatcher in a runtime that has none', async () => {
    const withoutNode = `delete globalThis.Response;
      globalThis.fetch = async (_url, init) => ({ text: () => console.log('dispatcher' in init) });`;

    assert.equal(await outputOf(`${withoutNode} await send();`), 'false');
  });

  it('gives the handler of an older fetch to the dispatcher that takes it', async () => {
    const code = `await import('undici');
      globalThis[Symbol.for('undici.globalDispatcher.1')] = { dispatch: () => console.log('older') };
      globalThis.fetch = async (_url, { dispatcher }) => new Response(dispatcher.dispatch({}, { onConnect() {} }));
      await send();`;

    assert.equal(await outputOf(code), 'older');
  });

  it('lets a MockAgent match its body', async () => {
    const code = `import { MockAgent, setGlobalDispatcher } from 'undici';
      const agent = new MockAgent();
      agent.disableNetConnect();
      agent.get('https://api.test').intercept({ path: '/', method: 'POST', body: '{"a":1}' }).reply(201);
      setGlobalDispatcher(agent);
      console.log((await send()).status);`;

    assert.equal(await outputOf(code), '201');
  });
});

describe('the client, with another fetch,', () => {
  it('asks for no caching, until fetch rejects that option', async () => {
    const { shop, caches } = clientWith((init) => {
      if ('cache' in init)
        throw new Error("The 'cache' field on 'RequestInitializerDict' is not implemented.");
      return Response.json(order('confirmed'));
    });

    await shop.orders.get('ORD-1', { maxRetries: 0 });
    await shop.rawRequest('/orders');

    assert.deepEqual(caches, ['no-store', undefined, undefined]);
  });

  it('does not repeat a write whose network error has "cache" in its URL', async () => {
    const message = 'request to https://cache.test/webhooks failed';
    const { shop, caches } = failingWith(errorWith({ message, code: 'ECONNRESET' }));

    await assert.rejects(shop.request('/webhooks', { method: 'POST' }), /ECONNRESET/);

    assert.deepEqual(caches, ['no-store']);
  });

  it('passes on the error by which Next.js makes a page dynamic', async () => {
    const signal = errorWith({ digest: 'DYNAMIC_SERVER_USAGE' });
    const { shop } = failingWith(signal);

    await assert.rejects(shop.orders.get('ORD-1'), signal);
    await assert.rejects(shop.orders.watch('ORD-1', {}), signal);
  });

  const EVENT = `id: 1\ndata: ${JSON.stringify(order('confirmed'))}\n\n`;
  for (const [what, value] of Object.entries({
    'a Node stream': Readable.from(Array.from(Buffer.from(EVENT), (byte) => Buffer.of(byte))),
    'no stream': undefined,
  })) {
    it(`waits for an order if the body is ${what}`, async () => {
      const events = new Response(EVENT, { headers: { 'content-type': 'text/event-stream' } });
      Object.defineProperty(events, 'body', { value });
      const { shop } = clientWith((_, url) =>
        url.endsWith('/events') ? events : Response.json(order('processing')),
      );

      const { status, userId } = await shop.orders.wait('ORD-1');

      assert.deepEqual([status, userId], ['confirmed', '山田']);
    });
  }

  for (const [code, says] of Object.entries({
    DEPTH_ZERO_SELF_SIGNED_CERT: /certificate is self-signed.*NODE_EXTRA_CA_CERTS/,
    UNABLE_TO_VERIFY_LEAF_SIGNATURE: /certificate is not trusted/,
    CERT_HAS_EXPIRED: /certificate is not valid at this time/,
    ERR_TLS_CERT_ALTNAME_INVALID: /certificate is for another host/,
  })) {
    it(`names the certificate for ${code}`, async () => {
      const { shop } = failingWith(errorWith({ cause: errorWith({ code }) }));

      await assert.rejects(shop.orders.get('ORD-1', { maxRetries: 0 }), says);
    });
  }

  it('gives up on a certificate after four attempts of a call or a watch', async () => {
    const { shop, caches } = failingWith(errorWith({ code: 'CERT_HAS_EXPIRED' }));
    const calls = [shop.orders.wait('ORD-1'), shop.orders.watch('ORD-1', { timeoutMs: 10_000 })];

    const expected = { type: 'outcome-unknown', message: /certificate/ };
    await Promise.all(calls.map((call) => assert.rejects(call, expected)));

    assert.equal(caches.length, 8);
  });
});
