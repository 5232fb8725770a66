/** Runs `explain`'s comparison on a page of orders. */
import { setTimeout as sleep } from 'node:timers/promises';
import pLimit from 'p-limit';
import { formatMoney } from '../../domain/money.ts';
import { amountsOfView } from '../../domain/payment-view.ts';
import { detailsOf } from '../../orders/steps.ts';
import type { OrderRow } from '../../orders/store/order-rows.ts';
import { contradictionsIn, MAX_READS, REREAD_AFTER_MS } from '../evidence/contradictions.ts';
import { amountsOfLedger, ledgerOf, totalOf } from '../evidence/evidence.ts';
import type {
  BundledStep,
  ChargeEvidence,
  Evidence,
  ServiceEvidence,
} from '../evidence/evidence.ts';
import { parsedFrom } from '../read-from.ts';
import type { ReadCharge } from './charges.ts';
import { findingFor } from './finding.ts';
import type { Finding } from './finding.ts';
import type { AuditedOrders } from './orders.ts';
import type { Read } from './retrying-reader.ts';
import { amountsOfListed } from './listed-payments.ts';
import type { Payment } from './listed-payments.ts';
import { unpaidResolves } from './resolve-findings.ts';

/** Leaves most of a service's 20 database connections to checkout. */
const CONCURRENCY = 6;

/** These expire within days, so the audit leaves them to `explain`. */
const UNREAD = { others: [], claims: [], workflow: undefined, repair: undefined } as const;

export interface Sources extends Readonly<Record<BundledStep, Read>> {
  readonly orders: AuditedOrders;
  readonly readCharge: ReadCharge;
  readonly signal: AbortSignal;
  /** The audit calls this once per order, after its first read. */
  readonly onRead: () => void;
}

/** @param listed the provider's payments by order ID, as far as they are known. */
export type Compare = (
  orders: readonly OrderRow[],
  listed: ReadonlyMap<string, Payment>,
) => Promise<Finding[]>;

export function createComparison(sources: Sources): Compare {
  const limit = pLimit(CONCURRENCY);
  /** Their reads have been repeated for long enough. */
  const unreadableIds = new Set<string>();

  async function readLedger(name: BundledStep, { id, tenant }: OrderRow): Promise<ServiceEvidence> {
    const json = await sources[name](`/ledger?orderId=${encodeURIComponent(id)}`, 0, tenant);
    return { ledger: parsedFrom(name, () => ledgerOf(json, name)), calls: undefined };
  }

  /** Reads in the order that `explain` does, and for its reasons. */
  async function read(
    orders: readonly OrderRow[],
    listed: ReadonlyMap<string, Payment>,
    isFirst: boolean,
  ): Promise<Finding[]> {
    const records = await limit.map(orders, async (order) => {
      const untouched = isFirst ? untouchedCharge(order, listed.get(order.id)) : undefined;
      const charge = untouched ?? (await sources.readCharge(order));
      if (charge.error !== undefined) unreadableIds.add(order.id);
      const [payment, inventory] = await Promise.all([
        readLedger('payment', order),
        readLedger('inventory', order),
      ]);
      if (isFirst) sources.onRead();
      return { order, charge, payment, inventory };
    });
    const refundsOf = await sources.orders.refundsOf(orders);
    return records.map((one) => {
      const refunds = (refundsOf.get(one.order.id) ?? []).map((row) => ({
        ...row,
        workflow: undefined,
      }));
      return findingOf({ ...UNREAD, ...one, refunds }, listed.get(one.order.id));
    });
  }

  return async (orders, listed) => {
    const findings = new Map((await read(orders, listed, true)).map((one) => [one.orderId, one]));
    for (let reads = 1; reads < MAX_READS; reads += 1) {
      const ids = orders
        .map(({ id }) => id)
        .filter((id) => !unreadableIds.has(id) && findings.get(id)?.differences.length);
      if (ids.length === 0) break;
      await sleep(REREAD_AFTER_MS, undefined, { signal: sources.signal });
      for (const one of await read(await sources.orders.byIds(ids), listed, false))
        findings.set(one.orderId, one);
    }
    return orders.flatMap((order) => {
      const finding = findings.get(order.id);
      return finding ? withListedRefunds(finding, order, listed.get(order.id)) : [];
    });
  };
}

/** Most payments were charged and left alone. The provider's list says all there is to know about those. */
function untouchedCharge(
  { status, money }: OrderRow,
  payment: Payment | undefined,
): ChargeEvidence | undefined {
  // The list does not show a refund that has failed.
  const expectsNoRefund =
    status === 'confirmed' && money.amountRefunded + money.amountPending === 0;
  if (payment === undefined || !expectsNoRefund) return undefined;
  const { paymentId, chargeKey, amountCharged, amountRefunded, amountPending, dispute } = payment;
  if (amountCharged === 0 || amountRefunded + amountPending > 0 || dispute !== null)
    return undefined;
  const view = { version: 0, state: 'charged', amountCharged, providerRefunds: [], dispute };
  return {
    state: view.state,
    paymentId: paymentId === chargeKey ? undefined : paymentId,
    refunds: [],
    view,
  };
}

function findingOf(evidence: Evidence, listed: Payment | undefined): Finding {
  const { order, charge } = evidence;
  if (charge.error !== undefined) {
    const { paymentId } = detailsOf(order.steps ?? []);
    return findingFor(order, paymentId, amountsOfListed(listed), [
      `its payment cannot be read: ${charge.error}`,
    ]);
  }
  const amounts = charge.view ? amountsOfView(charge.view) : amountsOfLedger(evidence.payment);
  // A ledger may lack the refunds from the provider's dashboard.
  const atProvider = charge.view === undefined && listed ? amountsOfListed(listed) : amounts;
  const differences = [...contradictionsIn(evidence), ...unpaidResolves(evidence, atProvider)];
  return withListed(findingFor(order, charge.paymentId, amounts, differences), listed);
}

/** The service keeps a refund that the provider no longer lists. @param before the order as it was before the list was read. */
function withListedRefunds(
  finding: Finding,
  before: OrderRow,
  listed: Payment | undefined,
): Finding {
  const seen = before.payment?.view.providerRefunds.filter(({ status }) => status === 'succeeded');
  const recorded = Math.min(finding.refunded, seen ? totalOf(seen) : before.money.amountRefunded);
  if (listed === undefined || listed.amountRefunded + listed.amountPending >= recorded)
    return finding;
  const difference = `the order has refunds of ${recorded}, and the provider has refunded ${listed.amountRefunded}`;
  return {
    ...finding,
    refunded: listed.amountRefunded,
    differences: [...finding.differences, difference],
  };
}

/** The service does not ask the provider again about a declined or voided payment. The list was read first, and a charge only grows. */
function withListed(finding: Finding, listed: Payment | undefined): Finding {
  if (listed === undefined || listed.amountCharged <= finding.charged) return finding;
  const [paid, known] = [listed.amountCharged, finding.charged].map((amount) =>
    formatMoney(amount, listed.currency),
  );
  const difference = `the provider has charged ${paid}, but the payment service knows of ${known}`;
  return {
    ...finding,
    charged: listed.amountCharged,
    refunded: Math.max(finding.refunded, listed.amountRefunded),
    differences: [...finding.differences, difference],
  };
}
