import { randomUUID } from 'node:crypto';
import { ApplicationFailure } from '@temporalio/common';
import type pg from 'pg';
import { bindSaga, reconcileOnce } from '../../src/saga/client/index.ts';
import type { SagaOptions } from '../../src/saga/client/index.ts';
import { pending } from '../../src/saga/model/index.ts';
import { openLibraryServers } from './library-servers.ts';
import { staySaga, tourSaga } from './tour-workflows.ts';
import type { References, Tour, TourActivities } from './tour-workflows.ts';
import { QUIET } from './trip-rig.ts';
import { until } from './until.ts';

/** By the end of a key, such as `hotel` or `comp:car`: what its call does before it succeeds. */
export type Script = Record<string, (signal?: AbortSignal) => unknown>;

export const soldOut = () => Promise.reject(ApplicationFailure.nonRetryable('no', 'SoldOut'));

export type TourRig = Awaited<ReturnType<typeof startTourRig>>;

/** The tour saga with a worker and scripted services. The reconciler runs only when asked. */
export async function startTourRig(
  tableOf?: (pool: pg.Pool) => Promise<Partial<SagaOptions<Tour>>>,
) {
  const { taskQueue, pool, client, startWorker } = await openLibraryServers();
  const own = await tableOf?.(pool);
  const bind = (options: Partial<SagaOptions<Tour, References>> = {}, saga = tourSaga) =>
    bindSaga(saga, { client, pool, taskQueue, ...own, ...options });
  const tours = bind({
    response: (outcome, { id, input }) => {
      if (outcome.status === 'cancelled')
        return { status: 422, body: { id, reason: outcome.reason } };
      if (input.guests?.includes('Mallory')) throw new RangeError('no such guest');
      return { status: 201, body: { id, result: outcome.result } };
    },
  });
  const stays = bindSaga(staySaga, { client, pool, taskQueue, stepExecution: 'local' });
  const services = new Map<string, { script: Script; calls: string[] }>();

  async function serve(key: string, signal?: AbortSignal): Promise<string> {
    const [, id = '', call = ''] = /^(?:after-)?([^:]+):(.*)$/.exec(key) ?? [];
    const { script = {}, calls = [] } = services.get(id) ?? {};
    calls.push(call);
    await script[call]?.(signal);
    return call;
  }
  const activities: TourActivities = {
    book: async ({ key }, { signal }) => ({ ref: `ref-${await serve(key, signal)}` }),
    cancel: ({ key }) => serve(key).then(() => undefined),
    check: () => Promise.resolve(pending()),
    mail: ({ key }) => serve(key).then(() => undefined),
  };
  const stop = await startWorker([tours, stays], activities);

  async function start(
    script: Script = {},
    body: Omit<Tour, 'id'> = {},
    isStay = false,
    on = isStay ? stays : tours,
  ) {
    const calls: string[] = [];
    const submission = { tenant: 'me', key: randomUUID(), route: '/tours', body };
    const submit = (prefer = 'wait=60') =>
      on.submit({ ...submission, prefer }, (id) => {
        services.set(id, { script, calls });
        return { id, ...body };
      });
    const id = (await submit('respond-async')).id!;
    const view = async () => (await on.read('me', id))!;
    const response = async () => {
      const { status, body: text } = await submit();
      return { ...(JSON.parse(text) as { reason?: string; result?: References }), status, text };
    };
    return {
      id,
      calls,
      view,
      response,
      handle: client.workflow.getHandle((await view()).workflowId),
      after: client.workflow.getHandle(`after-${id}`),
      untilCalled: (call: string) => until(() => calls.includes(call)),
      untilAfterCommit: (status = 'confirmed') =>
        until(async () => (await view()).afterCommit?.status === status),
    };
  }

  return {
    pool,
    client,
    tours,
    bind,
    start,
    reconcile: () => reconcileOnce([tours], QUIET),
    stop,
  };
}

/** A call that ends when the test says so. */
export function gate() {
  const { promise: opened, resolve: open }: PromiseWithResolvers<void> = Promise.withResolvers();
  return { open: () => open(), pass: () => opened };
}
