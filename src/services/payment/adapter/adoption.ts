/** Lists the provider's payments since the checkpoint, and adopts those without a row. */
import { alert } from './alerts.ts';
import { noteChanges } from './change-rows.ts';
import type { Context } from './context.ts';
import { pagesOf } from './pages.ts';
import { adoptPayment, findPayments, StaleRow } from './payment-rows.ts';
import type { PaymentRow } from './payment-rows.ts';
import { unknownOutcome } from './provider-errors.ts';
import type { NewPayment, ProviderPayment } from './provider.ts';
import { keepTurn } from './schedule.ts';
import { observe } from './transitions.ts';

/** Covers payments that reach the provider's list late. */
const OVERLAP_MS = 120_000;
/** How far back a database without a checkpoint looks. */
const FIRST_ADOPTION_MS = 7 * 86_400_000;

export interface Adoption {
  listAndAdopt(): Promise<void>;
  /** Adopts the payments of one charge, and of its key digest. @returns false if the provider has no search. */
  searchAndAdopt(charge: NewPayment): Promise<boolean>;
  /** Whether a listing has ever finished on this database. */
  hasCheckpoint(): Promise<boolean>;
}

/** A charge may have left unconfirmed payments besides its real one, so those are adopted last. */
const isUnconfirmed = ({ status }: ProviderPayment): boolean => status === 'created';
const isConfirmed = (payment: ProviderPayment): boolean => !isUnconfirmed(payment);

export function createAdoption(context: Context, signal: AbortSignal): Adoption {
  const { pool, provider, logger } = context;
  const reported = new Set<string>();

  async function listAndAdopt(): Promise<void> {
    const checkpoint = await readCheckpoint();
    const since = new Date((checkpoint?.getTime() ?? Date.now() - FIRST_ADOPTION_MS) - OVERLAP_MS);
    const unconfirmed: ProviderPayment[] = [];
    let newest: Date | undefined;
    for await (const page of pagesOf((cursor) => provider.list(since, cursor), signal)) {
      unconfirmed.push(...page.payments.filter(isUnconfirmed));
      await adopt(page.payments.filter(isConfirmed));
      if (page.newest !== undefined && page.newest > (newest ?? since)) newest = page.newest;
      await keepTurn(pool, 'payments');
    }
    await adopt(unconfirmed);
    await moveCheckpoint(checkpoint, newest);
  }

  async function searchAndAdopt({ chargeKey, keyDigest }: NewPayment): Promise<boolean> {
    const found = await provider.search?.(chargeKey, keyDigest).catch(unknownOutcome);
    if (found === undefined) return false;
    await adopt(found.filter(isConfirmed));
    await adopt(found.filter(isUnconfirmed));
    return true;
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
      // Its events may have been passed over while no row had its id.
      if (known === undefined || isConfirmed(payment)) await noteChanges(pool, [row]);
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
    unknownOutcome(new Error('The database was restored during payment adoption.'));
  }

  const hasCheckpoint = async (): Promise<boolean> => (await readCheckpoint()) !== undefined;
  return { listAndAdopt, searchAndAdopt, hasCheckpoint };
}
