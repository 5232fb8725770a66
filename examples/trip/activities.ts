import { pending } from '@order-saga/core';
import type { StepAttempt } from '@order-saga/core';
import { remoteStep } from '@order-saga/core/participant';
import { migrate } from '@order-saga/core/postgres';
import { ApplicationFailure } from '@temporalio/common';
import pg from 'pg';

export const pool = new pg.Pool({ connectionString: process.env['DATABASE_URL'] });
pool.on('error', (error) => process.emitWarning(error));
await migrate(pool);
await pool.query('create table if not exists approvals (trip text primary key)');

export async function call<T>(method: string, path: string, signal?: AbortSignal, body?: object) {
  const url = `http://127.0.0.1:${process.env['VENDOR_PORT'] ?? 4100}${path}`;
  const headers = { 'content-type': 'application/json' };
  const init = {
    method,
    headers,
    signal: signal ?? null,
    body: body ? JSON.stringify(body) : null,
  };
  const response = await fetch(url, init);
  if (response.status === 409) throw ApplicationFailure.nonRetryable('Sold out', 'SoldOut');
  if (!response.ok) throw new Error(`The vendor returned ${response.status}`);
  return (await response.json()) as T;
}

export type Booking = { ref: string; reference: string; isLive: boolean };

const booking = remoteStep(pool, {
  run: ({ what }: { what: string }, { key, signal }) =>
    call<Booking>('POST', '/bookings', signal, { what, reference: key }),
  compensate: ({ ref }, { signal }) => call('DELETE', `/bookings/${ref}`, signal),
  find: async (key, { signal }) => {
    const found = await call<Booking[]>(
      'GET',
      `/bookings?reference=${encodeURIComponent(key)}`,
      signal,
    );
    return found.find(({ reference }) => reference === key);
  },
  settleSeconds: 5,
});

export const approve = (id: string) =>
  pool.query('insert into approvals values ($1) on conflict do nothing', [id]);

export const activities = {
  book: booking.run,
  cancel: booking.compensate,
  checkApproval: async ({ id }: { id: string }) =>
    (await pool.query('select from approvals where trip = $1', [id])).rowCount ? {} : pending(),
  sendMail: (
    { key, ...mail }: { key: string; to: string; text: string },
    { signal }: StepAttempt,
  ) => call('PUT', `/mails/${encodeURIComponent(key)}`, signal, mail),
};
