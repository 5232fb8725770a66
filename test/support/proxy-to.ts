import { openProxy } from './tcp-proxy.ts';
import type { TcpProxy } from './tcp-proxy.ts';
import { freePort } from '../../src/platform/http/free-port.ts';

/** Starts a proxy to a local URL or port. Its own port stays reserved while it is closed, so it can be healed. */
export async function proxyTo(target: string | number, host = '127.0.0.1'): Promise<TcpProxy> {
  const targetPort = typeof target === 'number' ? target : Number(new URL(target).port);
  return openProxy(targetPort, { host, port: await freePort() });
}
