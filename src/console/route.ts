/** The route is in the URL's fragment. That works under any path prefix, and keeps it out of server logs. */
import { useEffect, useState } from 'preact/hooks';

export type Route =
  | { readonly page: 'orders'; readonly query: URLSearchParams }
  | { readonly page: 'order'; readonly orderId: string }
  | { readonly page: 'attention' }
  | { readonly page: 'playground'; readonly orderId: string | undefined };

export const LINKS = {
  orders: (query: Readonly<Record<string, string>> = {}): string => `#orders${queryString(query)}`,
  order: (orderId: string): string => `#${orderId}`,
  attention: '#attention',
  playground: (orderId?: string): string =>
    `#playground${orderId === undefined ? '' : `/${orderId}`}`,
};

/** `?name=value`, without the empty values. */
export function queryString(values: Readonly<Record<string, string>>): string {
  const query = new URLSearchParams(Object.entries(values).filter(([, value]) => value !== ''));
  return query.toString().replace(/^(?=.)/, '?');
}

export function useRoute(): Route {
  const [hash, setHash] = useState(location.hash);
  useEffect(() => {
    const follow = (): void => setHash(location.hash);
    follow();
    addEventListener('hashchange', follow);
    return () => removeEventListener('hashchange', follow);
  }, []);

  const orderId = /^#(?:playground\/)?(ORD-[0-9a-f]{32})$/.exec(hash)?.[1];
  if (hash.startsWith(LINKS.playground())) return { page: 'playground', orderId };
  if (orderId !== undefined) return { page: 'order', orderId };
  if (hash === LINKS.attention) return { page: 'attention' };
  return { page: 'orders', query: new URLSearchParams(/\?.*/.exec(hash)?.[0]) };
}
