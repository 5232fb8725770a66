/**
 * Makes the function that cleans a request's URL before routing.
 *
 * - An order URL may have doubled or trailing slashes, as joining it to a base URL leaves them.
 * - The path prefix of `PUBLIC_URL` may still be there. The pages link to their assets with it, and must also work
 *   if someone reaches the API directly.
 *
 * @param segments the first path segments of the routes that also work under the prefix.
 */
export function urlCleaner(prefix: string, segments: ReadonlySet<string>): (url: string) => string {
  const isRoute = (path: string): boolean => segments.has(path.split('/', 2)[1] ?? '');
  const withoutPrefix = (path: string): string => {
    if (prefix === '' || !`${path}/`.startsWith(`${prefix}/`)) return path;
    const rest = path.slice(prefix.length) || '/';
    return isRoute(rest) || (rest === '/' && !isRoute(prefix)) ? rest : path;
  };
  return (url) =>
    url.replace(/^\/[^?#]*/, (sent) => {
      const path = withoutPrefix(sent);
      // The pattern leaves out /orders//cancel, whose id is missing.
      const isOrderUrl = /^\/+orders(?:\/*$|\/+ord-)/i.test(path);
      return isOrderUrl ? path.replaceAll(/\/+/g, '/').replace(/\/$/, '') : path;
    });
}
