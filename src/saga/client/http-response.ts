import type { StoredResponse } from '../postgres/records.ts';

/** A body that is not a string is sent as JSON. */
export interface HttpResponse {
  readonly status: number;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body: unknown;
}

export function toStored({ status, headers = {}, body }: HttpResponse): StoredResponse {
  const named = Object.entries(headers).map(
    ([name, value]) => [name.toLowerCase(), value] as const,
  );
  const isText = typeof body === 'string';
  return {
    status,
    headers: {
      ...(!isText && { 'content-type': 'application/json' }),
      ...Object.fromEntries(named),
    },
    body: isText ? body : JSON.stringify(body ?? null),
  };
}
