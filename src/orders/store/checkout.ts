/** Stores whether the checkout is paused. */
import type { Checkout, Pause } from '../../domain/checkout.ts';
import { apisThatIgnorePause } from '../../platform/postgres/older-processes.ts';
import type { Queryable } from '../../util/queryable.ts';

export interface PauseRow extends Omit<Pause, 'since'> {
  readonly since: Date;
  /** The pause's age, by the clock of Postgres. */
  readonly seconds: number;
}

const READ_PAUSE = `
  select who, operator, why, since, extract(epoch from now() - since)::float8 as seconds from checkout_pause`;

export const readPause = async (db: Queryable): Promise<PauseRow | undefined> =>
  (await db.query<PauseRow>(READ_PAUSE)).rows[0];

export async function readCheckout(db: Queryable): Promise<Checkout> {
  const row = await readPause(db);
  if (row === undefined) return { pause: null };
  const { who, operator, why, since } = row;
  const older = await apisThatIgnorePause(db);
  return {
    pause: { who, operator, why, since: since.toISOString() },
    ...(older && {
      warning: `An API of an older release ignores the pause, and still takes orders: ${older}. Stop or upgrade it.`,
    }),
  };
}

/** An earlier pause stays as it is, so that a repeat does not put off its alert. */
export async function pauseCheckout(
  db: Queryable,
  { who, operator, why }: Omit<Pause, 'since'>,
): Promise<void> {
  await db.query(
    'insert into checkout_pause (who, operator, why) values ($1, $2, $3) on conflict do nothing',
    [who, operator, why],
  );
}

export async function resumeCheckout(db: Queryable): Promise<void> {
  await db.query('delete from checkout_pause');
}
