/** Reads a downstream response in every form that HTTP, JSON and RFC 9457 allow. `meaning.ts` interprets it. */
import { isDeepStrictEqual, promisify } from 'node:util';
import { brotliDecompress, gunzip, inflate, inflateRaw } from 'node:zlib';
import { getNodeValue, parseTree } from 'jsonc-parser';
import type { Dispatcher } from 'undici';
import { parseHttpDate, retryAfterMs } from '../http/retry-after.ts';
import { decodeText } from '../http/text.ts';
import { withoutSecrets } from './service.ts';
import type { Service } from './service.ts';

export type Body = Readonly<Record<string, unknown>>;

export interface ServiceResponse {
  readonly status: number;
  /** The parsed body, if it is JSON with only one reading. */
  readonly json: unknown;
  /** `json` if that is an object. An empty body counts as an empty object. */
  readonly body: Body | undefined;
  /** Why the body is no JSON object with fields. It quotes nothing, so it may be logged. */
  readonly flaw: string | undefined;
  /** The slug of the service's own problem document. Undefined for an error of a gateway. */
  readonly problem: string | undefined;
  /** NaN without a usable `Retry-After`. */
  readonly retryAfterMs: number;
  /** The sender's clock. NaN without a usable `Date`. */
  readonly dateMs: number;
  /** Its query and credentials may be secret. */
  readonly location: URL | undefined;
  /** The start of the body, for people, without the service's secrets. */
  readonly excerpt: () => string;
}

/** The contract's responses have about 300 bytes, but a service may add all that its provider said. */
const MAX_RESPONSE_BYTES = 4 * 1_024 * 1_024;
const EXCERPT_LENGTH = 200;
/** Where the JSON that follows a warning is looked for. */
const TAIL_LENGTH = 4_096;

/** Statuses that a service decides on, and that a gateway has no reason to send. */
const BUSINESS_STATUSES = new Set([402, 409, 422]);

/** @param url the request's URL. @throws Error if the body is cut off or too large. */
export async function readResponse(
  { statusCode: status, headers, body: stream }: Dispatcher.ResponseData,
  url: URL,
  service: Service,
): Promise<ServiceResponse> {
  const header = (name: string): string => [...new Set([headers[name] ?? []].flat())].join().trim();
  const bytes = await decompress(await readBytes(stream), header('content-encoding'));
  // Decoding is lenient: a title in Latin-1 changes none of the fields that are read.
  const text = bytes && decodeText(bytes, { fatal: false });
  const json = text === undefined ? undefined : parseUnambiguous(text);
  const body = text?.trim() === '' ? {} : isObject(json) ? json : undefined;
  const dateMs = parseHttpDate(header('date'));
  return {
    status,
    json,
    body,
    flaw: flawOf(text, json),
    problem: problemOf(body, status, url),
    retryAfterMs: retryAfterMs(header('retry-after'), dateMs),
    dateMs,
    location: resolve(header('location'), url),
    excerpt: () =>
      withoutSecrets(service, text ?? '')
        .replaceAll(/[\s\p{Cc}]+/gu, ' ')
        .slice(0, EXCERPT_LENGTH),
  };
}

async function readBytes(stream: AsyncIterable<Uint8Array>): Promise<Buffer> {
  const chunks: Uint8Array[] = [];
  let length = 0;
  for await (const chunk of stream) {
    length += chunk.length;
    if (length > MAX_RESPONSE_BYTES) throw new Error('the response is too large');
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}

/** Some gateways compress whatever `Accept-Encoding` says. @returns undefined if a coding is unknown or corrupt. */
async function decompress(sent: Buffer, codings: string): Promise<Buffer | undefined> {
  let bytes = sent;
  for (const coding of codings
    .toLowerCase()
    .match(/[^,\s]+/g)
    ?.reverse() ?? []) {
    if (coding === 'identity' || bytes.length === 0) continue;
    // "deflate" means the zlib format, whose first byte ends in 8, but some servers send it raw.
    const deflate = (bytes.readUInt8(0) & 0x0f) === 8 ? inflate : inflateRaw;
    const decoders = { gzip: gunzip, 'x-gzip': gunzip, br: brotliDecompress, deflate };
    const decode = new Map<string, typeof gunzip>(Object.entries(decoders)).get(coding);
    if (decode === undefined) return undefined;
    try {
      bytes = await promisify(decode)(bytes, { maxOutputLength: MAX_RESPONSE_BYTES });
    } catch {
      return undefined;
    }
  }
  return bytes;
}

/** `JSON.parse` keeps the last value of a repeated field, and the sender may have meant the first. */
function parseUnambiguous(text: string): unknown {
  try {
    const json: unknown = JSON.parse(text);
    if (!isObject(json)) return json;
    const fields = parseTree(text)?.children ?? [];
    if (fields.length === Object.keys(json).length) return json;
    const agree = fields.every(({ children: [name, value] = [] }) =>
      isDeepStrictEqual(value && getNodeValue(value), json[String(name?.value)]),
    );
    return agree ? json : undefined;
  } catch {
    return undefined;
  }
}

function flawOf(text: string | undefined, json: unknown): string | undefined {
  if (isObject(json)) return undefined;
  if (text === undefined) return 'its Content-Encoding cannot be decoded';
  if (text.trim() === '') return 'it is empty';
  if (Array.isArray(json)) return 'it is an array, and not a JSON object';
  if (json !== undefined) return 'it is a single value, and not a JSON object';
  if (/^\s*\{/.test(text)) return 'its JSON is malformed, repeats a field, or has text after it';
  return /\{\s*"[^]*\}\s*$/.test(text.slice(-TAIL_LENGTH))
    ? 'it has text before its JSON, such as a PHP warning'
    : 'it is not JSON';
}

const isObject = (value: unknown): value is Body =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/** A type is a URI reference (RFC 9457, 3.1.1), so it may be absolute, or have a gateway's path prefix. */
function problemOf(body: Body | undefined, status: number, url: URL): string | undefined {
  const type = typeof body?.['type'] === 'string' ? resolve(body['type'], url) : undefined;
  // A type on another host is either on the service's documentation site, or a gateway's own.
  if (type === undefined || (type.host !== url.host && !BUSINESS_STATUSES.has(status))) {
    return undefined;
  }
  return /\/problems\/(.{1,100}?)\/?$/.exec(type.pathname)?.[1];
}

const resolve = (reference: string, base: URL): URL | undefined =>
  reference !== '' && URL.canParse(reference, base.href) ? new URL(reference, base) : undefined;
