/** What differs between the `fetch` of Node, browsers, Next.js, Cloudflare Workers and node-fetch. */

type Fetch = (url: string, init: RequestInit) => Promise<Response>;

/** Enough to get past one bad server behind a load balancer. More would only delay the error. */
export const MAX_CERTIFICATE_FAILURES = 4;

/** OpenSSL's and Node's codes for a certificate that cannot be verified. */
const CERTIFICATE_CODE =
  /(?:^|_)CERT(?:_|$)|^UNABLE_TO_VERIFY_LEAF_SIGNATURE$|^INVALID_(?:CA|PURPOSE)$/;

/** A chain of causes may be circular. */
const MAX_CAUSES = 5;

interface Dispatcher {
  readonly isMockActive?: boolean;
  readonly dispatch: (options: object, handler: object) => boolean;
}

/** In Node, a timeout over HTTP/2 ends only its stream, so each retry would get the same dead connection. */
export function fetchOverHttp1(url: string, init: RequestInit): Promise<Response> {
  const shared = /^https:/i.test(url) ? nodeDispatcher(2) : undefined;
  // A MockAgent matches a body only if `fetch` calls it directly.
  if (shared === undefined || shared.isMockActive) return fetch(url, init);
  const dispatcher: Dispatcher = {
    dispatch: (options, handler) => {
      // The global `fetch` may come from an older undici than the dispatcher.
      const fitting = 'onRequestStart' in handler ? shared : (nodeDispatcher(1) ?? shared);
      return fitting.dispatch({ ...options, allowH2: false }, handler);
    },
  };
  return fetch(url, { ...init, dispatcher } as RequestInit);
}

/**
 * The global dispatcher, which has the proxy of `NODE_USE_ENV_PROXY`. Undefined in any other runtime than Node.
 *
 * @param version that of the handlers which it takes.
 */
function nodeDispatcher(version: 1 | 2): Dispatcher | undefined {
  // Node creates it when one of the classes of `fetch` is first read.
  Reflect.get(globalThis, 'Response');
  const key = Symbol.for(`undici.globalDispatcher.${version}`);
  return Reflect.get(globalThis, key) as Dispatcher | undefined;
}

/** Next.js 14 caches a response despite its `Cache-Control`. Older Cloudflare Workers reject the option against that. */
export function withoutCache(fetchOnce: Fetch): Fetch {
  let takesOption = true;
  return async (url, init) => {
    if (!takesOption) return fetchOnce(url, init);
    const uncached = { ...init, cache: 'no-store' as const };
    try {
      return await fetchOnce(url, uncached);
    } catch (error) {
      if (init.signal?.aborted || !rejectsCacheOption(error, url)) throw error;
      const response = await fetchOnce(url, init);
      takesOption = false;
      return response;
    }
  };
}

/** A network error may have the word in its URL, and its request may have been sent. */
function rejectsCacheOption(error: unknown, url: string): boolean {
  const message = String(fieldOf(error, 'message'));
  return (
    /\bcache\b/i.test(message) && !message.includes(new URL(url).origin) && !isRenderSignal(error)
  );
}

/** While it builds a page, Next.js throws from an uncached `fetch` to make the page dynamic. It must get that error back. */
export const isRenderSignal = (error: unknown): boolean =>
  fieldOf(error, 'digest') === 'DYNAMIC_SERVER_USAGE' ||
  fieldOf(error, 'code') === 'NEXT_STATIC_GEN_BAILOUT';

/** @returns what is wrong and what to do, or undefined unless `fetch` has rejected the server's certificate. */
export function certificateProblem(error: unknown): string | undefined {
  const code = codeOf(error);
  if (code === undefined || !CERTIFICATE_CODE.test(code)) return undefined;
  if (code.includes('ALTNAME')) return `Its TLS certificate is for another host (${code}).`;
  if (/EXPIRED|NOT_YET_VALID/.test(code))
    return `Its TLS certificate is not valid at this time (${code}).`;
  const flaw = code.includes('SELF_SIGNED') ? 'is self-signed' : 'is not trusted';
  return `Its TLS certificate ${flaw} (${code}). In Node, set NODE_EXTRA_CA_CERTS to the issuer's certificate.`;
}

/** Repeats only the error's code, because its message may have the URL's query. */
export function unreachableText(error: unknown): string {
  const code = codeOf(error);
  const why = certificateProblem(error) ?? (code && `The connection failed with ${code}.`);
  return why ? `The API cannot be reached. ${why}` : 'The API cannot be reached.';
}

function codeOf(error: unknown, depth = 0): string | undefined {
  const code = fieldOf(error, 'code');
  if (typeof code === 'string') return code;
  return depth < MAX_CAUSES ? codeOf(fieldOf(error, 'cause'), depth + 1) : undefined;
}

const fieldOf = (error: unknown, name: string): unknown =>
  (error as Readonly<Record<string, unknown>> | null | undefined)?.[name];

/** Yields a body as it arrives. It is a Node stream in node-fetch, and a polyfill has only the whole text. */
export async function* textOf(response: Response): AsyncGenerator<string, void> {
  const body = response.body as Body | null | undefined;
  if (!body) {
    yield await response.text();
    return;
  }
  const decoder = new TextDecoder();
  for await (const chunk of 'getReader' in body ? chunksOf(body) : body)
    yield typeof chunk === 'string' ? chunk : decoder.decode(chunk, { stream: true });
}

type Body = ReadableStream<Uint8Array> | AsyncIterable<Uint8Array | string>;

/** Safari cannot iterate over a stream. */
async function* chunksOf(stream: ReadableStream<Uint8Array>): AsyncGenerator<Uint8Array> {
  const reader = stream.getReader();
  for (let next = await reader.read(); !next.done; next = await reader.read()) yield next.value;
}
