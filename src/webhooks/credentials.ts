/** The Basic credentials of an endpoint's URL. They are stored apart from it, and only a request's header has them. */

/** Stands for the credentials wherever they would be shown. */
export const MASK = '***';

export interface Target {
  /** Has `MASK` as its user name if the endpoint has credentials. */
  readonly url: string;
  /** The header's token. Null if there is none, and undefined if the URL came masked, to keep the stored token. */
  readonly credentials: string | null | undefined;
}

/** Separates a valid URL from its credentials. */
export function targetOf(text: string): Target {
  const url = new URL(text);
  const { username, password } = url;
  if (username === '' && password === '') return { url: text, credentials: null };
  // This avoids `decodeURIComponent`, which rejects a lone `%`, and bytes that are not UTF-8.
  const bytes = `${username}:${password}`.replaceAll(/%([0-9a-f]{2})/gi, (_match, hex: string) =>
    String.fromCharCode(parseInt(hex, 16)),
  );
  Object.assign(url, { username: MASK, password: '' });
  return { url: url.href, credentials: bytes === `${MASK}:` ? undefined : btoa(bytes) };
}

/** Masks credentials that a receiver repeats in its response: as sent, decoded, or escaped for JSON or a URL. */
export function maskCredentials(text: string, credentials: string): string {
  const [user = '', ...rest] = Buffer.from(credentials, 'base64').toString().split(':');
  return [credentials, credentials.replace(/=+$/, ''), user, rest.join(':')]
    .flatMap((secret) => [secret, JSON.stringify(secret).slice(1, -1), encodeURIComponent(secret)])
    .filter((secret) => secret !== '')
    .sort((one, other) => other.length - one.length)
    .reduce((masked, secret) => masked.replaceAll(secret, MASK), text);
}
