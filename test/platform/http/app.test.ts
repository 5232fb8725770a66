import assert from 'node:assert/strict';
import { Agent, request as httpRequest } from 'node:http';
import { connect } from 'node:net';
import type { AddressInfo, Socket } from 'node:net';
import { pino } from 'pino';
import { Type } from 'typebox';
import { createHttpApp } from '../../../src/platform/http/app.ts';
import type { HttpApp } from '../../../src/platform/http/app.ts';
import { readIdempotencyKey } from '../../../src/platform/http/idempotency-key.ts';
import { allowEmptyBody } from '../../../src/platform/http/no-body.ts';
import { Problem } from '../../../src/platform/http/problem.ts';
import { until } from '../../support/until.ts';

const Body = Type.Object(
  { amount: Type.Optional(Type.Integer({ minimum: 1 })) },
  { additionalProperties: false },
);
const UUID = /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/;

describe('HTTP app', () => {
  let app: HttpApp;
  let port: number;
  const gates: (() => void)[] = [];

  const buildApp = (): HttpApp =>
    createHttpApp(pino({ level: 'silent' }), (routes) => {
      routes.post('/things', { schema: { body: Body } }, (request) => request.body);
      routes.get('/things/:id', ({ params }) => params);
      routes.post('/bodiless', { onRequest: allowEmptyBody }, ({ body }) => ({ body }));
      routes.post('/keyed', (request) => ({ key: readIdempotencyKey(request.raw) }));
      routes.get('/slow', () => new Promise((resolve) => gates.push(() => resolve({ ok: true }))));
      routes.get('/broken', () => {
        throw new Error('secret detail');
      });
      routes.get('/refused', () => {
        throw new Problem(
          { slug: 'refused', status: 402, title: 'Refused', detail: 'No.' },
          { fields: { orderId: 'o' }, headers: { location: '/orders/o' } },
        );
      });
      routes.get('/database-down', () => {
        throw Object.assign(new Error('the database system is shutting down'), { code: '57P03' });
      });
      routes.get('/not-migrated', () => {
        throw Object.assign(new Error('relation "claims" does not exist'), { code: '42P01' });
      });
    });

  before(async () => {
    app = buildApp();
    await app.listen({ host: '127.0.0.1', port: 0 });
    port = (app.server.address() as AddressInfo).port;
  });
  after(() => app.close());

  const inject = async (
    method: 'GET' | 'POST' | 'PUT' | 'DELETE' | 'PATCH' | 'HEAD' | 'OPTIONS',
    url: string,
    payload?: string | Buffer,
    headers: Record<string, string> = {},
  ) => {
    const sent = payload === undefined ? {} : { payload };
    const response = await app.inject({ method, url, headers, ...sent });
    assert.match(String(response.headers['x-request-id']), UUID);
    return response;
  };
  const isProblem = (
    response: Awaited<ReturnType<typeof inject>>,
    status: number,
    slug: string,
  ): void => {
    const document = response.json<Record<string, unknown>>();
    assert.deepEqual([response.statusCode, document['type']], [status, `/problems/${slug}`]);
    assert.equal(response.headers['content-type'], 'application/problem+json; charset=utf-8');
    assert.equal(document['status'], status);
    assert.equal(document['requestId'], response.headers['x-request-id']);
    assert.ok(document['title'] !== '' && document['detail'] !== '');
  };
  const json = { 'content-type': 'application/json' };

  describe('a path', () => {
    it('that is unknown is 404, whatever is sent to it', async () => {
      isProblem(await inject('GET', '/nothing'), 404, 'not-found');
      isProblem(await inject('POST', '/nothing', '{}', json), 404, 'not-found');
    });

    it('lists its methods in a 405, before the body is read', async () => {
      const responses = [
        await inject('GET', '/things'),
        await inject('DELETE', '/things'),
        await inject('PUT', '/things', '{"broken', json),
        await inject('OPTIONS', '/things'),
      ];

      for (const response of responses) {
        isProblem(response, 405, 'method-not-allowed');
        assert.equal(response.headers['allow'], 'POST');
      }
      const onItem = await inject('POST', '/things/1', '{}', json);
      isProblem(onItem, 405, 'method-not-allowed');
      assert.deepEqual(String(onItem.headers['allow']).split(', ').sort(), ['GET', 'HEAD']);
    });

    it('that cannot be decoded is malformed', async () => {
      isProblem(await inject('GET', '/things/%zz'), 400, 'malformed-request');
    });

    it('may hold a key of 255 characters that all need escaping', async () => {
      const response = await inject('GET', `/things/${encodeURIComponent('/'.repeat(255))}`);

      assert.deepEqual([response.statusCode, response.json()], [200, { id: '/'.repeat(255) }]);
    });
  });

  describe('a body', () => {
    it('is read if it is JSON in UTF-8, with or without a charset', async () => {
      for (const type of [
        'application/json',
        'application/json; charset=utf-8',
        'Application/JSON;charset="UTF-8"',
      ]) {
        const response = await inject('POST', '/things', '{"amount":1}', { 'content-type': type });
        assert.deepEqual([response.statusCode, response.json()], [200, { amount: 1 }], type);
      }
    });

    for (const [what, headers] of Object.entries({
      'another media type': { 'content-type': 'text/plain' },
      'a media type that only begins like JSON': { 'content-type': 'application/json-seq' },
      'a form': { 'content-type': 'application/x-www-form-urlencoded' },
      'another charset': { 'content-type': 'application/json; charset=shift_jis' },
      'a content encoding': { ...json, 'content-encoding': 'gzip' },
    })) {
      it(`is 415 with ${what}`, async () => {
        const response = await inject('POST', '/things', '{"amount":1}', headers);
        isProblem(response, 415, 'unsupported-media-type');
      });
    }

    it('is 415 without a media type', async () => {
      const response = await exchange(
        'POST /things HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\n\r\n{}',
      );

      assert.match(response, /^HTTP\/1\.1 415 /);
      assert.match(response, /unsupported-media-type/);
    });

    it('is 413 above 512 KiB, and read at 512 KiB', async () => {
      const padded = (size: number) => `{"amount":1${' '.repeat(size - 12)}}`;

      const atLimit = await inject('POST', '/things', padded(524_288), json);
      const above = await inject('POST', '/things', padded(524_289), json);

      assert.equal(atLimit.statusCode, 200);
      isProblem(above, 413, 'body-too-large');
    });

    it('is malformed if it is empty, and is never coerced', async () => {
      isProblem(await inject('POST', '/things', '', json), 400, 'malformed-json');
      for (const body of [
        '{"amount":"1"}',
        '{"amount":true}',
        '{"amount":0}',
        '{"paid":1}',
        '[]',
      ]) {
        isProblem(await inject('POST', '/things', body, json), 400, 'validation-failed');
      }
    });
  });

  describe('an error', () => {
    it('that is unexpected is a 500 without details', async () => {
      const response = await inject('GET', '/broken');

      isProblem(response, 500, 'internal-error');
      assert.ok(!response.body.includes('secret'));
    });

    it('of a route keeps its fields and headers', async () => {
      const response = await inject('GET', '/refused');

      isProblem(response, 402, 'refused');
      assert.equal(response.json<{ orderId: string }>().orderId, 'o');
      assert.equal(response.headers['location'], '/orders/o');
    });

    for (const path of ['/database-down', '/not-migrated']) {
      it(`of an unusable database is a 503 with Retry-After: ${path}`, async () => {
        const response = await inject('GET', path);

        isProblem(response, 503, 'store-unavailable');
        assert.equal(response.headers['retry-after'], '1');
      });
    }

    it('that contains the URL is not mistaken for a database error', async () => {
      const path = `/things/Connection%20terminated${'x'.repeat(4_000)}`;

      isProblem(await inject('GET', path), 404, 'not-found');
    });

    it('about the key is a problem that never contains the key', async () => {
      isProblem(await inject('POST', '/keyed'), 400, 'idempotency-key-missing');
      const invalid = await inject('POST', '/keyed', undefined, { 'idempotency-key': 'my key' });
      isProblem(invalid, 400, 'idempotency-key-invalid');
      assert.ok(!invalid.body.includes('my key'));
    });
  });

  const open = (): Socket => {
    const socket = connect(port, '127.0.0.1').setEncoding('latin1');
    socket.on('error', () => undefined);
    return socket;
  };
  /** Sends the bytes as they are. @returns what came back until the server closed. */
  const exchange = (bytes: string, socket: Socket = open()): Promise<string> =>
    new Promise((resolve) => {
      let response = '';
      socket.on('data', (text) => {
        response += String(text);
        // A response on a keep-alive connection ends here.
        if (/^HTTP[^]*\r\n\r\n[^]*}$/.test(response)) socket.end();
      });
      socket.on('close', () => resolve(response));
      socket.write(bytes, 'latin1');
    });
  const isRawProblem = (response: string, status: number, slug: string): void => {
    const [head = '', body = ''] = response.split('\r\n\r\n');
    assert.match(head, new RegExp(`^HTTP/1\\.1 ${status} `));
    assert.match(head, /^content-type: application\/problem\+json/im);
    assert.match(head, new RegExp(`^content-length: ${body.length}$`, 'im'));
    const document = JSON.parse(body) as Record<string, unknown>;
    assert.deepEqual([document['type'], document['status']], [`/problems/${slug}`, status]);
    assert.match(head, new RegExp(`^x-request-id: ${String(document['requestId'])}$`, 'im'));
  };

  describe('on the wire', () => {
    for (const [what, bytes] of Object.entries({
      'no HTTP at all': 'hello\r\n\r\n',
      'no Host': 'GET /things/1 HTTP/1.1\r\n\r\n',
      'a control character in a header': 'GET / HTTP/1.1\r\nHost: x\r\nA: \x01\r\n\r\n',
      'U+0000 in a header': 'GET / HTTP/1.1\r\nHost: x\r\nA: \x00\r\n\r\n',
      'a folded header': 'GET / HTTP/1.1\r\nHost: x\r\nA: b\r\n c\r\n\r\n',
      'a bare line feed in a header': 'GET / HTTP/1.1\r\nHost: x\r\nA: b\nC: d\r\n\r\n',
      'two lengths':
        'POST /things HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\nContent-Length: 3\r\n\r\n{}',
      'a length and chunks':
        'POST /things HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\nTransfer-Encoding: chunked\r\n\r\n',
    })) {
      it(`${what} is a malformed request`, async () => {
        isRawProblem(await exchange(bytes), 400, 'malformed-request');
      });
    }

    for (const type of ['', 'application/json', 'text/plain']) {
      const head = `POST /bodiless HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n${type && `Content-Type: ${type}\r\n`}\r\n`;

      it(`an empty chunked body counts as no body, with the media type "${type}"`, async () => {
        assert.match(
          await exchange(`${head}0\r\n\r\n`),
          /^HTTP\/1\.1 200 OK\r\n[^]*{"body":null}$/,
        );
      });
    }

    it('a chunked body without a media type is 415 unless it is empty', async () => {
      const response = await exchange(
        'POST /bodiless HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n2\r\n{}\r\n0\r\n\r\n',
      );

      isRawProblem(response, 415, 'unsupported-media-type');
    });

    it('headers above 16 KiB are 431', async () => {
      const response = await exchange(
        `GET / HTTP/1.1\r\nHost: x\r\nA: ${'a'.repeat(20_000)}\r\n\r\n`,
      );

      isRawProblem(response, 431, 'header-too-large');
    });

    describe('a request that does not arrive in time is 408,', () => {
      const limits = { requestTimeout: 0, headersTimeout: 0 };
      before(() => {
        limits.requestTimeout = app.server.requestTimeout;
        limits.headersTimeout = app.server.headersTimeout;
        app.server.requestTimeout = 200;
        app.server.headersTimeout = 200;
      });
      after(() => Object.assign(app.server, limits));

      it('in its headers', async () => {
        isRawProblem(await exchange('GET / HTTP/1.1\r\nHost: x\r\nA:'), 408, 'request-timeout');
      });

      it('or in its body', async () => {
        const head = 'POST /things HTTP/1.1\r\nHost: x\r\nContent-Type: application/json\r\n';
        const response = await exchange(`${head}Content-Length: 20\r\n\r\n{"amount"`);

        isRawProblem(response, 408, 'request-timeout');
      });
    });

    it('a malformed pipelined request is rejected after the earlier response', async () => {
      const socket = open();
      const response = exchange('GET /slow HTTP/1.1\r\nHost: x\r\n\r\n', socket);
      await until(() => gates.length > 0);

      socket.write('garbage\r\n\r\n');
      gates.pop()?.();

      const [, first = '', second = ''] = (await response).split('HTTP/1.1 ');
      assert.match(first, /^200 OK\r\n[^]*{"ok":true}$/);
      isRawProblem(`HTTP/1.1 ${second}`, 400, 'malformed-request');
    });

    it('a client that has closed its side still gets its response', async () => {
      const heardOf = new Promise((resolve) => {
        app.server.once('connection', (connection) => connection.once('end', resolve));
      });
      const socket = open();
      const response = exchange('GET /slow HTTP/1.1\r\nHost: x\r\n\r\n', socket);
      socket.end();
      await heardOf;
      gates.pop()?.();

      assert.match(await response, /^HTTP\/1\.1 200 OK\r\n[^]*{"ok":true}$/);
    });

    it('two Idempotency-Key headers are seen as two', async () => {
      const response = await exchange(
        'POST /keyed HTTP/1.1\r\nHost: x\r\nIdempotency-Key: a\r\nIdempotency-Key: a\r\n\r\n',
      );

      isRawProblem(response, 400, 'idempotency-key-invalid');
    });

    it('a no-break space is not trimmed from a key', async () => {
      const response = await exchange(
        'POST /keyed HTTP/1.1\r\nHost: x\r\nIdempotency-Key: \xa0k\r\n\r\n',
      );

      isRawProblem(response, 400, 'idempotency-key-invalid');
    });
  });

  it('closes after its last response, even if the client keeps its connection', async () => {
    const closing = buildApp();
    await closing.listen({ host: '127.0.0.1', port: 0 });
    const agent = new Agent({ keepAlive: true });
    const { port: closingPort } = closing.server.address() as AddressInfo;
    const responded = new Promise<string | undefined>((resolve) => {
      const options = { host: '127.0.0.1', port: closingPort, path: '/slow', agent };
      httpRequest(options, (response) => {
        response.resume().on('end', () => resolve(response.headers.connection));
      }).end();
    });
    await until(() => gates.length > 0);

    const closed = closing.close();
    await until(() => !closing.server.listening);
    gates.pop()?.();

    assert.equal(await responded, 'close');
    await closed;
    agent.destroy();
  });
});
