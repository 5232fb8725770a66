/** The lists `ORDER_CHECKS` and `ORDER_STEPS`. */
import { plannedNameOf, SHOP_STEP_KINDS } from '../../domain/added-steps.ts';
import type { ShopStepKind } from '../../domain/added-steps.ts';
import { ENCODE_PASSWORD, hintFor } from '../config/variables.ts';
import type { Variables } from '../config/variables.ts';
import { toService } from './service.ts';
import type { Service } from './service.ts';

/** Retired entries do not count. */
const MAX_ENTRIES = 10;

const RETIRED = ':retired';

export interface ShopService extends Service {
  readonly name: string;
  /** Open orders can still call it, and new orders do not plan it. */
  readonly isRetired?: true;
  /** The forward call's path: `/` if the configured URL ends in a slash, and otherwise empty. Django, for one, needs it. */
  readonly path: string;
}

export type ShopServices = Readonly<Record<ShopStepKind, readonly ShopService[]>>;

/** All services by their names on an order, such as `check#fraud`. */
export const byPlannedName = (services: ShopServices): ReadonlyMap<string, ShopService> =>
  new Map(
    SHOP_STEP_KINDS.flatMap((kind) =>
      services[kind].map((service) => [plannedNameOf(kind, service.name), service]),
    ),
  );

/** @param change gets each service with its name on an order. */
export function mapShopServices(
  services: ShopServices,
  change: (plannedName: string, service: ShopService) => ShopService,
): ShopServices {
  const changed = (kind: ShopStepKind): ShopService[] =>
    services[kind].map((service) => change(plannedNameOf(kind, service.name), service));
  return { check: changed('check'), custom: changed('custom') };
}

/** The entries that a new order plans. */
export const activeNames = (services: readonly ShopService[]): string[] =>
  services.filter(({ isRetired }) => !isRetired).map(({ name }) => name);

/** Reports only the first bad entry, because the next may be the rest of a password with a comma. */
export function readShopServices(variables: Variables, setting: string): readonly ShopService[] {
  const entries = (variables.text(setting) ?? '')
    .split(/[,\r\n]/)
    .flatMap((one) => one.trim() || []);
  const services: ShopService[] = [];
  for (const [index, entry] of entries.entries()) {
    const [, label = '', url = ''] = /^([^=]*?)\s*=\s*(.*)$/s.exec(entry) ?? [];
    const isRetired = label.endsWith(RETIRED);
    const name = isRetired ? label.slice(0, -RETIRED.length) : label;
    const isShown =
      /^[\p{L}\w .-]{1,64}$/u.test(name) && (url.includes('://') || !url.includes('@'));
    const where = `${setting}: entry ${index + 1}${isShown ? ` (${name})` : ''}`;
    const flaw = flawOfName(name, services, isRetired) ?? flawOfUrl(url);
    if (flaw !== undefined) {
      variables.reject(`${where} ${flaw}${hintFor(entry)}`);
      break;
    }
    const service = toService(variables, { url: where, token: '' }, url, undefined);
    services.push({
      ...service,
      name,
      path: trailingSlashOf(url),
      ...(isRetired && { isRetired }),
    });
  }
  return services;
}

export const trailingSlashOf = (url: string): string =>
  new URL(url).pathname.endsWith('/') ? '/' : '';

function flawOfName(
  name: string,
  earlier: readonly ShopService[],
  isRetired: boolean,
): string | undefined {
  if (!/^[a-z0-9-]{1,64}$/.test(name))
    return 'must be name=URL, the name 1–64 lower-case letters, digits and hyphens. To retire it, write name:retired=URL.';
  if (earlier.some((one) => one.name === name)) return 'has the name of an earlier entry.';
  return isRetired || activeNames(earlier).length < MAX_ENTRIES
    ? undefined
    : `is past the limit of ${MAX_ENTRIES} entries.`;
}

function flawOfUrl(url: string): string | undefined {
  // A second entry would pass for a part of this URL, and never run.
  if (/\s|[;|][\w:-]+=https?:/i.test(url))
    return 'has more text after its URL. Separate entries with commas.';
  if (/^https?:\/\//i.test(url) && URL.canParse(url)) return undefined;
  return `must have a URL with a host, that begins with http:// or https://.${ENCODE_PASSWORD} Write a comma as %2C.`;
}
