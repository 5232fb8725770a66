import type { FastifyRequest } from 'fastify';

/** Tells whether only this machine reaches what listens there. */
export function isLoopback(host: string): boolean {
  return host === 'localhost' || host === '::1' || /^127\./.test(host);
}

/**
 * Hosts that no stranger can register: addresses, single labels, and what RFC 6761, RFC 6762 and ICANN keep for private
 * use. None at all is as good: HTTP/1.0 need not name one, and browsers do.
 */
const PRIVATE_HOST =
  /^(?:\[.*\]|[\d.]+|[^.:]*|.*\.(?:localhost|local|internal|test))\.?(?::\d*)?$/i;

/**
 * Tells whether a request may be a stranger's: it names a host that one may have. A page can have its name point to
 * this machine (DNS rebinding); for its browser we are then that page's own server, which it may call as it likes.
 */
export function isFromOutside({ headers, host, ips = [] }: FastifyRequest): boolean {
  // Passed on by a proxy of TRUST_PROXY, whose clients write what they like as Host.
  if (ips.length > 1) return true;
  // `host` is X-Forwarded-Host where a proxy of TRUST_PROXY sent it. A page may send that too, but no other Host.
  return [headers.host ?? '', host].some((name) => !PRIVATE_HOST.test(name));
}
