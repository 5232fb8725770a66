/** The routes for clients and browsers. Probes and `/metrics` get no other spelling, as a proxy may block them by path. */
const PUBLIC_ROUTE =
  /^\/(?:orders|refunds|webhook-endpoints|stripe|payment-notifications|desk|docs|problems|openapi\.json)(?:\/|$)/;

/**
 * Makes the function that cleans a request's URL before routing.
 *
 * - An order URL may have doubled or trailing slashes, as joining it to a base URL leaves them.
 * - The path prefix of `PUBLIC_URL` may still be there. The pages link to their assets with it, and must also work
 *   if someone reaches the API directly.
 */
export function urlCleaner(prefix: string): (url: string) => string {
  const withoutPrefix = (path: string): string => {
    if (prefix === '' || !`${path}/`.startsWith(`${prefix}/`)) return path;
    const rest = path.slice(prefix.length) || '/';
    return PUBLIC_ROUTE.test(rest) || (rest === '/' && !PUBLIC_ROUTE.test(prefix)) ? rest : path;
  };
  return (url) =>
    url.replace(/^\/[^?#]*/, (sent) => {
      const path = withoutPrefix(sent);
      // Not /orders//cancel, whose id is missing.
      const isOrderUrl = /^\/+orders(?:\/*$|\/+ord-)/i.test(path);
      return isOrderUrl ? path.replaceAll(/\/+/g, '/').replace(/\/$/, '') : path;
    });
}
