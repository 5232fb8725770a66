import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { TLSSocket } from 'node:tls';
import { selfSigned } from './certificate.ts';

/** Adds TLS to a test database, with a self-signed certificate for localhost. */
export async function startTlsProxy(databaseUrl: string) {
  const url = new URL(databaseUrl);
  const target = { host: url.hostname, port: Number(url.port) };
  const { key, cert, certificateFile } = await selfSigned('localhost');
  const server = createServer((socket) => {
    socket.on('error', () => undefined);
    socket.once('data', () => {
      socket.write('S');
      const tls = new TLSSocket(socket, { isServer: true, key, cert });
      const upstream = connect(target).on('error', () => tls.destroy());
      tls.on('error', () => undefined).on('close', () => upstream.destroy());
      tls.pipe(upstream).pipe(tls);
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  url.host = `localhost:${(server.address() as AddressInfo).port}`;
  url.search = '';
  return { url: url.href, certificateFile, stop: () => void server.close() };
}
