import type { FastifyRequest } from 'fastify';

/** Tells whether only this machine can reach a server at this host. */
export function isLoopback(host: string): boolean {
  return host === 'localhost' || host === '::1' || /^127\./.test(host);
}

/**
 * Hosts that nobody can register: IP addresses, single labels, and the names that RFC 6761, RFC 6762 and ICANN reserve.
 * An empty host counts too, because only HTTP/1.0 allows it and browsers always send one.
 */
const PRIVATE_HOST =
  /^(?:\[.*\]|[\d.]+|[^.:]*|.*\.(?:localhost|local|internal|test))\.?(?::\d*)?$/i;

/**
 * Tells whether a request may come from outside, because it names a public host. With DNS rebinding, a web page can
 * point its own name at this machine, and the browser then lets it call this server.
 */
export function isFromOutside({ headers, host, ips = [] }: FastifyRequest): boolean {
  // A proxy in TRUST_PROXY forwarded the request, and its clients can send any Host.
  if (ips.length > 1) return true;
  // Behind a trusted proxy, `host` is X-Forwarded-Host. A page can forge that header but not Host, so check both.
  return [headers.host ?? '', host].some((name) => !PRIVATE_HOST.test(name));
}
