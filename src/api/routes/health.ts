import type { Client } from '@temporalio/client';
import { Type } from 'typebox';
import type { Static } from 'typebox';
import { oneOf } from '../../orders/schema-parts.ts';
import { unavailable } from '../../platform/http/app.ts';
import type { HttpApp } from '../../platform/http/app.ts';
import { sendProblem } from '../../platform/http/problem.ts';
import { addStartupRoute } from '../../platform/http/startup-route.ts';
import {
  checkDatabase,
  createStartupCheck,
  UnusableDatabase,
} from '../../platform/postgres/startup.ts';
import { noneIsCurrent, POLLER_AGE_MS, pollersOf } from '../../platform/temporal/pollers.ts';
import { missingSearchAttributes } from '../../platform/temporal/search-attributes.ts';
import { grpcErrorOf, withinTimeLimit } from '../../saga/internal/temporal.ts';
import { remembered } from '../../util/remembered.ts';
import { within } from '../../util/within.ts';
import { component } from '../openapi/components.ts';
import { jsonResponse } from '../openapi/responses.ts';
import { Check } from '../schemas/documents.ts';
import type { RouteContext } from './context.ts';

/** The checks run in parallel, because an orchestrator's probe times out after a few seconds. */
const CHECK_TIMEOUT_MS = 2_000;

/** Temporal Cloud allows a namespace 30 list calls a second. These two checks count, and repairs need the allowance. */
const REMEMBER_ATTRIBUTES = { resultMs: 60_000, errorMs: 1_000 };
const REMEMBER_WORKER = { resultMs: 5_000, errorMs: 1_000 };

/** The gRPC codes PERMISSION_DENIED and UNAUTHENTICATED. */
const DENIED: ReadonlySet<unknown> = new Set([7, 16]);

type CheckResult = Static<typeof Check>;

const Health = component(
  'Health',
  Type.Object({ status: oneOf(['alive'], 'The process is running.') }),
);

const Startup = component(
  'Startup',
  Type.Object({ status: oneOf(['started'], 'The process has reached its migrated database.') }),
);

const Readiness = component(
  'Readiness',
  Type.Object({
    status: oneOf(['ready'], 'All checks passed.'),
    checks: Type.Array(Check),
  }),
);

/** `/healthz` shows that the process runs, `/startupz` that it has started, and `/readyz` checks all that an order needs. */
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

  addStartupRoute(app, createStartupCheck(context.pool, 'orders', context.logger), {
    config: { access: 'public', limitBy: 'none', noStore: true },
    schema: {
      operationId: 'readStartup',
      tags: ['server'],
      summary: 'Check that the process has reached its migrated database',
      response: {
        200: jsonResponse('It has. An outage does not change this response.', Startup),
      },
      problems: ['not-ready'],
    },
  });

  const attributes = remembered(() => checkSearchAttributes(context), REMEMBER_ATTRIBUTES);
  const worker = remembered(() => checkWorker(context, isRecent), REMEMBER_WORKER);
  const checkAll = (): Promise<readonly CheckResult[]> => {
    const temporal = checkTemporal(context);
    // What is remembered counts only while Temporal responds.
    const ifReachable = async (read: () => Promise<string>): Promise<string> =>
      (await Promise.all([read(), temporal]))[0];
    return Promise.all([
      check('postgres', () => checkPostgres(context)),
      check('temporal', () => temporal),
      check('search-attributes', () => ifReachable(attributes)),
      check('worker', () => ifReachable(worker)),
    ]);
  };
  /** Concurrent requests share one round of checks, because probes have no rate limit. */
  const checkOnce = remembered(checkAll, { resultMs: 0, errorMs: 0 });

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
      const checks = await checkOnce();
      if (checks.every(({ ok }) => ok)) {
        return reply.send({ status: 'ready', checks });
      }
      return sendProblem(reply, unavailable('not-ready', undefined, { checks }));
    },
  );
}

/** A failed check whose message is safe to show. */
class CheckFailed extends Error {}

async function check(name: string, run: () => Promise<string>): Promise<CheckResult> {
  const timedOut = (): Error => new CheckFailed(`no response within ${CHECK_TIMEOUT_MS} ms`);
  try {
    return { name, ok: true, detail: await within(CHECK_TIMEOUT_MS, run(), timedOut) };
  } catch (error) {
    return { name, ok: false, detail: safeCauseOf(error) };
  }
}

/** A driver's message may name hosts and users, and this route needs no token. */
function safeCauseOf(error: unknown): string {
  if (error instanceof CheckFailed || error instanceof UnusableDatabase) return error.message;
  return DENIED.has(grpcErrorOf(error)?.code)
    ? 'Temporal rejects the credentials'
    : 'not reachable';
}

async function checkPostgres({ pool }: RouteContext): Promise<string> {
  await checkDatabase(pool, 'orders');
  return 'reachable and migrated';
}

async function checkTemporal({ client, namespace }: RouteContext): Promise<string> {
  await callTemporal(client, () => client.workflowService.describeNamespace({ namespace }));
  return `namespace ${namespace} is reachable`;
}

async function checkSearchAttributes({ client, namespace }: RouteContext): Promise<string> {
  const missing = await callTemporal(client, () =>
    missingSearchAttributes(client.connection, namespace),
  );
  if (missing.length > 0) throw new CheckFailed(`not registered: ${missing.join(', ')}`);
  return 'registered';
}

async function checkWorker(
  { client, namespace, config: { taskQueue } }: RouteContext,
  isRecent: (stampMs: number) => boolean,
): Promise<string> {
  const pollers = await callTemporal(client, () => pollersOf(client, namespace, taskQueue));
  const given = pollers.filter(({ getsNewOrders }) => getsNewOrders);
  if (!isRecent(Math.max(...given.map(({ polledAtMs }) => polledAtMs)))) {
    const isNone = given.length === 0 && pollers.length > 0;
    throw new CheckFailed(
      isNone
        ? noneIsCurrent(taskQueue)
        : `no worker has polled ${taskQueue} within ${POLLER_AGE_MS / 1_000} s`,
    );
  }
  return `a worker polls ${taskQueue}`;
}

/**
 * Makes a function that tells whether another machine's newest timestamp is recent.
 *
 * The age counts from when this process saw the timestamp change. Two clocks may be hours apart, and a clock change
 * must not take the API out of its load balancer. The clocks are compared only if there is no recent observation, as at
 * startup.
 */
function createRecency(maxAgeMs: number): (stampMs: number) => boolean {
  let seen: { stampMs: number; since: number; checkedAt: number } | undefined;
  return (stampMs) => {
    const now = performance.now();
    if (seen === undefined || seen.stampMs === -Infinity || now - seen.checkedAt > maxAgeMs) {
      seen = { stampMs, since: now - (Date.now() - stampMs), checkedAt: now };
    }
    seen.checkedAt = now;
    if (stampMs > seen.stampMs) seen.since = now;
    // A lower timestamp is not a new poll: the clock was set back, or Temporal dropped the newest poller.
    seen.stampMs = stampMs;
    return now - seen.since <= maxAgeMs;
  };
}

const callTemporal = <T>(client: Client, call: () => Promise<T>): Promise<T> =>
  withinTimeLimit(client.connection, CHECK_TIMEOUT_MS, call);
