/**
 * Finds the payments that a database restore has lost. Nothing announces a restore, so a sweep lists the provider's
 * payments since the checkpoint and adopts those without a row. It runs at the start, every minute, before a
 * compensation reports that nothing was charged, and when a row that this process knows is gone.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { keepDoing } from '../../../util/keep-doing.js';
import { providerUnavailable } from '../problems.js';
import { alert } from './alerts.js';
import type { Context } from './context.js';
import {
  adoptPayment,
  findPayments,
  hasPayment,
  newestPaymentId,
  StaleRow,
} from './payment-rows.js';
import type { PaymentRow } from './payment-rows.js';
import { unknownOutcome } from './provider-errors.js';
import type { PaymentPage, ProviderPayment } from './provider.js';
import { createQueue } from './queue.js';
import { observe } from './transitions.js';

const PACE = { intervalMs: 60_000, retryMs: 5_000 };
/** Covers payments that reach the provider's list late. */
const OVERLAP_MS = 120_000;
/** How far back a database without a checkpoint looks. */
const FIRST_SWEEP_MS = 7 * 86_400_000;
/** At most 10 pages a second. Stripe allows 25 calls per endpoint. */
const PAGE_PAUSE_MS = 100;
const PAGE_RETRIES = 6;
/** How long a request waits for a sweep, which continues after this timeout. */
const WAIT_MS = 5_000;

export interface Recovery {
  /** Sweeps until the signal aborts. */
  run(): Promise<void>;
  /** Waits for a sweep that starts after this call. @throws Problem 503. */
  sweep(): Promise<void>;
  /** Sweeps only if rows may be missing. @returns whether it did. @throws Problem 503. */
  catchUp(): Promise<boolean>;
  /** Names a payment whose id has just been committed. If its row disappears, the database was restored. */
  remember(paymentId: string): void;
}

export function createRecovery(context: Context, signal: AbortSignal): Recovery {
  const { pool, provider, logger } = context;
  const queue = createQueue<undefined>();
  const reported = new Set<string>();
  let lastPaymentId: string | undefined;
  /** The start counts as one possible loss. */
  let losses = 1;
  let recoveredLosses = 0;

  const sweepOnce = (): Promise<void> => queue('', '', listAndAdopt).then(() => undefined);

  async function sweep(): Promise<void> {
    const late = sleep(WAIT_MS, true, { ref: false });
    if ((await Promise.race([sweepOnce(), late])) !== true) return;
    const detail = "The service is still listing the provider's payments. Repeat the call.";
    throw providerUnavailable({ detail });
  }

  async function catchUp(): Promise<boolean> {
    const paymentId = lastPaymentId;
    if (paymentId !== undefined && !(await hasPayment(pool, paymentId))) {
      logger.warn({ paymentId }, 'A payment has lost its row: the database was restored.');
      losses += 1;
      if (lastPaymentId === paymentId) lastPaymentId = undefined;
    }
    if (recoveredLosses === losses) return false;
    await sweep();
    return true;
  }

  async function listAndAdopt(): Promise<undefined> {
    const knownLosses = losses;
    const checkpoint = await readCheckpoint();
    const since = new Date((checkpoint?.getTime() ?? Date.now() - FIRST_SWEEP_MS) - OVERLAP_MS);
    // A charge may have left unconfirmed payments besides its real one, so those come last.
    const unconfirmed: ProviderPayment[] = [];
    let newest: Date | undefined;
    let cursor: string | undefined;
    do {
      const page = await listPage(since, cursor);
      unconfirmed.push(...page.payments.filter(({ status }) => status === 'created'));
      await adopt(page.payments.filter(({ status }) => status !== 'created'));
      if (page.newest !== undefined && page.newest > (newest ?? since)) newest = page.newest;
      cursor = page.next;
    } while (cursor !== undefined);
    await adopt(unconfirmed);
    await moveCheckpoint(checkpoint, newest);
    // Another process may have made the newest payment.
    const previous = lastPaymentId;
    const newestId = await newestPaymentId(pool);
    if (lastPaymentId === previous) lastPaymentId = newestId;
    recoveredLosses = knownLosses;
    return undefined;
  }

  /** A long listing survives a rate limit, instead of starting over. */
  async function listPage(since: Date, cursor: string | undefined): Promise<PaymentPage> {
    if (cursor === undefined) return provider.list(since).catch(unknownOutcome);
    for (let retries = 0; ; retries += 1) {
      await sleep(PAGE_PAUSE_MS * 2 ** retries, undefined, { signal });
      try {
        return await provider.list(since, cursor);
      } catch (error) {
        if (retries === PAGE_RETRIES) unknownOutcome(error);
      }
    }
  }

  async function adopt(payments: readonly ProviderPayment[]): Promise<void> {
    if (payments.length === 0) return;
    const keys = payments.map(({ chargeKey }) => chargeKey);
    const rows = new Map((await findPayments(pool, keys)).map((row) => [row.chargeKey, row]));
    for (const payment of payments) await adoptOne(payment, rows.get(payment.chargeKey));
  }

  async function adoptOne(payment: ProviderPayment, known: PaymentRow | undefined): Promise<void> {
    const { id: paymentId, orderId, chargeKey, status } = payment;
    const row = known?.paymentId ? undefined : await adoptPayment(pool, payment);
    if (row !== undefined) {
      if (known === undefined) logger.info({ orderId, paymentId }, 'Adopted a payment.');
      await observe(context, row, payment).catch((error: unknown) => {
        if (!(error instanceof StaleRow)) throw error;
      });
      return;
    }
    const [current] = known?.paymentId ? [known] : await findPayments(pool, [chargeKey]);
    const isUnexpected =
      current?.paymentId === paymentId
        ? status === 'paid' && (current.state === 'voided' || current.state === 'declined')
        : status === 'paid' || status === 'authorized' || status === 'pending';
    if (!isUnexpected || reported.has(paymentId)) return;
    reported.add(paymentId);
    alert(logger, 'unexpected-payment', { orderId, paymentId, status });
  }

  async function readCheckpoint(): Promise<Date | undefined> {
    const sql = 'select listed_until as at from provider_checkpoint';
    return (await pool.query<{ at: Date }>(sql)).rows[0]?.at;
  }

  async function moveCheckpoint(from: Date | undefined, to = from): Promise<void> {
    if (to === undefined) return;
    const { rowCount } = await (from === undefined
      ? pool.query(
          'insert into provider_checkpoint (listed_until) values ($1) on conflict do nothing',
          [to],
        )
      : pool.query(
          'update provider_checkpoint set listed_until = greatest(listed_until, $1) where listed_until >= $2',
          [to, from],
        ));
    if (from === undefined || rowCount === 1) return;
    unknownOutcome(new Error('The database was restored during a sweep.'));
  }

  const onError = (err: unknown): void => {
    if (!signal.aborted) logger.warn({ err }, "Could not list the provider's payments.");
  };
  return {
    run: () => keepDoing(sweepOnce, PACE, onError, signal),
    sweep,
    catchUp,
    remember: (paymentId) => void (lastPaymentId = paymentId),
  };
}
