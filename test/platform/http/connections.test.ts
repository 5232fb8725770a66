import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { Agent, request } from 'node:http';
import type { IncomingMessage } from 'node:http';
import { connect } from 'node:net';
import type { AddressInfo, Socket } from 'node:net';
import { PassThrough } from 'node:stream';
import { pino } from 'pino';
import { createHttpApp } from '../../../src/platform/http/app.ts';
import type { HttpApp } from '../../../src/platform/http/app.ts';
import { Overloaded } from '../../../src/saga/postgres/index.ts';
import { until } from '../../support/until.ts';

const MAX = 3;

describe('an HTTP server’s connections', () => {
  let app: HttpApp;
  let port: number;
  let handled: number;
  let stream: PassThrough;

  beforeEach(async () => {
    handled = 0;
    stream = new PassThrough();
    const addRoutes = (one: HttpApp): void => {
      one.get('/healthz', () => ({ status: 'ok' }));
      one.post('/work', () => {
        handled += 1;
        return {};
      });
      one.get('/busy', () => Promise.reject(new Overloaded('work')));
      one.get('/held', () => new Promise(() => undefined));
      one.get('/stream', (_request, reply) => reply.send(stream));
    };
    app = createHttpApp(pino({ level: 'silent' }), addRoutes, { maxConnections: MAX });
    await app.listen({ host: '127.0.0.1', port: 0 });
    ({ port } = app.server.address() as AddressInfo);
  });
  afterEach(() => app.close());

  /** Connections that send nothing. */
  const idle = async (count: number): Promise<Socket[]> => {
    const sockets = Array.from({ length: count }, () => connect(port, '127.0.0.1'));
    await Promise.all(sockets.map((socket) => once(socket, 'connect')));
    return sockets;
  };
  /** Sends a request, and leaves the connection open. @returns the response. */
  const work = async (socket: Socket): Promise<string> => {
    socket.write('POST /work HTTP/1.1\r\nHost: a\r\n\r\n');
    return String((await once(socket, 'data'))[0]);
  };
  /** Sends a request on its own keep-alive connection. */
  const send = async (method: string, path: string) => {
    const agent = new Agent({ keepAlive: true });
    const call = request({ host: '127.0.0.1', port, method, path, agent });
    call.end();
    const [response] = (await once(call, 'response')) as [IncomingMessage];
    let text = '';
    for await (const chunk of response.setEncoding('utf8')) text += chunk as string;
    agent.destroy();
    return { status: response.statusCode, headers: response.headers, text };
  };

  it('stay open when idle for longer than the 600 s of Google’s load balancer', async () => {
    const { headers } = await send('GET', '/healthz');

    assert.equal(headers['keep-alive'], 'timeout=620');
  });

  it('get a TCP probe within 60 idle seconds, so that a balancer does not forget them', async () => {
    const [socket] = (await idle(1)) as [Socket];
    await work(socket);
    const ends = [port, socket.localPort!].map(
      (one) => `\\w+:${one.toString(16).padStart(4, '0')}`,
    );
    // Linux lists a connection's pending timer. Kind 2 is keepalive, and its time is in hundredths of a second.
    const timer = new RegExp(`${ends.join(' ')} 01 \\S+ 02:(\\w+)`, 'i');
    let due: string | undefined;

    await until(() => (due = timer.exec(readFileSync('/proc/net/tcp', 'utf8'))?.[1]) !== undefined);

    assert.ok(Number.parseInt(due!, 16) <= 6_000, due);
    socket.destroy();
  });

  it('make room at the limit by closing the one that has been idle for longest', async () => {
    const [first, second, third] = (await idle(MAX)) as [Socket, Socket, Socket];
    for (const socket of [first, second, third, first]) await work(socket);
    const closed = once(second, 'close');

    assert.equal((await send('POST', '/work')).status, 200);

    await closed;
    for (const socket of [first, third]) assert.match(await work(socket), /^HTTP\/1\.1 200/);
  });

  it('keep their place at the limit while they have a request', async () => {
    const sockets = await idle(MAX);
    for (const socket of sockets) {
      await work(socket);
      socket.write('GET /held HTTP/1.1\r\nHost: a\r\n\r\n');
      await once(app.server, 'request');
    }

    assert.equal((await send('POST', '/work')).status, 503);

    for (const socket of sockets) socket.resetAndDestroy();
  });

  it('close at shutdown if they are idle', async () => {
    const [socket] = (await idle(1)) as [Socket];
    await work(socket);

    await Promise.all([app.close(), once(socket, 'close')]);

    assert.ok(socket.readableEnded);
  });

  it('close a queued response when the client disconnects', async () => {
    const [socket] = (await idle(1)) as [Socket];
    socket.write('GET /held HTTP/1.1\r\nHost: a\r\n\r\nGET /stream HTTP/1.1\r\nHost: a\r\n\r\n');
    await until(() => stream.listenerCount('close') > 0);

    socket.resetAndDestroy();

    await until(() => stream.destroyed);
  });

  it('never switch protocols, and ignore what follows an upgrade request', async () => {
    const [socket] = (await idle(1)) as [Socket];
    const upgrade = 'Connection: Upgrade\r\nUpgrade: h2c\r\n';
    socket.write(`GET /healthz HTTP/1.1\r\nHost: a\r\n${upgrade}\r\n`);

    const [response] = (await once(socket, 'data')) as [Buffer];

    assert.match(response.toString(), /^HTTP\/1\.1 200 OK\r\n[^]*connection: close/i);
    await once(socket, 'close');
  });

  it('survive a client that sends CONNECT and resets the connection', async () => {
    const [socket] = (await idle(1)) as [Socket];
    socket.write('CONNECT a:1 HTTP/1.1\r\nHost: a:1\r\n\r\n');
    await once(socket, 'data');
    const connections = (): Promise<number> =>
      new Promise((resolve) => app.server.getConnections((_error, count) => resolve(count)));
    assert.equal(await connections(), 1);

    socket.resetAndDestroy();

    await until(async () => (await connections()) === 0);
    assert.equal((await send('GET', '/healthz')).status, 200);
  });

  it('close at shutdown if they never complete a request', async () => {
    const sockets = await idle(MAX);
    const ended = Promise.all(
      sockets.map(
        (socket) =>
          new Promise((resolve) =>
            socket
              .resume()
              .on('error', () => undefined)
              .on('close', resolve),
          ),
      ),
    );
    sockets[0]?.write('GET /healthz HTTP/1.1\r\n');
    sockets[1]?.write('POST /work HTTP/1.1\r\nHost: x\r\nContent-Length: 9\r\n\r\n{');

    await app.close();

    await ended;
  });

  it('serve a pipelined request during shutdown', async () => {
    const accepted: Socket[] = [];
    app.server.on('connection', (one) => accepted.push(one));
    const [socket, unsent] = (await idle(2)) as [Socket, Socket];
    socket.write('GET /healthz HTTP/1.1\r\nHost: a\r\n\r\nGET /stream HTTP/1.1\r\nHost: a\r\n\r\n');
    unsent.write('GET /healthz HTTP/1.1\r\n');
    await until(() => stream.listenerCount('close') > 0);
    // The shutdown would reset a connection whose bytes the server has not read yet.
    await until(() => accepted.filter(({ bytesRead }) => bytesRead > 0).length === 2);

    const closed = app.close();
    // By then, every connection without a complete request has been closed.
    await once(unsent.resume(), 'close');
    stream.end('the response');

    let text = '';
    for await (const chunk of socket.setEncoding('utf8')) text += chunk as string;
    assert.match(text, /the response/);
    await closed;
  });

  it('get a 503 above the limit, without running the route, and close', async () => {
    const sockets = await idle(MAX);

    const { status, headers, text } = await send('POST', '/work');

    assert.equal(status, 503);
    assert.equal((JSON.parse(text) as { type: string }).type, '/problems/overloaded');
    assert.match(headers['retry-after'] ?? '', /^[1-9][0-9]*$/);
    assert.equal(headers['content-type'], 'application/problem+json; charset=utf-8');
    assert.equal(headers.connection, 'close');
    assert.equal(handled, 0);
    for (const socket of sockets) socket.destroy();
  });

  it('serve probes above the limit too', async () => {
    const sockets = await idle(MAX);

    assert.equal((await send('GET', '/healthz')).status, 200);

    for (const socket of sockets) socket.destroy();
  });

  it('are accepted again after others close', async () => {
    const sockets = await idle(MAX);
    for (const socket of sockets) socket.destroy();

    await until(async () => (await send('POST', '/work')).status === 200);

    assert.equal(handled, 1);
  });

  it('get a 503 if a lower layer is overloaded', async () => {
    const { status, headers, text } = await send('GET', '/busy');

    assert.equal(status, 503);
    assert.equal((JSON.parse(text) as { type: string }).type, '/problems/overloaded');
    assert.match(headers['retry-after'] ?? '', /^[1-9][0-9]*$/);
  });
});
