import { callService } from '../../platform/downstream/client.ts';
import { summaryOf } from '../../platform/downstream/meaning.ts';
import type { ServiceResponse } from '../../platform/downstream/response.ts';
import { withoutSecrets } from '../../platform/downstream/service.ts';
import type { Service } from '../../platform/downstream/service.ts';
import { reasonOf } from '../../util/reason-of.ts';
import { CommandFailure } from '../exit-codes.ts';
import { credentialOf } from '../deployment.ts';
import type { Deployment } from '../deployment.ts';
import { check, fail, ok, warn } from './check.ts';
import type { Check, Result } from './check.ts';
import { isTimeout } from './timeouts.ts';

/** `/readyz` limits its own checks to two seconds. */
export const TIMEOUT_MS = 5_000;

/** An HTTP date has only whole seconds. */
const MAX_SKEW_MS = 2_000;

interface ReadyCheck {
  readonly name: string;
  readonly ok: boolean;
  readonly detail: string;
}

/** Checks the API, the token, both services and the API's clock. */
export function httpChecks(deployment: Deployment): readonly Promise<Check>[] {
  const { payment, inventory } = deployment.config;
  const api = { url: deployment.api, token: undefined };
  return [
    check('API', 'Start it: npx order-saga start, or start api.', async () =>
      readiness(api, await get(api, '/readyz')),
    ),
    check('token', 'See ORDER_SAGA_TOKEN.', () => token(deployment)),
    check('payment', 'Start it, or set PAYMENT_URL.', () => downstream(payment, 'PAYMENT')),
    check('inventory', 'Start it, or set INVENTORY_URL.', () => downstream(inventory, 'INVENTORY')),
    check('clock of the API', 'See "API".', () => skew(api)),
  ];
}

function readiness(service: Service, { status, body }: ServiceResponse): Result {
  const url = `${service.url}/readyz`;
  if (status === 200) return ok(`${url} returns 200`);
  const checks = Array.isArray(body?.['checks']) ? (body['checks'] as readonly ReadyCheck[]) : [];
  const unmet = checks.filter((one) => !one.ok).map((one) => `${one.name}: ${one.detail}`);
  const why = unmet.length === 0 ? '' : ` (${withoutSecrets(service, unmet.join('; '))})`;
  return fail(
    `${url} returns ${status}${why}`,
    'Fix what it names. The checks below give details.',
  );
}

/** `/readyz` may be open to all, so the ledger shows whether the worker's calls would get through. */
async function downstream(service: Service, name: string): Promise<Result> {
  const ready = await get(service, '/readyz');
  const found = obstacle(service, name, ready) ?? readiness(service, ready);
  if (found.state !== 'ok') return found;
  const ledger = await get(service, '/ledger?orderId=none');
  return obstacle(service, name, ledger) ?? missingLedger(service, ledger) ?? found;
}

function missingLedger({ url }: Service, response: ServiceResponse): Result | undefined {
  if (response.status < 300 && Array.isArray(response.json)) return undefined;
  return warn(
    `no ledger: ${url}/ledger returns ${summaryOf(response)}, and no JSON array`,
    'Orders work without it, but "explain" and "audit" fail. See docs/downstream.md#what-the-tools-ask-for.',
  );
}

/** A response that would stop every call of the worker. */
function obstacle(service: Service, name: string, response: ServiceResponse): Result | undefined {
  const { url, login } = service;
  const { status } = response;
  if (status === 401 || status === 403) {
    const credentials = login === undefined ? `${name}_TOKEN` : `the credentials in ${name}_URL`;
    return fail(
      `${url} returns ${status} to ${credentials}`,
      `Set ${credentials} as the service has it, at the workers too. If that is right, check its firewall.`,
    );
  }
  if (status < 300 || status >= 400) return undefined;
  return fail(
    `${url} returns ${summaryOf(response)}`,
    `The worker does not follow it. Set ${name}_URL to the service's final address.`,
  );
}

async function token(deployment: Deployment): Promise<Result> {
  try {
    const { name, token: secret } = credentialOf(deployment, 'tenant');
    const { status } = await get({ url: deployment.api, token: secret }, '/orders?limit=1');
    if (status === 200) return ok(`accepted by the API${name === '' ? '' : `, tenant ${name}`}`);
    if (status === 401) {
      return fail(
        'not known to the API',
        'Make one with "npx order-saga clients add", and set ORDER_SAGA_TOKEN.',
      );
    }
    return warn(`could not be checked: ${status}`, 'See "API".');
  } catch (error) {
    if (!(error instanceof CommandFailure)) throw error;
    return warn('none is set', error.todo ?? '');
  }
}

async function skew(api: Service): Promise<Result> {
  const sentAt = Date.now();
  const { dateMs } = await get(api, '/healthz');
  if (Number.isNaN(dateMs))
    return warn('its responses have no Date header', 'A proxy may be removing it.');
  // The date is truncated to seconds, so on average it is 500 ms early.
  return skewResult('the API', skewOf(dateMs + 500, sentAt, Date.now()), MAX_SKEW_MS);
}

/**
 * The smallest skew that explains another clock's reading, in milliseconds. It is positive if that clock is ahead. The
 * clock was read at an unknown time between our two timestamps.
 */
export function skewOf(theirsMs: number, sentAtMs: number, receivedAtMs: number): number {
  return Math.max(0, theirsMs - receivedAtMs) + Math.min(0, theirsMs - sentAtMs);
}

/** Skew is only a warning. Keys expire by the clock of Postgres alone, so it affects only logs and the Web UI. */
export function skewResult(whose: string, skewMs: number, maxMs: number): Result {
  const seconds = (Math.abs(skewMs) / 1_000).toFixed(1);
  if (Math.abs(skewMs) <= maxMs)
    return ok(`within ${(maxMs / 1_000).toFixed(0)} s of this machine`);
  return warn(
    `${seconds} s ${skewMs > 0 ? 'ahead of' : 'behind'} this machine`,
    `Synchronize the clocks of this machine and of ${whose} (NTP), or their timestamps will not match.`,
  );
}

export function get(service: Service, path: string): Promise<ServiceResponse> {
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  return callService(service, { method: 'GET', path }, signal).catch((cause: unknown) => {
    const problem = isTimeout(cause)
      ? `does not respond within ${TIMEOUT_MS / 1_000} s`
      : `can not be reached: ${reasonOf(cause)}`;
    throw new Error(`${service.url}${path} ${problem}`, { cause });
  });
}
