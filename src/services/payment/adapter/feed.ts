/**
 * The feed of changes. Its reader drives a poll of the provider's events, which only puts their charges into the feed.
 * The read of each charge then asks the provider, so the order and the content of events do not matter.
 */
import { within } from '../../../util/within.ts';
import type { ChangePage } from '../payments.ts';
import { noteChanges, readChanges } from './change-rows.ts';
import type { Context } from './context.ts';
import { pagesOf } from './pages.ts';
import { findByPaymentIds } from './payment-rows.ts';
import type { ProviderEvent } from './provider.ts';
import { keepTurn, takeTurn } from './schedule.ts';
import { isUnsettled } from './transitions.ts';

/** Covers events that reach the provider's list late. */
const OVERLAP_SECONDS = 300;
/** How far the checkpoint of an idle shop trails the database's clock. */
const MAX_LAG_MS = 86_400_000;
/** How long the reader waits for a poll, which continues after this timeout. */
const WAIT_MS = 2_000;

interface Poll {
  /** Null before the first poll. */
  readonly checkpoint: Date | null;
  /** Null if there is no payment. */
  readonly since: Date | null;
  readonly startedAt: Date;
  /** When the newest payment that was listed before this poll was created, by the provider's clock. */
  readonly listedUntil: Date | null;
  readonly handled: readonly string[];
  readonly hasUnsettled: boolean;
}

export function createFeed(
  context: Context,
  signal: AbortSignal,
): (cursor: string | undefined) => Promise<ChangePage> {
  const { pool, provider, logger } = context;
  const { keyDigest = '' } = provider;
  let polling: Promise<void> | undefined;

  async function pollIfDue(): Promise<void> {
    const events = provider.events?.bind(provider);
    if (events === undefined || !(await takeTurn(pool, 'events'))) return;
    await pool.query(SWITCH_KEY, [keyDigest]);
    await pool.query(REWIND);
    const [poll] = (await pool.query<Poll>(START_POLL)).rows;
    if (!poll?.since) return;
    const query = { since: poll.since, withPayments: poll.hasUnsettled };
    const known = new Set(poll.handled);
    const handled: string[] = [];
    let newestMs = poll.listedUntil?.getTime() ?? 0;
    for await (const page of pagesOf((cursor) => events(query, cursor), signal)) {
      if (page === undefined) return;
      handled.push(...(await handle(page.events, known)));
      for (const { createdAt } of page.events)
        if (createdAt && createdAt.getTime() > newestMs) newestMs = createdAt.getTime();
      await keepTurn(pool, 'events');
    }
    // After a restore or a switch of keys during the poll, the checkpoint must stay behind.
    await pool.query(
      `update provider_status set events_since = $1, handled_events = $2
       where events_since is not distinct from $3 and events_key = $4`,
      [nextCheckpoint(poll, newestMs), handled, poll.checkpoint, keyDigest],
    );
  }

  /** @returns the ids of the events that concern a charge. */
  async function handle(
    events: readonly ProviderEvent[],
    known: ReadonlySet<string>,
  ): Promise<readonly string[]> {
    const rows = await findByPaymentIds(
      pool,
      events.map(({ paymentId }) => paymentId),
    );
    const relevant = events.flatMap(({ id, paymentId, isPayment }) => {
      const row = rows.get(paymentId);
      return row !== undefined && (!isPayment || isUnsettled(row)) ? [{ ...row, id }] : [];
    });
    await noteChanges(
      pool,
      relevant.filter(({ id }) => !known.has(id)),
    );
    return relevant.map(({ id }) => id);
  }

  return async (cursor) => {
    polling ??= pollIfDue()
      .catch((err: unknown) => {
        if (!signal.aborted) logger.warn({ err }, "Could not list the provider's events.");
      })
      .finally(() => (polling = undefined));
    // A slow poll goes on, and a later read gets its changes.
    await within(WAIT_MS, polling).catch(() => undefined);
    return readChanges(pool, cursor);
  };
}

/**
 * Follows the provider's clock, because a database whose clock is ahead would skip events. Payments move it too.
 * Otherwise the first poll with the events of payments would list all of those since the last refund.
 *
 * @param newestMs the newest time of an event or a payment, or 0 if the provider has given none.
 */
function nextCheckpoint({ startedAt }: Poll, newestMs: number): Date {
  const nowMs = startedAt.getTime();
  const untilMs = newestMs === 0 ? nowMs : Math.min(Math.max(newestMs, nowMs - MAX_LAG_MS), nowMs);
  return new Date(untilMs - OVERLAP_SECONDS * 1_000);
}

/** The first payment's own time may be in the future. */
const FIRST_SINCE = `(
  select least(min(created_at), now()) - interval '${OVERLAP_SECONDS} s' from provider_payments having min(created_at) is not null)`;
const SINCE = `coalesce(events_since, ${FIRST_SINCE})`;

/** Stripe keeps events for 30 days. */
const OLDEST_EVENT = `now() - interval '30 days'`;

/**
 * A key that was used before resumes where it stopped. A new one may correct a wrong key, so it begins at the oldest such
 * point that Stripe still has events for. The checkpoint has only milliseconds, because a `Date` must equal it.
 */
const SWITCH_KEY = `
  update provider_status set events_key = $1, handled_events = '{}',
    events_left = events_left || jsonb_build_object(events_key, ${SINCE}),
    events_since = date_trunc('milliseconds', coalesce((events_left ->> $1)::timestamptz, least(${SINCE}, (
      select min(value::timestamptz) from jsonb_each_text(events_left) where value::timestamptz > ${OLDEST_EVENT}))))
  where events_key <> $1`;

/** A checkpoint that has lost half of its overlap was stored while the clock was ahead. What it has skipped is unknown. */
const REWIND = `
  update provider_status set events_since = date_trunc('milliseconds', greatest(${FIRST_SINCE}, ${OLDEST_EVENT}))
  where events_since > clock_timestamp() - interval '${OVERLAP_SECONDS / 2} s'`;

/** A new payment that is not pending is no reason to list all paid ones. If it stays open, the overlap covers it. */
const START_POLL = `
  select events_since as checkpoint, handled_events as handled,
    ${SINCE} as since,
    now() as "startedAt", (select listed_until from provider_checkpoint) as "listedUntil",
    exists (select from provider_payments where state in ('open', 'authorized') and payment_id is not null
      and (is_compensated or (was_pending and state = 'open')
        or created_at not between now() - interval '1 min' and clock_timestamp())) as "hasUnsettled"
  from provider_status`;
