/** The end of a run's money: waits for the orders to follow the provider, and has `order-saga audit` judge them. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { groupBy, isDashboardRefund, isResolved, paidOutsideOf } from './checks/facts.ts';
import { moneyFlaws, providerMoney } from './checks/money.ts';
import { eventsOwed } from './checks/webhooks.ts';
import type { Clients } from './clients.ts';
import { inParallel, readPayments } from './collect.ts';
import type { AuditRow, AuditRun, Recorder } from './journal.ts';
import type { Product } from './product.ts';
import type { Receiver } from './receiver.ts';
import { readOrder, readRefunds } from './refund-operator.ts';
import { tryUntil } from '../test/support/until.ts';

/** The change feed is read every few seconds, and a delivery whose worker died waits for 30 s. */
const TIMEOUT_MS = 120_000;

/**
 * Also waits for staff to end each debt. It only reads, so that it does none of the change feed's work. The checker names
 * what is still wrong afterwards.
 */
export async function untilMirrored(
  product: Product,
  clients: Clients,
  receiver: Receiver,
): Promise<void> {
  const isMirrored = async (): Promise<boolean> => {
    const { lines, changes } = await readPayments(product);
    const moneyOf = providerMoney(lines, changes);
    const changed = new Set([
      ...[...changes, ...lines.filter(isDashboardRefund)].map(({ orderId }) => orderId),
      ...clients.refunds.keys.keys(),
    ]);
    await inParallel([...changed], async (orderId) => {
      const document = await readOrder(product, orderId);
      const refunds = await readRefunds(product, `/orders/${orderId}/refunds`);
      if (document === undefined || refunds === undefined) return;
      const failed = changes.find((one) => one.orderId === orderId)?.failedRefunds ?? [];
      const isDone =
        moneyFlaws(document, moneyOf(orderId), paidOutsideOf(refunds)).length === 0 &&
        failed.every(({ id }) =>
          // A resolved refund names only one of its parts.
          refunds.some(
            (one) => (one.providerRefundId === id || isResolved(one)) && one.status === 'failed',
          ),
        ) &&
        refunds.every(({ status }) => status !== 'pending') &&
        eventsOwed(document, refunds).every(receiver.has);
      if (isDone) changed.delete(orderId);
    });
    return changed.size === 0;
  };
  await tryUntil(isMirrored, TIMEOUT_MS, 2_000);
}

/** Each one starts a process. */
const EXPLAINED_PER_ACTION = 2;

/** Explains some orders for each way in which a stop or a hold has ended. */
export async function runExplain(product: Product, recorder: Recorder): Promise<void> {
  const actions = recorder.entries.filter((entry) => entry.type === 'action');
  const ends = actions.filter(({ action }) =>
    /^holds|^withdrawals|in addition|sum of two/.test(action),
  );
  const sample = [...groupBy(ends, ({ action }) => action).values()].flatMap((all) =>
    all.slice(0, EXPLAINED_PER_ACTION).map(({ orderId }) => orderId),
  );
  for (const orderId of new Set(sample)) {
    const { exitCode, out } = await product.command(['explain', orderId]);
    recorder.record({ type: 'explain', orderId, exitCode, out });
  }
}

/**
 * With Stripe, the audit gets something to find: while the workers are paused and no event is sent, three payments
 * change and another program makes two.
 */
export async function runAudit(
  product: Product,
  clients: Clients,
  recorder: Recorder,
  since: Date,
): Promise<void> {
  const signalWorkers = (signal: NodeJS.Signals): Promise<unknown> =>
    Promise.all([product.signal('worker', signal), product.signal('worker2', signal)]);
  await signalWorkers('SIGSTOP');
  try {
    const foreignPayments = product.stripe?.changeUnnoticed(clients.ended()) ?? [];
    const csv = join(product.folder, 'audit.csv');
    // The fake has no rate limit.
    const options = [
      '--from',
      since.toISOString().slice(0, 10),
      '--rate',
      '500',
      '--csv',
      csv,
      '--json',
    ];
    const { exitCode, out } = await product.command(['audit', ...options]);
    const { totals } = JSON.parse(out) as Partial<AuditRun>;
    if (totals === undefined) throw new Error(`The audit failed: ${out.slice(-500)}`);
    const rows = rowsOf(await readFile(csv, 'utf8'));
    recorder.record({
      type: 'audit',
      exitCode,
      rows,
      totals,
      foreignPayments,
      ...(await readPayments(product)),
    });
  } finally {
    await signalWorkers('SIGCONT');
  }
}

/** In a run, only the last column can have a comma. */
function rowsOf(csv: string): AuditRow[] {
  const [names = [], ...rows] = csv
    .trim()
    .split('\r\n')
    .map((line) => line.split(','));
  return rows.map((cells) => {
    const cell = (name: string): string => cells[names.indexOf(name)] ?? '';
    return {
      orderId: cell('order_id'),
      paymentId: cell('payment_id'),
      status: cell('status'),
      charged: Number(cell('charged')),
      refunded: Number(cell('refunded')),
      disputed: Number(cell('disputed')),
      differences: cells.slice(names.indexOf('differences')).join(),
    };
  });
}
