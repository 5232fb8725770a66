import type { Client } from '@temporalio/client';
import { Type } from 'typebox';
import type { Static } from 'typebox';
import { oneOf } from '../../orders/schema-parts.js';
import { unavailable } from '../../platform/http/app.js';
import type { HttpApp } from '../../platform/http/app.js';
import { sendProblem } from '../../platform/http/problem.js';
import { isReadOnly } from '../../platform/postgres/pool.js';
import { noneIsCurrent, POLLER_AGE_MS, pollersOf } from '../../platform/temporal/pollers.js';
import { missingSearchAttributes } from '../../platform/temporal/search-attributes.js';
import { withinTimeLimit } from '../../saga/client/index.js';
import { within } from '../../saga/common/index.js';
import { component } from '../openapi/components.js';
import { jsonResponse } from '../openapi/responses.js';
import { Check } from '../schemas/documents.js';
import type { RouteContext } from './context.js';

/** 2 s a check, all at once: an orchestrator's probe gives up after a few seconds itself. */
const CHECK_TIMEOUT_MS = 2_000;

type CheckResult = Static<typeof Check>;

const Health = component(
  'Health',
  Type.Object({ status: oneOf(['alive'], 'The process is running.') }),
);

const Readiness = component(
  'Readiness',
  Type.Object({
    status: oneOf(['ready'], 'All checks passed.'),
    checks: Type.Array(Check),
  }),
);

/** `GET /healthz`: the process answers. `GET /readyz`: so does all that an order needs. */
export function addHealthRoutes(app: HttpApp, context: RouteContext): void {
  const isRecent = createRecency(POLLER_AGE_MS);
  app.get(
    '/healthz',
    {
      config: { access: 'public', limitBy: 'none' },
      schema: {
        operationId: 'readHealth',
        tags: ['server'],
        summary: 'Check that the process is running',
        response: { 200: jsonResponse('The process is running.', Health) },
      },
    },
    () => ({ status: 'alive' as const }),
  );

  const checkAll = (): Promise<readonly CheckResult[]> =>
    Promise.all([
      check('postgres', () => checkPostgres(context)),
      check('temporal', () => checkTemporal(context)),
      check('search-attributes', () => checkSearchAttributes(context)),
      check('worker', () => checkWorker(context, isRecent)),
    ]);
  /** One round for all who ask meanwhile: nothing limits how often that is. */
  let underWay: Promise<readonly CheckResult[]> | undefined;

  app.get(
    '/readyz',
    {
      config: { access: 'public', limitBy: 'none', noStore: true },
      schema: {
        operationId: 'readReadiness',
        tags: ['server'],
        summary: 'Check that the API can process orders',
        response: { 200: jsonResponse('All checks passed.', Readiness) },
        problems: ['not-ready'],
      },
    },
    async (_request, reply) => {
      underWay ??= checkAll().finally(() => (underWay = undefined));
      const checks = await underWay;
      if (checks.every(({ ok }) => ok)) {
        return reply.send({ status: 'ready', checks });
      }
      return sendProblem(reply, unavailable('not-ready', undefined, { checks }));
    },
  );
}

/** The message of a check that is not met; it is made by us, hence fit to be shown. */
class NotMet extends Error {}

async function check(name: string, look: () => Promise<string>): Promise<CheckResult> {
  const late = (): Error => new NotMet(`no response within ${CHECK_TIMEOUT_MS} ms`);
  try {
    return { name, ok: true, detail: await within(CHECK_TIMEOUT_MS, look(), late) };
  } catch (error) {
    // Texts of drivers name hosts and users: they are not for everyone who can reach this address.
    return { name, ok: false, detail: error instanceof NotMet ? error.message : 'not reachable' };
  }
}

async function checkPostgres({ pool }: RouteContext): Promise<string> {
  try {
    // Tables of the first migration and of the newest that made one: a database that is not migrated serves nobody.
    // Nor does one where nothing can be written; "for update" asks for that, and a session that can't is given up.
    await pool.query('select from claims, settings limit 0 for update');
  } catch (error) {
    throw isReadOnly(error) ? new NotMet('takes no writes') : error;
  }
  return 'reachable and migrated';
}

async function checkTemporal({ client, namespace }: RouteContext): Promise<string> {
  await ask(client, () => client.workflowService.describeNamespace({ namespace }));
  return `namespace ${namespace} is reachable`;
}

async function checkSearchAttributes({ client, namespace }: RouteContext): Promise<string> {
  const missing = await ask(client, () => missingSearchAttributes(client.connection, namespace));
  if (missing.length > 0) throw new NotMet(`not registered: ${missing.join(', ')}`);
  return 'registered';
}

async function checkWorker(
  { client, namespace, config: { taskQueue } }: RouteContext,
  isRecent: (stampMs: number) => boolean,
): Promise<string> {
  const pollers = await ask(client, () => pollersOf(client, namespace, taskQueue));
  const given = pollers.filter(({ isGivenOrders }) => isGivenOrders);
  if (!isRecent(Math.max(...given.map(({ polledAtMs }) => polledAtMs)))) {
    const isNone = given.length === 0 && pollers.length > 0;
    throw new NotMet(
      isNone
        ? noneIsCurrent(taskQueue)
        : `no worker has polled ${taskQueue} within ${POLLER_AGE_MS / 1_000} s`,
    );
  }
  return `a worker polls ${taskQueue}`;
}

/**
 * Makes what tells whether the newest stamp of another machine's clock is recent.
 *
 * The age of a stamp is measured by when we saw it change: clocks of two machines may be hours apart, and
 * one that is set must not take a service out of its balancer. Only where we did not look for a while, as at
 * the start, the two clocks are compared.
 */
function createRecency(maxAgeMs: number): (stampMs: number) => boolean {
  let seen: { stampMs: number; since: number; lookedAt: number } | undefined;
  return (stampMs) => {
    const now = performance.now();
    if (seen === undefined || seen.stampMs === -Infinity || now - seen.lookedAt > maxAgeMs) {
      seen = { stampMs, since: now - (Date.now() - stampMs), lookedAt: now };
    }
    seen.lookedAt = now;
    if (stampMs > seen.stampMs) seen.since = now;
    // A lower one is no sign of life: that clock was set back, or whoever had the newest is forgotten.
    seen.stampMs = stampMs;
    return now - seen.since <= maxAgeMs;
  };
}

const ask = <T>(client: Client, call: () => Promise<T>): Promise<T> =>
  withinTimeLimit(client.connection, CHECK_TIMEOUT_MS, call);
