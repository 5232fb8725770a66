/**
 * Finds the payments that a database restore has lost. Nothing announces a restore, so payment adoption lists the provider's
 * payments at the start, when a row that this process knows is gone, before a compensation reports that nothing was
 * charged, and on a schedule.
 */
import { keepDoing } from '../../../util/keep-doing.ts';
import { within } from '../../../util/within.ts';
import { providerUnavailable } from '../problems.ts';
import { createAdoption } from './adoption.ts';
import type { Context } from './context.ts';
import { hasPayment, newestPaymentIds } from './payment-rows.ts';
import type { NewPayment } from './provider.ts';
import { createQueue } from './queue.ts';
import { takeTurn } from './schedule.ts';

/** How often a process looks for a restore. That reads only the database. */
const PACE = { intervalMs: 10_000, retryMs: 5_000 };
/** How long a request waits for an adoption, which continues after this timeout. */
const WAIT_MS = 5_000;
/** How long an adoption may hold up charges. */
const HEAD_START_MS = 3_000;

export interface Recovery {
  /** Adopts payments until the signal aborts. */
  run(): Promise<void>;
  /** Waits for an adoption that starts after this call. @throws Problem 503. */
  adoptLost(): Promise<void>;
  /** Adopts payments only if rows may be missing. @returns whether it did. @throws Problem 503. */
  catchUp(): Promise<boolean>;
  /** Works like `catchUp`, for a charge that is about to be created. It does not wait for a long adoption. */
  catchUpOn(charge: NewPayment): Promise<boolean>;
  /** Names a payment whose id has just been committed. If its row disappears, the database was restored. */
  remember(paymentId: string): void;
}

export function createRecovery(context: Context, signal: AbortSignal): Recovery {
  const { pool, logger } = context;
  const adoption = createAdoption(context, signal);
  const queue = createQueue<undefined>();
  let watchedIds: readonly string[] = [];
  /** The start counts as one possible loss. */
  let losses = 1;
  let recoveredLosses = 0;
  let adoptingSince: number | undefined;

  const adoptOnce = (): Promise<unknown> =>
    queue('', '', async () => {
      const knownLosses = losses;
      adoptingSince = performance.now();
      await adoption.listAndAdopt().finally(() => (adoptingSince = undefined));
      await watchNewest();
      recoveredLosses = knownLosses;
      return undefined;
    });

  async function adoptLost(): Promise<void> {
    const detail = "The service is still listing the provider's payments. Repeat the call.";
    await within(WAIT_MS, adoptOnce(), () => providerUnavailable({ detail }));
  }

  async function isBehind(): Promise<boolean> {
    const ids = watchedIds;
    for (const paymentId of ids) {
      if (await hasPayment(pool, paymentId)) continue;
      logger.warn({ paymentId }, 'A payment has lost its row: the database was restored.');
      losses += 1;
      if (watchedIds === ids) watchedIds = [];
    }
    return recoveredLosses !== losses;
  }

  /** Another process may have made the newest payment. The one watched so far is checked before it is replaced. */
  async function watchNewest(): Promise<void> {
    const previous = watchedIds;
    const newestIds = await newestPaymentIds(pool);
    await isBehind();
    if (watchedIds === previous || watchedIds.length === 0) watchedIds = newestIds;
  }

  async function catchUp(): Promise<boolean> {
    if (!(await isBehind())) return false;
    await adoptLost();
    return true;
  }

  /**
   * A search misses only the newest payments. The provider still replays their create, and the listing begins with
   * them.
   */
  async function catchUpOn(charge: NewPayment): Promise<boolean> {
    if (!(await isBehind())) return false;
    const spentMs = adoptingSince === undefined ? 0 : performance.now() - adoptingSince;
    const stillListing = new Error('The listing has used up its head start');
    try {
      await within(Math.max(HEAD_START_MS - spentMs, 0), adoptOnce(), () => stillListing);
      return true;
    } catch (error) {
      if (error !== stillListing) throw error;
    }
    if (await adoption.searchAndAdopt(charge)) return true;
    const isNewInstall = losses === 1 && !(await adoption.hasCheckpoint());
    if (!isNewInstall) await adoptLost();
    return true;
  }

  async function adoptIfDue(): Promise<void> {
    await watchNewest();
    if (recoveredLosses !== losses || (await takeTurn(pool, 'payments'))) await adoptOnce();
  }

  const onError = (err: unknown): void => {
    if (!signal.aborted) logger.warn({ err }, "Could not list the provider's payments.");
  };
  return {
    run: () => keepDoing(adoptIfDue, PACE, onError, signal),
    adoptLost,
    catchUp,
    catchUpOn,
    remember: (paymentId) => void (watchedIds = [paymentId]),
  };
}
