/** The HTTP request of one attempt. */
import type { LookupAddress } from 'node:dns';
import http from 'node:http';
import https from 'node:https';
import type { LookupFunction } from 'node:net';
import { VERSION } from '../platform/version.js';
import { signedHeaders } from './signature.js';
import type { Message } from './signature.js';
import { PRIVATE_TARGET, publicAddressesOf } from './targets.js';
import type { TargetPolicy } from './targets.js';

const TIMEOUT_MS = 15_000;

export interface Attempt {
  /** Null if no response arrived. */
  readonly statusCode: number | null;
  /** Null after a 2xx. It holds no part of the URL or of the response, because it goes to Temporal and the log. */
  readonly error: string | null;
  readonly retryAfter?: string | undefined;
}

export interface SendOptions extends TargetPolicy {
  readonly timeoutMs?: number;
}

/** Posts a signed message. It follows no redirect, and does not read the response's body. */
export async function send(
  target: string,
  message: Message,
  options: SendOptions,
): Promise<Attempt> {
  const { allowPrivate, resolve, timeoutMs = TIMEOUT_MS } = options;
  const url = new URL(target);
  const signal = AbortSignal.timeout(timeoutMs);
  let lookup: LookupFunction | undefined;
  if (!allowPrivate) {
    const addresses = await publicAddressesOf(url, resolve);
    if (addresses === 'private') return noResponse(`The URL ${PRIVATE_TARGET}.`);
    if (addresses.length === 0) return noResponse('The host name does not resolve.');
    lookup = fixedLookup(addresses);
  }
  try {
    const { statusCode = 0, headers } = await post(url, message, { signal, lookup });
    const error =
      statusCode >= 200 && statusCode < 300 ? null : `The receiver returned ${statusCode}.`;
    return { statusCode, error, retryAfter: headers['retry-after'] };
  } catch (error) {
    if (signal.aborted) return noResponse(`No response within ${timeoutMs / 1_000} s.`);
    const { code = 'ECONNRESET' } = error as NodeJS.ErrnoException;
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

function post(
  url: URL,
  message: Message,
  options: http.RequestOptions,
): Promise<http.IncomingMessage> {
  const headers = {
    'content-type': 'application/json',
    'user-agent': `order-saga/${VERSION}`,
    ...signedHeaders(message),
  };
  return new Promise((resolve, reject) => {
    (url.protocol === 'https:' ? https : http)
      .request(url, { ...options, method: 'POST', headers, agent: false })
      .on('response', (response) => resolve(response.destroy()))
      .on('error', reject)
      // A 101 response closes the request without either event.
      .on('close', () => reject(new Error('closed')))
      .end(message.body);
  });
}
