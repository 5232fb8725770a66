import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import type { TcpProxy } from '../support/tcp-proxy.ts';
import { proxyTo } from '../support/proxy-to.ts';
import { until } from '../support/until.ts';

describe('the TCP proxy', () => {
  let arrived = '';
  const echo = createServer((socket) => {
    socket.on('error', () => undefined);
    socket.on('data', (chunk) => (arrived += chunk.toString())).pipe(socket);
  });
  let proxy: TcpProxy;

  before(() => once(echo.listen(0, '127.0.0.1'), 'listening'));
  after(() => void echo.close());
  beforeEach(async () => {
    arrived = '';
    proxy = await proxyTo((echo.address() as AddressInfo).port);
  });
  afterEach(() => proxy.close());

  function send(text: string) {
    const socket = connect(proxy.port, proxy.host);
    const closed = new Promise((resolve) => socket.once('close', resolve));
    const client = { socket, closed, received: '', error: '' };
    socket.on('data', (chunk) => (client.received += chunk.toString()));
    socket.on('error', ({ code }: NodeJS.ErrnoException) => (client.error = code ?? ''));
    socket.write(text);
    return client;
  }

  it('refuses connections while closed, and forwards on the same port once healed', async () => {
    await proxy.close();
    const refused = send('first');
    await refused.closed;
    await proxy.heal();
    const served = send('second');
    await until(() => served.received !== '');

    assert.deepEqual([refused.error, served.received], ['ECONNREFUSED', 'second']);
  });

  for (const [disturbance, delivered, received] of [
    ['cut', '', ''],
    ['lose-replies', 'a long enough request', ''],
    ['truncate', 'a long enough request', 'a long enoug'],
    ['swallow-replies', 'a long enough request', ''],
  ] as const) {
    it(`keeps the whole reply from the client under ${disturbance}`, async () => {
      proxy.disturb(disturbance);

      const client = send('a long enough request');
      if (disturbance === 'swallow-replies') {
        await until(() => arrived !== '');
        client.socket.end();
      }
      await client.closed;

      assert.deepEqual([arrived, client.received], [delivered, received]);
    });
  }

  it('delivers a stalled request late, even after its client has disconnected', async () => {
    const lift = proxy.disturb('stall');
    const client = send('late');
    client.socket.end();
    await client.closed;
    assert.equal(arrived, '');

    lift();

    await until(() => arrived === 'late');
  });

  it('keeps bytes in order when a delay ends', async () => {
    const lift = proxy.disturb('slow');
    const client = send('a');
    await until(() => arrived === 'a');

    lift();
    client.socket.write('b');

    await until(() => client.received.length === 2);
    assert.equal(client.received, 'ab');
  });
});
