import type { FastifyRequest } from 'fastify';

/** Tells whether only this machine can reach a server at this host. */
export function isLoopback(host: string): boolean {
  return host === 'localhost' || host === '::1' || /^127\./.test(host);
}

/**
 * Hosts that nobody can register: IP addresses, single labels, the names that RFC 6761, RFC 6762 and ICANN reserve, and
 * Kubernetes's short name of a Service. An empty host counts too, because only HTTP/1.0 allows it and browsers always
 * send one.
 */
const PRIVATE_HOST =
  /^(?:\[.*\]|[\d.]+|[^.:]*|.*\.(?:localhost|local|internal|test|svc))\.?(?::\d*)?$/i;

/** The headers that proxies add: the standard ones, the `X-Forwarded-` family, and those for the client's address. */
const FORWARDING_HEADER =
  /forwarded|^via$|^cdn-loop$|(?:real|client|connecting)-?ip|^x-envoy-external-address$/;

/** With DNS rebinding, a web page can point its own name at this machine, and the browser then lets it call this server. */
export const namesPublicHost = ({ headers }: FastifyRequest): boolean =>
  !PRIVATE_HOST.test(headers.host ?? '');

/**
 * Tells whether a request may come from outside, because it names a public host or has passed a proxy. The proxy need
 * not be trusted: a caller who forges its header only loses access.
 */
export const isFromOutside = (request: FastifyRequest): boolean =>
  namesPublicHost(request) ||
  Object.keys(request.headers).some((name) => FORWARDING_HEADER.test(name));
