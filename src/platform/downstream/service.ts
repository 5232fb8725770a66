/** The address and credentials of a downstream service. */
import { unescape } from 'node:querystring';
import { COMPOSE_INVENTORY_TOKEN } from '../tokens/tokens.ts';
import { ENCODE_PASSWORD, HTTP } from '../config/variables.ts';
import type { Variables } from '../config/variables.ts';

/** The standard proxy variables. An empty string means unset. */
export interface OutboundProxy {
  readonly httpProxy: string;
  readonly httpsProxy: string;
  readonly noProxy: string;
}

export interface Service {
  /** Safe to print: it has no credentials and no query. */
  readonly url: string;
  /** The bearer token. */
  readonly token: string | undefined;
  /** `user:password`, sent as Basic authentication. */
  readonly login?: string;
  /** The query that is added to every call, without its `?`. Some gateways take their key there. */
  readonly query?: string;
  readonly proxy?: OutboundProxy | undefined;
  /** The value of the `Order-Saga-Tenant` header. Set it for every call about an order. */
  readonly tenant?: string | undefined;
}

/** The names of the variables, or flags, that describe a service. */
export interface ServiceNames {
  readonly url: string;
  readonly token: string;
}

export function readService(
  variables: Variables,
  names: ServiceNames,
  fallbackUrl?: string,
): Service {
  const token = variables.text(names.token);
  const text = variables.url(names.url, HTTP) ?? fallbackUrl;
  if (text === undefined) {
    if (variables.text(names.url) === undefined) variables.reject(`${names.url} must be set.`);
    return { url: '', token };
  }
  return toService(variables, names, text, token);
}

/** Splits a valid URL into the part that may be printed and its secrets. */
export function toService(
  variables: Variables,
  names: ServiceNames,
  text: string,
  given: string | undefined,
): Service {
  const { origin, pathname, username, password, search, hash } = new URL(text);
  const hasLogin = username !== '' || password !== '';
  // In http://user:12/ab@host, "user" parses as the host and the rest of the password as the path.
  if (hash !== '' || /^[^@]*:\d*[/?][^/]*[^/]@/.test(text)) {
    variables.reject(`${names.url} has a # or an @ after its host.${ENCODE_PASSWORD}`);
  }
  // Compose cannot leave out its default token for a shop's own service.
  const token = hasLogin && given === COMPOSE_INVENTORY_TOKEN ? undefined : given;
  if (hasLogin && token !== undefined) {
    variables.reject(
      `${names.url} has credentials and ${names.token} is set. Remove one: a request has only one Authorization header.`,
    );
  }
  return {
    url: `${origin}${pathname.replace(/\/+$/, '')}`,
    token,
    ...(hasLogin && { login: `${unescape(username)}:${unescape(password)}` }),
    ...(search !== '' && { query: search.slice(1) }),
  };
}

/** Reads the proxy variables. Those in lower case win, as in curl. */
export function readProxy({ text, reject }: Variables): OutboundProxy {
  const nameOf = (name: string): string => (text(name.toLowerCase()) ? name.toLowerCase() : name);
  const address = (name: string): string => {
    const value = text(name);
    if (value === undefined) return '';
    const url = value.includes('://') ? value : `http://${value}`;
    if (!/^https?:/i.test(url) || !URL.canParse(url)) {
      reject(`${name} must be the address of an HTTP proxy, such as http://proxy:3128.`);
    }
    return url;
  };
  const httpProxy = address(nameOf('HTTP_PROXY'));
  const httpsProxy = address(nameOf('HTTPS_PROXY'));
  if (httpProxy === '' && httpsProxy === '') {
    reject('OUTBOUND_PROXY is on, so HTTPS_PROXY or HTTP_PROXY must be set.');
  }
  return { httpProxy, httpsProxy, noProxy: text(nameOf('NO_PROXY')) ?? '' };
}

/** Removes the credentials from text that a service has sent, because an error page may repeat them. */
export function withoutSecrets({ token, login = '', query = '' }: Service, text: string): string {
  const parameters = [...query.split('&'), ...new URLSearchParams(query).values()];
  const secrets = [token ?? '', Buffer.from(login).toString('base64'), ...login.split(/:(.*)/s)];
  return [...secrets, ...parameters]
    .filter((secret) => secret !== '')
    .sort((a, b) => b.length - a.length)
    .reduce((rest, secret) => rest.replaceAll(secret, '***'), text);
}
