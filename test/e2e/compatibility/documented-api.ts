/**
 * Uses what the last release's docs/library.md describes. It is compiled with each build and never run.
 * A change to the library that breaks this file breaks users' programs, so adapt it only when you record a release.
 */
import { bindSaga, bindWorkflow, pending, purgeOnce, reconcileOnce } from '@order-saga/core';
import type { Limits, StepAttempt } from '@order-saga/core';
import { idempotentStart } from '@order-saga/core/fastify';
import { operatorHandler } from '@order-saga/core/http';
import {
  applyOnce,
  compensateOnce,
  nothingHappened,
  remoteStep,
} from '@order-saga/core/participant';
import { migrate, sagaStore } from '@order-saga/core/postgres';
import { createTestKit, failurePoints } from '@order-saga/core/testing';
import { sagaPlugin } from '@order-saga/core/worker';
import {
  defineForwardSaga,
  defineSaga,
  forwardWorkflow,
  openSaga,
} from '@order-saga/core/workflow';
import type { SagaOutcome, SagaStart } from '@order-saga/core/workflow';
import type { Client } from '@temporalio/client';
import type { WorkerPlugin } from '@temporalio/worker';
import type { FastifyInstance } from 'fastify';
import type pg from 'pg';

declare const client: Client;
declare const pool: pg.Pool;
declare const app: FastifyInstance;
declare function use(...values: unknown[]): void;

interface Trip {
  id: string;
  city: string;
}
type Call = Trip & { key: string };

const activities = {
  book: async ({ key, id }: Call, { signal }: StepAttempt) => {
    const applied = await applyOnce(pool, { key, owner: id, request: {} }, (tx) =>
      tx.query('select').then(() => ({ room: 7 })),
    );
    use(signal.aborted, applied.status satisfies 'done' | 'rejected' | 'voided' | 'key-reused');
    return applied.status === 'done' ? applied.result : pending();
  },
  unbook: ({ key, id, stepKey }: { key: string; id: string; stepKey: string }) =>
    compensateOnce<{ room: number }>(pool, { key, owner: id, stepKey }, (tx, { room }) =>
      tx.query('select $1', [room]),
    ),
};

const tripSaga = defineSaga<Trip, typeof activities>()({
  workflow: 'bookTrip',
  repair: 'repairTrip',
  independentCompensations: true,
  steps: {
    hotel: {
      key: 'h',
      run: 'book',
      compensate: 'unbook',
      compensationInput: ({ id }, stepKey) => ({ id, stepKey }),
      rejections: { NoRoom: 'hotel-full' },
      wait: { deadlineSeconds: 60, pollSeconds: 10 },
      details: ['room'],
      labels: { run: 'Book', compensate: 'Cancel' },
      subject: ({ city }) => city,
    },
    breakfast: { run: 'book', compensatedBy: 'hotel', when: ({ city }) => city !== '' },
  },
});

export async function bookTrip(start: SagaStart<Trip>): Promise<SagaOutcome> {
  const saga = openSaga(tripSaga, start);
  use((await saga.step('hotel', start.input)).room satisfies number);
  use((await saga.step('breakfast', start.input))?.room satisfies number | undefined);
  return saga.finish();
}

export const payOut = forwardWorkflow(
  defineForwardSaga<Trip, typeof activities>()({
    workflow: 'payOut',
    repair: 'repairPayout',
    steps: { transfer: { run: 'book', input: (trip) => trip, rejections: { No: 'rejected' } } },
  }),
);

const limits: Limits = {
  stepTimeoutMs: 1,
  stepDeadlineMs: 1,
  attentionAfterSeconds: 1,
  waitDeadlineSeconds: 1,
  recordTtlSeconds: 1,
};
const trips = bindSaga(tripSaga, {
  client,
  taskQueue: 'trips',
  store: sagaStore(pool, tripSaga, undefined, { onNeedsAttention: (trip) => use(trip.city) }),
  response: (outcome, { id, input }) => ({
    status: 200,
    headers: { location: id },
    body: outcome.status === 'cancelled' ? outcome.reason : input.city,
  }),
  pending: ({ id, input }) => ({ headers: { location: id }, body: input }),
  deriveId: ({ scope, keyDigest }) => scope + keyDigest,
  workflowIdPrefix: 'trip-',
  stepExecution: 'local',
  limits,
  prioritize: false,
  sweep: { isPending: ({ input, step }) => Promise.resolve(input.city === step) },
});
const reports = bindWorkflow<Trip, string>('buildReport', {
  client,
  pool,
  taskQueue: 'reports',
  response: (result) => ({ status: 200, body: result.trim() }),
  failure: (error, { id }) => ({ status: 500, body: { id, error: error.message } }),
});

use((await migrate(pool)) satisfies readonly number[]);
use(sagaPlugin({ sagas: [trips], schedules: false }) satisfies WorkerPlugin);
use(await reconcileOnce([trips, reports]), await purgeOnce([trips]));

await app.register(idempotentStart, {
  tenantOf: (request) => request.ip,
  workflows: [reports],
  waitSeconds: 5,
  toError: (problem) => new Error(problem.type),
});
app.post<{ Body: Trip }>('/reports', (request, reply) =>
  reply.startOnce(reports, () => request.body),
);
app.post('/trips', async (request, reply) => {
  use((await request.isRepeat(trips)) satisfies boolean);
  return reply.startOnce(trips, (id) => ({ id, city: 'Oslo' }), {
    tenant: 'me',
    scope: 'trips',
    columns: { note: 'private' },
    admit: async (tx) => use(await tx.query('select')),
  });
});

type Status = 'processing' | 'compensating' | 'needs_attention' | 'confirmed' | 'cancelled';
const trip = await trips.read('me', 'id');
const steps = trip?.steps ?? [];
use(trip?.status satisfies Status | undefined, trip?.reason, trip?.input.city);
use(
  steps.map(({ name, state, compensationState, details }) => [
    name,
    state,
    compensationState,
    details,
  ]),
);
use((await trips.cancel('me', 'id')) satisfies Status | undefined);
await trips.wake('me', 'id');
for (const stuck of await trips.needingAttention()) {
  const command = { step: 'hotel', who: 'ada', why: 'fixed' };
  use((await trips.signalOperator(stuck, 'retry', command)) satisfies boolean);
  use(await trips.signalOperator({ tenant: stuck.tenant, id: stuck.id }, 'resolve', command));
}

use(await trips.list({ tenant: 'me' }));
use(
  operatorHandler({
    sagas: [trips],
    basePath: '/ops',
    authorize: (request, { action, tenant }) => [request.method, action, tenant].join(),
  }) satisfies (request: Request) => Promise<Response>,
);
use(
  remoteStep(pool, {
    run: (input: { to: string }, { key, signal }) =>
      signal.aborted ? Promise.reject(nothingHappened('busy', 1)) : Promise.resolve({ key, input }),
    compensate: (booked, { tenant }) => Promise.resolve([booked.key, tenant]),
    find: () => Promise.resolve(null),
    settleSeconds: 0,
  }),
);

const kit = await createTestKit({
  saga: tripSaga,
  workflowsPath: 'workflows.js',
  activities,
  input: (id) => ({ id, city: 'Oslo' }),
  effects: { hotel: () => 0, breakfast: () => Promise.resolve(0) },
  stepExecution: 'local',
});
for (const point of failurePoints(tripSaga, { id: 'id', city: 'Oslo' })) await kit.check(point);
await kit.close();
