/** Keeps the demo away from a database with real payments. It would report each of their compensations as done. */
import type { Queryable } from '../../util/queryable.ts';

export const LIVE_DATA_ADVICE =
  "Set PAYMENT_PROVIDER=stripe and STRIPE_SECRET_KEY, or your own service's PAYMENT_URL. For a trial or a copy, set PAYMENT_PROVIDER=demo.";

export async function storeMode(database: Queryable, isLive: boolean): Promise<void> {
  await database.query('update provider_status set was_live = was_live is true or $1', [isLive]);
}

/** Data without a stored mode counts as live if its newest payment is a provider's. */
const MAY_BE_LIVE = `
  select from provider_status where coalesce(was_live,
    (select max(created_at) from provider_payments) > (select coalesce(max(created_at), '-infinity') from charges))`;

export const mayHaveLiveData = async (database: Queryable): Promise<boolean> =>
  (await database.query(MAY_BE_LIVE)).rows.length > 0;
