/** Drives the program in `trips`: leaves its sagas open, and checks how they end. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import type { Client } from '@temporalio/client';
import type pg from 'pg';
import type { SagaStatus, SagaView, StepRecord } from '../../../src/saga/client/index.ts';
import { until } from '../../support/until.ts';

export interface TripScenario {
  readonly name: string;
  /** By activity. They end with the upgrade. */
  readonly faults: Readonly<Record<string, 'down' | 'pending' | 'rejected'>>;
  /** Its status at the time of the upgrade. A stuck saga has been retried twice. */
  readonly status: SagaStatus;
  /** `terminate` happens while no program runs, and the others after the upgrade. */
  readonly action?: 'wake' | 'retry' | 'resolve' | 'terminate';
  readonly end: {
    readonly httpStatus: number;
    /** The activities that have succeeded, in order. */
    readonly effects: readonly string[];
    readonly hotelCompensation?: 'done' | 'resolved';
  };
}

export interface StagedTrip {
  /** Also the idempotency key. */
  readonly city: string;
  readonly id: string;
  readonly workflowId: string;
  readonly audit: NonNullable<StepRecord['interventions']>;
}

const CONFIRMED = { httpStatus: 201, effects: ['bookHotel', 'bookFlight'] };
const STUCK = {
  faults: { bookFlight: 'rejected', cancelHotel: 'rejected' },
  status: 'needs_attention',
} as const;

export const SCENARIOS: readonly TripScenario[] = [
  { name: 'confirmed', faults: {}, status: 'confirmed', end: CONFIRMED },
  { name: 'mid-step', faults: { bookFlight: 'down' }, status: 'processing', end: CONFIRMED },
  {
    name: 'waiting',
    faults: { bookFlight: 'pending' },
    status: 'processing',
    action: 'wake',
    end: CONFIRMED,
  },
  {
    name: 'waiting and is then terminated',
    faults: { bookFlight: 'pending' },
    status: 'processing',
    action: 'terminate',
    end: {
      httpStatus: 422,
      effects: ['bookHotel', 'cancelFlight', 'cancelHotel'],
      hotelCompensation: 'done',
    },
  },
  {
    name: 'mid-compensation',
    faults: { bookFlight: 'rejected', cancelHotel: 'down' },
    status: 'compensating',
    end: { httpStatus: 422, effects: ['bookHotel', 'cancelHotel'], hotelCompensation: 'done' },
  },
  {
    name: 'stuck and is then retried',
    ...STUCK,
    action: 'retry',
    end: { httpStatus: 422, effects: ['bookHotel', 'cancelHotel'], hotelCompensation: 'done' },
  },
  {
    name: 'stuck and is then resolved',
    ...STUCK,
    action: 'resolve',
    end: { httpStatus: 422, effects: ['bookHotel'], hotelCompensation: 'resolved' },
  },
];

export type TripsApi = ReturnType<typeof tripsApi>;

export function tripsApi(url: string, pool: pg.Pool, temporal: Client) {
  const post = (path: string, body: object, headers: object = {}) =>
    fetch(url + path, {
      method: 'POST',
      headers: { 'content-type': 'application/json', ...headers },
      body: JSON.stringify(body),
    });
  const book = (city: string, prefer: string) =>
    post('', { city }, { 'idempotency-key': city, prefer });
  const read = async (id: string) =>
    (await (await fetch(`${url}/${id}`)).json()) as SagaView<unknown>;
  const auditOf = async (id: string) => (await read(id)).steps[0]?.interventions ?? [];
  const act = async (id: string, action: string, why: string) =>
    assert.equal(await (await post(`/${id}/${action}`, { why })).text(), 'true');
  const callsOf = async (city: string) => {
    const sql = 'select activity, fault from calls where city = $1 order by number';
    return (await pool.query<{ activity: string; fault: string | null }>(sql, [city])).rows;
  };

  return {
    async stage({ faults, status }: TripScenario): Promise<StagedTrip> {
      const city = randomUUID();
      await pool.query('insert into faults select $1, * from jsonb_each_text($2)', [city, faults]);
      const { id } = (await (await book(city, 'respond-async')).json()) as { id: string };
      const last = Object.keys(faults).at(-1) ?? 'bookFlight';
      const untilCalled = (times: number) =>
        until(async () => {
          const calls = (await callsOf(city)).filter(({ activity }) => activity === last);
          return calls.length >= times && (await read(id)).status === status;
        });
      await untilCalled(1);
      if (faults['bookFlight'] === 'pending')
        await until(async () => (await read(id)).steps[1]?.waitingSince !== undefined);
      for (const count of status === 'needs_attention' ? [1, 2] : []) {
        await act(id, 'retry', `attempt ${count}`);
        await until(async () => (await auditOf(id)).length === count);
        await untilCalled(count + 1);
      }
      return { city, id, workflowId: (await read(id)).workflowId, audit: await auditOf(id) };
    },

    async betweenBuilds({ action }: TripScenario, { city, workflowId }: StagedTrip): Promise<void> {
      if (action === 'terminate') await temporal.workflow.getHandle(workflowId).terminate();
      await pool.query('delete from faults where city = $1', [city]);
    },

    async assertEnds(
      { action, end }: TripScenario,
      { city, id, audit }: StagedTrip,
    ): Promise<void> {
      if (action !== undefined && action !== 'terminate')
        await act(id, action, 'after the upgrade');

      await until(async () => ['confirmed', 'cancelled'].includes((await read(id)).status));

      const replay = await book(city, 'wait=60');
      const { input, steps } = await read(id);
      const succeeded = (await callsOf(city)).filter(({ fault }) => fault === null);
      assert.equal(replay.headers.get('idempotent-replayed'), 'true');
      assert.deepEqual([((await replay.json()) as { id: string }).id, input], [id, { id, city }]);
      assert.deepEqual(
        [replay.status, succeeded.map(({ activity }) => activity), steps[0]?.compensationState],
        [end.httpStatus, end.effects, end.hotelCompensation ?? 'none'],
      );
      const entries = await auditOf(id);
      const added = action === 'retry' || action === 'resolve' ? [action] : [];
      assert.deepEqual(entries.slice(0, audit.length), audit);
      assert.deepEqual(
        entries.slice(audit.length).map((entry) => entry.action),
        added,
      );
    },
  };
}
