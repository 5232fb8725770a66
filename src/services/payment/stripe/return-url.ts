/** The characters of a URI (RFC 3986). */
const URI = /^(?:[\w.~:/?#[\]@!$&'()*+,;=-]|%[0-9a-f]{2})*$/i;

/** What a URI cannot have after its host. `URL` leaves some of it alone, such as `|` and a lone `%`. */
const UNSAFE = /[^\w.~:/?#@!$&'()*+,;=%[\]-]|%(?![0-9a-fA-F]{2})|(?<=#.*)#/gu;

/**
 * Encodes a return URL as a browser would, because Stripe rejects any other form, and that would decline the payment.
 * A URL that needs no encoding stays as it is, because Stripe compares a retry with the parameters stored for its key.
 */
export function encodeReturnUrl(url: string): string {
  if (URI.test(url)) return url;
  // Only a web address has a domain name. An app's deep link keeps its form.
  const parsed = /^https?:/i.test(url) ? URL.parse(url) : null;
  return (parsed?.href ?? url).replaceAll(UNSAFE, encodeURIComponent);
}
