/** A response of the API, with any status. */
export interface ApiResponse {
  readonly status: number;
  readonly headers: Headers;
  readonly json: Readonly<Record<string, unknown>>;
}

export interface Call {
  /** Base address of the API, without a trailing slash. */
  readonly base: string;
  readonly method?: string;
  readonly token: string;
  readonly body?: unknown;
  readonly headers?: Readonly<Record<string, string>>;
  readonly signal?: AbortSignal;
}

/** A failed call. Its message is meant for users. */
export class CallError extends Error {
  /** 0 if there was no response. */
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}

/** Calls the API. @throws CallError only if no response comes. */
export async function call(path: string, options: Call): Promise<ApiResponse> {
  const { base, method = 'GET', token, body, headers = {}, signal } = options;
  let response: Response;
  let text: string;
  try {
    response = await fetch(`${base}${path}`, {
      method,
      headers: {
        authorization: `Bearer ${token}`,
        ...(body === undefined ? {} : { 'content-type': 'application/json' }),
        ...headers,
      },
      body: body === undefined ? null : JSON.stringify(body),
      signal: signal ?? null,
    });
    text = await response.text();
  } catch {
    signal?.throwIfAborted();
    throw new CallError(0, 'The API can’t be reached. Nothing is lost: send it again.');
  }
  return { status: response.status, headers: response.headers, json: parse(text) };
}

/**
 * Calls the API and requires a successful JSON response. A proxy's sign-in page does not count.
 *
 * @throws CallError with the problem's title and detail.
 */
export async function need<T>(path: string, options: Call): Promise<T> {
  const response = await call(path, options);
  const isJson = response.headers.get('content-type')?.includes('json') === true;
  if (response.status >= 400 || !isJson)
    throw new CallError(response.status, problemText(response));
  return response.json as T;
}

/** The slug of a problem document, or an empty string for any other body. */
export const slugOf = ({ type }: ApiResponse['json']): string =>
  typeof type === 'string' ? type.replace(/^\/problems\//, '') : '';

/** "Title. What to do next." */
export function problemText({ status, json }: ApiResponse): string {
  const { title, detail } = json;
  if (typeof title !== 'string') return `The API returned ${status}.`;
  return typeof detail === 'string' ? `${title}. ${detail}` : title;
}

function parse(text: string): Record<string, unknown> {
  try {
    return JSON.parse(text) as Record<string, unknown>;
  } catch {
    return {};
  }
}

/** 32 random hex digits. Browsers offer `crypto.randomUUID` only on HTTPS and localhost. */
export function newKey(): string {
  const bytes = crypto.getRandomValues(new Uint8Array(16));
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('');
}
