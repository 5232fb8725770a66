/** Decides where a webhook may go. A tenant must not be able to reach the operator's own network. */
import type { LookupAddress } from 'node:dns';
import { Resolver } from 'node:dns/promises';
import { BlockList, isIP } from 'node:net';
import { embeddedIpv4, isatapIpv4 } from './embedded-ipv4.ts';

/** Returns no addresses if the name does not resolve. */
export type Resolve = (hostname: string) => Promise<readonly string[]>;

export interface TargetPolicy {
  readonly allowPrivate: boolean;
  /** Replaces DNS. */
  readonly resolve?: Resolve;
}

export const PRIVATE_TARGET = 'points to a private, loopback or link-local address';

function subnets(...ranges: readonly string[]): BlockList {
  const list = new BlockList();
  for (const range of ranges) {
    const [address = '', bits] = range.split('/');
    list.addSubnet(address, Number(bits), isIP(address) === 4 ? 'ipv4' : 'ipv6');
  }
  return list;
}

/** Special-purpose ranges that are not globally reachable, and multicast. */
const RESERVED_IPV4 = subnets(
  '0.0.0.0/8',
  '10.0.0.0/8',
  '100.64.0.0/10',
  '127.0.0.0/8',
  '169.254.0.0/16',
  '172.16.0.0/12',
  '192.0.0.0/24',
  '192.0.2.0/24',
  '192.88.99.0/24',
  '192.168.0.0/16',
  '198.18.0.0/15',
  '198.51.100.0/24',
  '203.0.113.0/24',
  '224.0.0.0/3',
);

const GLOBAL_IPV6 = subnets('2000::/3');
const RESERVED_IPV6 = subnets('2001::/23', '2001:db8::/32', '3fff::/20');

/** Names without a dot, and the domains that are set aside for local use. */
const LOCAL_NAME = /^[^.]*\.*$|\.(?:localhost|localdomain|local|internal|home\.arpa)\.*$/;

/** An IPv6 address that stands for an IPv4 address, as under DNS64, is judged by that address. */
export function isPublicAddress(address: string): boolean {
  if (isIP(address) !== 6) return isIP(address) === 4 && !RESERVED_IPV4.check(address, 'ipv4');
  const embedded = embeddedIpv4(address);
  const isGlobal = GLOBAL_IPV6.check(address, 'ipv6') && !RESERVED_IPV6.check(address, 'ipv6');
  return (
    (isGlobal || embedded.length > 0) &&
    [...embedded, ...isatapIpv4(address)].every(isPublicAddress)
  );
}

/** `URL` has already turned decimal, octal and hex forms of an address into the usual one. */
const hostOf = ({ hostname }: URL): string => hostname.replace(/^\[(.*)\]$/, '$1');

/**
 * Resolves a URL's host once. The caller must connect to these addresses, since a second lookup could give others.
 *
 * @returns `private` if any of them is not public, and an empty list if the name does not resolve.
 */
export async function publicAddressesOf(
  url: URL,
  resolve: Resolve = resolveByDns,
): Promise<LookupAddress[] | 'private'> {
  const host = hostOf(url);
  const isAddress = isIP(host) !== 0;
  if (!isAddress && LOCAL_NAME.test(host)) return 'private';
  const addresses = isAddress ? [host] : await resolve(host);
  if (!addresses.every(isPublicAddress)) return 'private';
  return addresses.map((address) => ({ address, family: isIP(address) }));
}

/** @returns why the URL cannot be registered, as the end of a sentence about it. Undefined if it can. */
export async function targetError(text: string, policy: TargetPolicy): Promise<string | undefined> {
  if (!/^https?:\/\/[^\s\p{Cc}]+$/iu.test(text) || !URL.canParse(text)) {
    return 'must be an absolute http or https URL without spaces';
  }
  const url = new URL(text);
  if (/%3a/i.test(url.username)) return 'must not have a colon in its user name';
  if (policy.allowPrivate || (await publicAddressesOf(url, policy.resolve)) !== 'private') {
    return undefined;
  }
  return `${PRIVATE_TARGET}. Use a public one, or set WEBHOOK_ALLOW_PRIVATE=on on the server`;
}

/**
 * Resolves a host without `dns.lookup`: a name server that hangs would block the few threads that also resolve Postgres
 * and the services.
 */
async function resolveByDns(hostname: string): Promise<string[]> {
  const resolver = new Resolver({ timeout: 1_500, tries: 2 });
  const found = await Promise.allSettled([
    resolver.resolve4(hostname),
    resolver.resolve6(hostname),
  ]);
  return found.flatMap((result) => (result.status === 'fulfilled' ? result.value : []));
}
