/** Checks `ORDER_CHECKS` and `ORDER_STEPS`. A deployment that does not use them gets no line. */
import { entriesIn, SHOP_SETTINGS, SHOP_STEP_KINDS } from '../../domain/added-steps.ts';
import type { ShopStepKind } from '../../domain/added-steps.ts';
import type { Config, Service } from '../../platform/config/config.ts';
import { activeNames, byPlannedName } from '../../platform/downstream/shop-services.ts';
import { get } from './api-checks.ts';
import { check, fail, ok, warn } from './check.ts';
import type { Check, Result } from './check.ts';
import type { Databases } from './databases.ts';

/** Wrong credentials, or a gateway without its service. */
const SUSPECT_STATUSES = new Set([401, 407, 502, 503, 504]);

/** The shortest authorization on a major card lasts 4 days and 18 hours. */
const SHORTEST_AUTHORIZATION_SECONDS = 410_400;

export async function shopStepChecks(
  config: Config,
  databases: Databases,
): Promise<readonly Check[]> {
  const services = [...byPlannedName(config.shopServices)].map(([name, service]) =>
    check(name, `Start the service at ${service.url}, or correct its URL.`, () => probe(service)),
  );
  const planned = await readPlannedSteps(databases);
  const settings = planned
    ? SHOP_STEP_KINDS.flatMap((kind) => ofSetting(config, kind, planned))
    : [];
  return [...settings, ...ofWait(config), ...(await Promise.all(services))];
}

function ofWait({ stepWaitSeconds, payments }: Config): Check[] {
  if (payments.capture !== 'manual' || stepWaitSeconds <= SHORTEST_AUTHORIZATION_SECONDS) return [];
  const detail = `is ${stepWaitSeconds}, but some cards' authorizations expire after 4 days and 18 hours, which cancels the order`;
  const todo = `Set it to at most ${SHORTEST_AUTHORIZATION_SECONDS}, or set PAYMENT_CAPTURE=automatic.`;
  return [{ name: 'ORDER_STEP_WAIT_SECONDS', ...warn(detail, todo) }];
}

function ofSetting(config: Config, kind: ShopStepKind, planned: readonly string[]): Check[] {
  const name = SHOP_SETTINGS[kind];
  const entries = config.shopServices[kind].map((service) => service.name);
  const active = activeNames(config.shopServices[kind]);
  const used = entriesIn(planned, kind);
  const missing = used.filter((entry) => !entries.includes(entry));
  if (missing.length > 0) {
    const todo = `Keep the entry in ${name} until its orders have ended, as name:retired=URL.`;
    return [{ name, ...fail(`lacks ${missing.join(', ')}, which open orders need`, todo) }];
  }
  if (entries.length === 0) return [];
  const listed = entries.map((entry) => (active.includes(entry) ? entry : `${entry} (retired)`));
  return [{ name, ...ok(`${listed.join(', ')}; open orders need ${used.join(', ') || 'none'}`) }];
}

/** The contract has no call without an effect, so any response to a GET counts, also a 404. */
async function probe(service: Service): Promise<Result> {
  const { status } = await get(service, '');
  return SUSPECT_STATUSES.has(status)
    ? warn(`${service.url} returns ${status}`, 'Check the service, and the credentials in its URL.')
    : ok(`${service.url} responds`);
}

/** @returns the steps of the open orders. Undefined if Postgres cannot be read, which other checks report. */
const readPlannedSteps = (databases: Databases): Promise<readonly string[] | undefined> =>
  databases.readOrders((reader) => reader.plannedSteps()).catch(() => undefined);
