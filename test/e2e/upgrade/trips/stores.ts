import { migrate, sagaStore } from '@order-saga/core/postgres';
import type { SagaStore, SagaTable } from '@order-saga/core/postgres';
import type pg from 'pg';
import { tripSaga } from './workflows.js';
import type { Trip } from './workflows.js';

const TRIPS: SagaTable<Trip> = {
  name: 'trips',
  id: 'trip_id',
  columns: ['city'],
  toColumns: ({ city }) => ({ city }),
  fromRow: (row) => ({ id: row['trip_id'] as string, city: row['city'] as string }),
};

const SUPPORT = {
  records: 'trip_requests',
  comparisons: 'trip_comparisons',
  leases: 'trip_leases',
};

/** The user's own tables, with the columns that dd6131c asks for. */
const SCHEMA = `
  create table if not exists calls (
    number serial primary key, key text not null, city text not null, activity text not null, fault text);
  create table if not exists faults (city text not null, activity text not null, fault text not null);
  create table if not exists trips (
    trip_id text primary key, city text not null, tenant text not null, workflow_id text not null,
    plan text[] not null, status text not null default 'processing', decision text, reason text, steps jsonb,
    step_notes jsonb, undone_by text, checked_at timestamptz, cancel_requested_at timestamptz,
    created_at timestamptz not null default now(), updated_at timestamptz not null default now());
  create table if not exists trip_requests (
    tenant text not null, scope text not null, key_digest text not null, idempotency_key text,
    request_hash text not null, resource_id text not null, workflow_id text not null,
    status text not null default 'processing', answer_status integer, answer_headers jsonb, answer_body text,
    completed_at timestamptz, expires_at timestamptz, created_at timestamptz not null default now(),
    primary key (tenant, scope, key_digest));
  create table if not exists trip_comparisons (queue text primary key, compared_until timestamptz not null);
  create table if not exists trip_leases (name text primary key, expires_at timestamptz not null)`;

/** @param kind `library-tables`, `own-table`, or `own-support-tables`. */
export async function openStore(kind: string, pool: pg.Pool): Promise<SagaStore<Trip>> {
  await pool.query(SCHEMA);
  await migrate(pool);
  if (kind === 'own-support-tables')
    return sagaStore(pool, tripSaga, { ...TRIPS, support: SUPPORT });
  return sagaStore(pool, tripSaga, kind === 'own-table' ? TRIPS : undefined);
}
