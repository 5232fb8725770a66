import { randomUUID } from 'node:crypto';
import { Client } from '@temporalio/client';
import { ApplicationFailure } from '@temporalio/common';
import { bindSaga, reconcileOnce } from '../../src/saga/client/index.ts';
import { TemporalTimeout } from '../../src/saga/client/temporal/errors.ts';
import { digestOf } from '../../src/saga/internal/index.ts';
import type { SagaOptions } from '../../src/saga/client/index.ts';
import type { StepRecord } from '../../src/saga/common/index.ts';
import { openLibraryServers } from './library-servers.ts';
import { tripSaga } from './trip-workflows.ts';
import type { Trip, TripActivities } from './trip-workflows.ts';
import { until } from './until.ts';

export const QUIET = {
  untouchedSeconds: 0,
  log: { warn: () => undefined, error: () => undefined },
};

export const reject = (message = 'rejected') =>
  Promise.reject(ApplicationFailure.nonRetryable(message));
export const fail = (message = 'down') => Promise.reject(new Error(message));

/** What the service does with the nth call that cancels a booking. */
export type Unbook = (nth: number, what: string) => Promise<void>;

export const rejectFlight: Unbook = (_nth, what) =>
  what === 'flight' ? reject() : Promise.resolve();

export const actionsOn = ({ interventions }: StepRecord) =>
  interventions?.map(({ action }) => action);

export type TripRig = Awaited<ReturnType<typeof startTripRig>>;

/** The library on its own tables, with a worker whose hotel is always full. The reconciler runs only when asked. */
export async function startTripRig() {
  const { taskQueue, pool, client, startWorker } = await openLibraryServers();
  const services = new Map<string, { unbook: Unbook; calls: string[]; input: Omit<Trip, 'id'> }>();
  const bind = (options: Partial<SagaOptions<Trip>> = {}) =>
    bindSaga(tripSaga, { client, pool, taskQueue, ...options });
  const trips = bind();

  const activities: TripActivities = {
    book: ({ id, key, what }) => {
      if (what !== 'hotel') return Promise.resolve({ ticket: key });
      const { isHotelBroken, note: town = 'Bern' } = services.get(id)!.input;
      const type = isHotelBroken ? 'Broken' : 'NoRoom';
      return Promise.reject(ApplicationFailure.nonRetryable('full', type, { town }));
    },
    unbook: ({ id, what }) => {
      const { unbook, calls } = services.get(id)!;
      calls.push(what);
      return unbook(calls.filter((one) => one === what).length, what);
    },
  };
  const stop = await startWorker([trips], activities);

  async function start(unbook: Unbook, input: Omit<Trip, 'id'> = {}) {
    const key = randomUUID();
    const workflowId = `trip-${key}`;
    const calls: string[] = [];
    const request = { tenant: 'me', scope: 'test', key, workflowId };
    const result = await trips.start(
      { ...request, keyDigest: digestOf(key), requestHash: digestOf(key) },
      (id) => {
        services.set(id, { unbook, calls, input });
        return { id, ...input };
      },
    );
    const id = 'resourceId' in result ? result.resourceId : '';
    const view = async () => (await trips.read('me', id))!;
    const step = async (name = 'flight') => (await view()).steps.find((one) => one.name === name)!;
    return {
      id,
      workflowId,
      calls,
      view,
      step,
      handle: client.workflow.getHandle(workflowId),
      repair: client.workflow.getHandle(`repair-${id}`),
      act: (action: 'retry' | 'resolve', why = 'by phone', on = trips) =>
        on.signalOperator({ tenant: 'me', id }, action, { step: 'flight', who: 'ada', why }),
      untilStatus: (status: string) =>
        until(async () => (await trips.read('me', id))?.status === status),
      recover: async () => trips.recover((await trips.options.store.read('me', id))!, true),
      /** Copies all rows of the saga. @returns the function that restores them. */
      backUp: async () => {
        const restores = await Promise.all(TABLES.map((table) => backUp(table, id)));
        return () => pool.query(restores.join(';'));
      },
      loseRows: () => pool.query(TABLES.map((table) => deletion(table, id)).join(';')),
    };
  }

  async function stuck(...[unbook = rejectFlight, ...rest]: Partial<Parameters<typeof start>>) {
    const trip = await start(unbook, ...rest);
    await trip.untilStatus('needs_attention');
    return trip;
  }

  /** A stuck trip in which one later call is held until `end` is called. */
  async function stuckAndHolding(heldNth: number, heldWhat: string) {
    const { promise: held, resolve: end }: PromiseWithResolvers<void> = Promise.withResolvers();
    const trip = await stuck((nth, what) =>
      nth === heldNth && what === heldWhat ? held : rejectFlight(nth, what),
    );
    const untilHeld = () =>
      until(() => trip.calls.filter((what) => what === heldWhat).length === heldNth);
    return { ...trip, end, untilHeld };
  }

  const withoutTemporal = () => {
    const down = Object.create(client.connection) as Client['connection'];
    down.withDeadline = () => Promise.reject(new TemporalTimeout(0));
    return bind({ client: new Client({ connection: down }) });
  };

  async function backUp(table: Table, id: string): Promise<string> {
    const { rows } = await pool.query<{ rows: string }>(
      `select quote_literal(coalesce(json_agg(t), '[]')) as rows from ${table[0]} t where ${table[1]} = $1`,
      [id],
    );
    return `${deletion(table, id)}; insert into ${table[0]} overriding system value
      select * from json_populate_recordset(null::${table[0]}, ${rows[0]!.rows})`;
  }

  return {
    pool,
    client,
    trips,
    bind,
    start,
    stuck,
    stuckAndHolding,
    withoutTemporal,
    reconcile: () => reconcileOnce([trips], QUIET),
    stop,
  };
}

const TABLES = [
  ['saga_instances', 'id'],
  ['saga_requests', 'resource_id'],
  ['saga_actions', 'saga_id'],
  ['saga_calls', 'saga_id'],
] as const;
type Table = (typeof TABLES)[number];

const deletion = ([table, column]: Table, id: string) =>
  `delete from ${table} where ${column} = '${id}'`;
