import { pending } from '@order-saga/core';
import type { Pending } from '@order-saga/core';
import { ApplicationFailure } from '@temporalio/common';
import type pg from 'pg';

interface Call {
  readonly key: string;
  readonly id: string;
  readonly city: string;
}

/** Each activity logs its call, and then succeeds unless the table `faults` says otherwise. */
export function createActivities(pool: pg.Pool) {
  async function call(activity: string, { key, city }: Call): Promise<string | null> {
    const { rows } = await pool.query<{ fault: string | null }>(
      `insert into calls (key, city, activity, fault)
       values ($1, $2, $3, (select fault from faults where city = $2 and activity = $3)) returning fault`,
      [key, city, activity],
    );
    const fault = rows[0]?.fault ?? null;
    if (fault === 'rejected') throw ApplicationFailure.nonRetryable('Rejected.', fault);
    if (fault === 'down') throw new Error('The service is down.');
    return fault;
  }

  return {
    bookHotel: (input: Call): Promise<unknown> => call('bookHotel', input),
    cancelHotel: (input: Call): Promise<unknown> => call('cancelHotel', input),
    bookFlight: async (input: Call): Promise<Pending | undefined> =>
      (await call('bookFlight', input)) === 'pending' ? pending() : undefined,
    cancelFlight: (input: Call): Promise<unknown> => call('cancelFlight', input),
  };
}
