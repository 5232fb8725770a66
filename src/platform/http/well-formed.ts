import type { IncomingMessage } from 'node:http';
import { Problem } from './problem.ts';
import { PROTOCOL_PROBLEMS } from './protocol-problems.ts';

/** Four times what a browser and proxies send together. Node limits only the headers' total size. */
const MAX_HEADERS = 200;

/** RFC 3986, 3.2.2 and 3.2.3, without a user: a name, an IPv4 or a bracketed IPv6 address, perhaps a port. */
const HOST = /^(?:[A-Za-z0-9\-._~!$&'()*+,;=%]*|\[[0-9A-Fa-f:.]+\])(?::[0-9]*)?$/;

/**
 * A path, or an absolute URL, which every server must accept (RFC 9112, 3.2.2). The pattern can split host and path in
 * only one way, so a long target cannot cause heavy backtracking.
 */
const TARGET = /^(?:\/|https?:\/\/[^/?#]+(?=[/?]|$))[^#]*$/i;

/**
 * Checks the request line and headers more strictly than Node's parser. The problem closes the connection, because the
 * start of the next request is then uncertain.
 *
 * @returns Problem `malformed-request` or `header-too-large`, or undefined if the head is valid.
 */
export function headProblemOf(request: IncomingMessage): Problem | undefined {
  const headers = { connection: 'close' };
  if (request.rawHeaders.length / 2 > MAX_HEADERS)
    return new Problem(PROTOCOL_PROBLEMS['header-too-large'], { headers });
  const detail = malformation(request);
  if (detail === undefined) return undefined;
  return new Problem(PROTOCOL_PROBLEMS['malformed-request'], { detail, headers });
}

/**
 * Says why a request is not well-formed HTTP, or returns undefined.
 *
 * In each of these cases, a proxy and this server could disagree about where the request ends or which host it is for.
 */
function malformation(request: IncomingMessage): string | undefined {
  const { httpVersion, headers, method, url = '' } = request;
  if (httpVersion !== '1.1' && httpVersion !== '1.0') return 'Send HTTP/1.1 or HTTP/1.0.';
  if (!TARGET.test(url) && !(url === '*' && method === 'OPTIONS'))
    return 'The request target is neither a path nor an address, or has a fragment.';
  // RFC 9112, 3.2: HTTP/1.1 requires a Host header, and no request may have two.
  const hosts = rawValues(request, 'host');
  if (hosts.length > 1 || (hosts.length === 0 && httpVersion === '1.1'))
    return 'Send one Host header.';
  if (!HOST.test(hosts[0] ?? '')) return 'The Host header names no host.';
  // RFC 9112, 6.1: HTTP/1.0 has no Transfer-Encoding. Any coding but chunked would reach the JSON parser undecoded.
  const coding = headers['transfer-encoding'];
  if (coding !== undefined && (coding.toLowerCase() !== 'chunked' || httpVersion === '1.0'))
    return 'Send no Transfer-Encoding but chunked, and none in HTTP/1.0.';
  // RFC 9110, 10.1.1: 100-continue is the only expectation, and HTTP/1.0 ignores the header.
  const { expect } = headers;
  if (expect !== undefined && expect.toLowerCase() !== '100-continue' && httpVersion === '1.1')
    return 'Expect nothing but 100-continue.';
  return undefined;
}

/** Every value of a header as it was sent. Node would join repeats, or keep only the first. */
export function rawValues({ rawHeaders }: IncomingMessage, name: string): readonly string[] {
  return rawHeaders.filter(
    (_, index) => index % 2 === 1 && rawHeaders[index - 1]?.toLowerCase() === name,
  );
}
