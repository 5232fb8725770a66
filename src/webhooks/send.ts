/** The HTTP request of one attempt. */
import type { LookupAddress } from 'node:dns';
import http from 'node:http';
import https from 'node:https';
import type { LookupFunction } from 'node:net';
import { finished } from 'node:stream';
import { VERSION } from '../platform/process/version.ts';
import { maskCredentials } from './credentials.ts';
import { signedHeaders } from './signature.ts';
import type { Message } from './signature.ts';
import { PRIVATE_TARGET, publicAddressesOf } from './targets.ts';
import type { TargetPolicy } from './targets.ts';

const TIMEOUT_MS = 15_000;
const MAX_HEADER_BYTES = 1024 * 1024;
const MAX_BODY_BYTES = 1024 * 1024;

/** How much of a failed attempt's response is kept, and how long it is awaited. */
const RESPONSE_CHARACTERS = 1_000;
const RESPONSE_TIMEOUT_MS = 500;
/** Far more than is kept, so that credentials are masked before the cut can split them. */
const RESPONSE_BYTES = 16 * 1024;

export interface Request extends Message {
  /** The token for Basic authentication. */
  readonly credentials?: string | null;
}

export interface Attempt {
  /** Null if no response arrived. */
  readonly statusCode: number | null;
  /** Null after a 2xx. It holds no part of the URL or of the response, because it goes to Temporal and the log. */
  readonly error: string | null;
  readonly retryAfter?: string | undefined;
  /** The start of the body, unless the status is 2xx. Only Postgres may get it. */
  readonly response?: string;
}

export interface SendOptions extends TargetPolicy {
  readonly timeoutMs?: number;
}

/** Posts a signed message. It follows no redirect. */
export async function send(
  target: string,
  message: Request,
  options: SendOptions,
): Promise<Attempt> {
  const { allowPrivate, resolve, timeoutMs = TIMEOUT_MS } = options;
  // Node would send the mask as a user name.
  const url = Object.assign(new URL(target), { username: '' });
  const signal = AbortSignal.timeout(timeoutMs);
  let lookup: LookupFunction | undefined;
  if (!allowPrivate) {
    const addresses = await publicAddressesOf(url, resolve);
    if (addresses === 'private') return noResponse(`The URL ${PRIVATE_TARGET}.`);
    if (addresses.length === 0) return noResponse('The host name does not resolve.');
    lookup = fixedLookup(addresses);
  }
  try {
    const response = await post(url, message, { signal, lookup });
    const { statusCode = 0, headers } = response;
    if (statusCode >= 200 && statusCode < 300) {
      await readToEnd(response);
      return { statusCode, error: null };
    }
    return {
      statusCode,
      error: `The receiver returned ${statusCode}.`,
      retryAfter: headers['retry-after'],
      response: await startOf(response, message),
    };
  } catch (error) {
    if (signal.aborted) return noResponse(`No response within ${timeoutMs / 1_000} s.`);
    const { code = 'ECONNRESET' } = error as NodeJS.ErrnoException;
    if (code === 'HPE_HEADER_OVERFLOW') return noResponse('The response’s headers exceed 1 MiB.');
    return noResponse(`The connection failed: ${code}.`);
  }
}

/** Makes a connection use addresses that have been checked, in place of DNS. */
export const fixedLookup =
  (addresses: LookupAddress[]): LookupFunction =>
  (_hostname, { all }, done) => {
    const [{ address, family } = { address: '', family: 0 }] = addresses;
    setImmediate(() => done(null, all === true ? addresses : address, family));
  };

const noResponse = (error: string): Attempt => ({ statusCode: null, error });

/** A receiver may send its status first, and stop its work if the connection closes. The request's timeout still applies. */
async function readToEnd(response: http.IncomingMessage): Promise<void> {
  let bytes = 0;
  response.on('data', (chunk: Buffer) => {
    bytes += chunk.length;
    if (bytes > MAX_BODY_BYTES) response.destroy();
  });
  await new Promise((resolve) => finished(response, resolve));
}

async function startOf(response: http.IncomingMessage, { credentials }: Request): Promise<string> {
  let bytes = Buffer.alloc(0);
  const timer = setTimeout(() => response.destroy(), RESPONSE_TIMEOUT_MS);
  response.on('data', (chunk: Buffer) => {
    bytes = Buffer.concat([bytes, chunk]).subarray(0, RESPONSE_BYTES);
    if (bytes.length === RESPONSE_BYTES) response.destroy();
  });
  await new Promise((resolve) => finished(response, resolve));
  clearTimeout(timer);
  // Postgres cannot store U+0000.
  const text = bytes.toString().replaceAll('\0', '');
  const masked = credentials ? maskCredentials(text, credentials) : text;
  return Array.from(masked).slice(0, RESPONSE_CHARACTERS).join('');
}

function post(
  url: URL,
  message: Request,
  options: http.RequestOptions,
): Promise<http.IncomingMessage> {
  const headers = {
    'content-type': 'application/json',
    'user-agent': `order-saga/${VERSION}`,
    ...signedHeaders(message),
    ...(message.credentials && { authorization: `Basic ${message.credentials}` }),
  };
  // Only the status counts. Lenient parsing is safe, because the connection carries no second response.
  const parsing = { agent: false, maxHeaderSize: MAX_HEADER_BYTES, insecureHTTPParser: true };
  return new Promise((resolve, reject) => {
    (url.protocol === 'https:' ? https : http)
      .request(url, { ...options, ...parsing, method: 'POST', headers })
      .on('response', resolve)
      .on('error', reject)
      // A 101 response closes the request without either event.
      .on('close', () => reject(new Error('closed')))
      .end(message.body);
  });
}
