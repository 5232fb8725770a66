/** The user and the password of a database URL, which may be before its host or in its query. */
import { POSTGRES } from '../config/variables.ts';

/** The scheme, the login with its `@`, the host with the path, and the query. */
const PARTS = /^([^/]*\/\/)([^/?#]*@)?([^?#]*)(?:\?([^#]*))?/;

const isLogin = (parameter: string): boolean => /^(?:user|password)=/.test(parameter);

/** Replaces a URL's login by that of another. It edits the text, because `pg` decodes some URLs differently than `URL`. */
export function withLoginOf(url: string, other: string): string {
  if (url === other) return url;
  const [, scheme = '', , place = '', query] = PARTS.exec(url) ?? [];
  const [, , login = '', , otherQuery] = PARTS.exec(other) ?? [];
  const parameters = [
    ...(otherQuery?.split('&') ?? []).filter(isLogin),
    ...(query?.split('&') ?? []).filter((parameter) => !isLogin(parameter)),
  ];
  return `${scheme}${login}${place}${parameters.length > 0 ? '?' : ''}${parameters.join('&')}`;
}

export const isSameServer = (url: string, other: string): boolean =>
  new URL(url).host === new URL(other).host;

/** Whether a text is a database URL that has a user, a password and a database if `model` has them. */
export function isWholeUrl(text: string, model: string): boolean {
  const parts = partsOf(text);
  return parts.length > 0 && partsOf(model).every((part) => parts.includes(part));
}

function partsOf(text: string): readonly string[] {
  if (!URL.canParse(text)) return [];
  const { protocol, username, password, pathname, searchParams } = new URL(text);
  const has = {
    protocol: POSTGRES.includes(protocol),
    user: username || searchParams.get('user'),
    password: password || searchParams.get('password'),
    database: pathname.slice(1),
  };
  return Object.entries(has).flatMap(([part, value]) => (value ? [part] : []));
}
