/** Names the fields of a request in error messages. */

const MAX_NAME_LENGTH = 64;

/** A client chose the name, so it is cut, and quoted with escapes unless it is a plain word. */
export function shownName(name: string | number): string {
  const text = String(name);
  if (/^[\w-]+$/.test(text) && text.length <= MAX_NAME_LENGTH) return text;
  const cut = text.length > MAX_NAME_LENGTH ? `${text.slice(0, MAX_NAME_LENGTH)}...` : text;
  // Escapes show why a name that looks right is unknown.
  return JSON.stringify(cut).replaceAll(
    /[^ -~]|[<>]/g,
    (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}

/** `body/items/0/sku` */
export const bodyField = (path: readonly (string | number)[]): string =>
  ['body', ...path.map(shownName)].join('/');
