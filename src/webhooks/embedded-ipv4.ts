/** Finds the IPv4 addresses that an IPv6 address stands for. It does no I/O. */

/** IPv4-compatible, IPv4-mapped, IPv4-translated, and NAT64's well-known prefix. */
const PREFIXES_OF_96_BITS = /^(?:0{24}|0{20}ffff|0{16}ffff0000|0064ff9b0{16})/;

/**
 * @returns every IPv4 address that a connection to this IPv6 address may reach in its place. The list is empty for an
 * ordinary address.
 */
export function embeddedIpv4(address: string): string[] {
  const hex = hexOf(address);
  if (PREFIXES_OF_96_BITS.test(hex)) return [dotted(hex.slice(24))];
  if (hex.startsWith('0064ff9b0001')) return ofLocalNat64(hex);
  // 6to4.
  if (hex.startsWith('2002')) return [dotted(hex.slice(4))];
  // Teredo has a server, and a client whose bits are inverted.
  if (hex.startsWith('20010000')) return [dotted(hex.slice(8)), dotted(hex.slice(24), 0xff)];
  return [];
}

/** An ISATAP host has its IPv4 address in its interface ID, under any prefix. */
export function isatapIpv4(address: string): string[] {
  const hex = hexOf(address);
  return /^.{16}0[0-3]005efe/.test(hex) ? [dotted(hex.slice(24))] : [];
}

/**
 * A network may use 64:ff9b:1::/48 with a prefix of 48, 56, 64 or 96 bits (RFC 6052), and the address does not say
 * which. So every reading counts, except an unlikely one that no TCP connection can reach.
 */
function ofLocalNat64(hex: string): string[] {
  // Bits 64 to 71 are never part of the IPv4 address.
  const tails = [12, 14, 16, 22].map((start) => (hex.slice(0, 16) + hex.slice(18)).slice(start));
  const likely = tails.find((tail) => /^.{8}0*$/.test(tail));
  return tails
    .filter((tail) => tail === likely || !/^(?:00|e|f)/.test(tail))
    .map((tail) => dotted(tail));
}

const dotted = (hex: string, invert = 0): string =>
  Buffer.from(hex.slice(0, 8), 'hex')
    .map((byte) => byte ^ invert)
    .join('.');

/** The 32 digits of an IPv6 address. `URL` turns a dotted end into groups, but takes no zone. */
function hexOf(address: string): string {
  const [head = '', tail = ''] = new URL(`http://[${address.replace(/%.*/, '')}]`).hostname
    .slice(1, -1)
    .split('::')
    .map((half) => half.replaceAll(/(\w+):?/g, (_match, group: string) => group.padStart(4, '0')));
  return head + tail.padStart(32 - head.length, '0');
}
