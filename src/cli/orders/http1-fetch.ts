import type { Dispatcher } from 'undici';

/**
 * The global `fetch`, without HTTP/2. A timeout there ends only its stream, so the next request would get the same dead
 * connection. The global dispatcher stays in use, because it has the proxy of `NODE_USE_ENV_PROXY`.
 */
export async function http1Fetch(url: string, init: RequestInit): Promise<Response> {
  // Only TLS offers HTTP/2, and loading undici would slow every command.
  if (!/^https:/i.test(url)) return fetch(url, init);
  const undici = await import('undici');
  const dispatcher = undici.getGlobalDispatcher().compose(withoutHttp2);
  return undici.fetch(url, { ...(init as object), dispatcher });
}

const withoutHttp2: Dispatcher.DispatcherComposeInterceptor = (dispatch) => (options, handler) =>
  dispatch({ ...options, allowH2: false } as Dispatcher.DispatchOptions, handler);
