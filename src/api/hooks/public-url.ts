/** Makes the URLs in responses work behind a proxy that strips a path prefix. */
import { BlockList, isIPv6 } from 'node:net';
import type { FastifyReply, FastifyRequest } from 'fastify';
import type { Config } from '../../platform/config/config.ts';
import type { HttpApp } from '../../platform/http/app.ts';

/** Where a request's client sees the API. Both fields are empty if that is the root of the host that it asked. */
export interface PublicAddress {
  /** `PUBLIC_URL`, or else the same as `prefix`. */
  readonly base: string;
  /** The path, such as `/shop`. */
  readonly prefix: string;
}

export type AddressOf = (request: FastifyRequest) => PublicAddress;

/** A path segment that is safe in a header and in an HTML attribute, and is not `.` or `..`. */
const SEGMENT = /^(?!(?:\.|%2e){1,2}$)[\w.~%!$()*+=:@-]+$/i;

/** The path of `PUBLIC_URL`, without a trailing slash. */
export const prefixOf = (publicUrl: string | undefined): string =>
  publicUrl === undefined ? '' : new URL(publicUrl).pathname.replace(/\/$/, '');

/** `PUBLIC_URL` wins. Without it, the `X-Forwarded-Prefix` of a trusted proxy counts. */
export function publicAddresses({
  publicUrl,
  trustProxy,
}: Pick<Config, 'publicUrl' | 'trustProxy'>): AddressOf {
  if (publicUrl !== undefined) {
    const address = { base: publicUrl, prefix: prefixOf(publicUrl) };
    return () => address;
  }
  const trusted = new BlockList();
  for (const [address = '', bits] of trustProxy.map((entry) => entry.split('/'))) {
    if (bits === undefined) trusted.addAddress(address, familyOf(address));
    else trusted.addSubnet(address, Number(bits), familyOf(address));
  }
  return ({ headers, socket: { remoteAddress: peer = '' } }) => {
    // Each proxy of a chain adds the part that it has stripped.
    const segments = String(headers['x-forwarded-prefix'] ?? '').match(/[^/,\s]+/g) ?? [];
    const isUsed =
      segments.length > 0 &&
      segments.every((segment) => SEGMENT.test(segment)) &&
      trusted.check(peer, familyOf(peer));
    const prefix = isUsed ? `/${segments.join('/')}` : '';
    return { base: prefix, prefix };
  };
}

const familyOf = (address: string): 'ipv4' | 'ipv6' => (isIPv6(address) ? 'ipv6' : 'ipv4');

/**
 * Adds the public address to `Location` and to the links of pages, as a response is sent. Stored responses keep their
 * bytes. A problem's `type` is an identifier that clients compare, so it stays, and `Link` says where its page is.
 */
export function usePublicUrls(app: HttpApp, addressOf: AddressOf): void {
  app.addHook('onSend', (request, reply, payload: unknown, done) => {
    const address = addressOf(request);
    done(null, address.base === '' ? payload : relocate(reply, payload, address));
  });
}

/** Changes the reply's headers. @returns the payload to send. */
function relocate(reply: FastifyReply, payload: unknown, { base, prefix }: PublicAddress): unknown {
  const location = reply.getHeader('location');
  if (typeof location === 'string' && location.startsWith('/')) {
    void reply.header('location', base + location);
  }
  if (typeof payload !== 'string' && !Buffer.isBuffer(payload)) return payload;
  const type = String(reply.getHeader('content-type'));
  if (type.startsWith('application/problem+json')) {
    const problem = JSON.parse(String(payload)) as { readonly type: string };
    void reply.header('link', `<${base}${problem.type}>; rel="help"`);
  }
  if (!type.startsWith('text/html')) return payload;
  // The prefix alone: a page may load only from the origin that it came from.
  return String(payload).replaceAll(/(?<= (?:src|href)=")(?=\/)/g, () => prefix);
}
