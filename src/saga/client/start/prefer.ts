/** Proxies commonly allow a minute. A longer wait is reduced to this. */
const MAX_WAIT_SECONDS = 60;

/** The supported part of a `Prefer` header (RFC 7240). */
export interface Preference {
  /** How long to wait for the final response. 0 responds as soon as the saga is durably started. */
  readonly waitSeconds: number;
  /** The value of `Preference-Applied`. */
  readonly applied: string;
}

/**
 * Reads `respond-async` and `wait=N`. With both, the request waits N seconds.
 * Only the first instance of a preference counts. Malformed and unknown preferences are ignored.
 *
 * @param header repeated headers are joined with commas.
 * @returns undefined if the header has no supported preference.
 */
export function readPreference(header: string | undefined): Preference | undefined {
  const preferences = new Map<string, string>();
  for (const element of header?.match(ELEMENT) ?? []) {
    const match = element.length > MAX_ELEMENT_LENGTH ? null : PREFERENCE.exec(element);
    const name = match?.[1]?.toLowerCase();
    if (name !== undefined && !preferences.has(name)) {
      preferences.set(name, match?.[2] ?? match?.[3] ?? '');
    }
  }
  const respondAsync = preferences.get('respond-async') === '';
  const wait = preferences.get('wait') ?? '';
  const waitSeconds = /^[0-9]+$/.test(wait) ? Math.min(Number(wait), MAX_WAIT_SECONDS) : undefined;
  if (!respondAsync && waitSeconds === undefined) return undefined;
  const applied = [
    ...(respondAsync ? ['respond-async'] : []),
    ...(waitSeconds === undefined ? [] : [`wait=${waitSeconds}`]),
  ];
  return { waitSeconds: waitSeconds ?? 0, applied: applied.join(', ') };
}

/** The pattern takes quadratic time on whitespace, so longer elements are ignored. `respond-async` has 13 characters. */
const MAX_ELEMENT_LENGTH = 100;

/** One element of the list; a comma within quotes does not end it. */
const ELEMENT = /(?:"[^"]*"|[^,"])+/g;

/** A token, an optional bare or quoted value, and optional parameters, which are ignored. */
const PREFERENCE =
  /^\s*([!#$%&'*+\-.^_`|~0-9A-Za-z]+)\s*(?:=\s*(?:"([^"]*)"|([^\s;"]*)))?\s*(?:;.*)?$/;
