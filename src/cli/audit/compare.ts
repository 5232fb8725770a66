/** Runs `explain`'s comparison on a page of orders. */
import { setTimeout as sleep } from 'node:timers/promises';
import pLimit from 'p-limit';
import { rulesOutRefunds } from '../../domain/dispute.js';
import { formatMoney } from '../../domain/money.js';
import type { OrderRow } from '../../orders/store/order-rows.js';
import { reasonOf } from '../../util/reason-of.js';
import { chargeEvidenceOf, chargePath } from '../explain/charge.js';
import { contradictionsIn, MAX_READS, REREAD_AFTER_MS } from '../explain/contradictions.js';
import { entriesOf, ledgerOf, totalOf } from '../explain/evidence.js';
import type {
  BundledStep,
  ChargeEvidence,
  Evidence,
  ServiceEvidence,
} from '../explain/evidence.js';
import { unreadable } from '../read-from.js';
import type { Amounts, Finding } from './finding.js';
import { DEFAULT_RATE } from './options.js';
import type { AuditedOrders } from './orders.js';
import type { Read } from './patient-reader.js';
import type { Payment } from './payments.js';

/** Leaves most of a service's 20 database connections to checkout. */
const CONCURRENCY = 6;

/** These expire within days, so the audit leaves them to `explain`. */
const UNREAD = { others: [], claims: [], workflow: undefined, repair: undefined } as const;

export interface Sources extends Readonly<Record<BundledStep, Read>> {
  readonly orders: AuditedOrders;
  /** The most charges to read per second. Undefined limits only a service that has a provider. */
  readonly rate: number | undefined;
  readonly signal: AbortSignal;
  /** Called once per order, after its first read. */
  readonly onRead: () => void;
}

/** @param listed the provider's payments by order ID, as far as they are known. */
export type Compare = (
  orders: readonly OrderRow[],
  listed: ReadonlyMap<string, Payment>,
) => Promise<Finding[]>;

export function createComparison(sources: Sources): Compare {
  const limit = pLimit(CONCURRENCY);
  let { rate } = sources;

  async function readCharge({ id, tenant }: OrderRow): Promise<ChargeEvidence> {
    const json = await sources.payment(
      chargePath(id),
      rate === undefined ? 0 : 1_000 / rate,
      tenant,
    );
    const charge = parsed('payment', () => chargeEvidenceOf(json));
    // Only a provider gives a payment an ID of its own.
    if (charge.paymentId !== undefined) rate ??= DEFAULT_RATE;
    return charge;
  }

  async function readLedger(name: BundledStep, { id, tenant }: OrderRow): Promise<ServiceEvidence> {
    const json = await sources[name](`/ledger?orderId=${encodeURIComponent(id)}`, 0, tenant);
    return { ledger: parsed(name, () => ledgerOf(json, name)), calls: undefined };
  }

  /** Reads in the order that `explain` does, and for its reasons. */
  async function read(
    orders: readonly OrderRow[],
    listed: ReadonlyMap<string, Payment>,
    isFirst: boolean,
  ): Promise<Finding[]> {
    const records = await limit.map(orders, async (order) => {
      const untouched = isFirst ? untouchedCharge(order, listed.get(order.id)) : undefined;
      const charge = untouched ?? (await readCharge(order));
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
      return withListed(findingOf({ ...UNREAD, ...one, refunds }), listed.get(one.order.id));
    });
  }

  return async (orders, listed) => {
    const findings = new Map((await read(orders, listed, true)).map((one) => [one.orderId, one]));
    for (let reads = 1; reads < MAX_READS; reads += 1) {
      const ids = orders.map(({ id }) => id).filter((id) => findings.get(id)?.differences.length);
      if (ids.length === 0) break;
      await sleep(REREAD_AFTER_MS, undefined, { signal: sources.signal });
      for (const one of await read(await sources.orders.byIds(ids), listed, false))
        findings.set(one.orderId, one);
    }
    return [...findings.values()];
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

function findingOf(evidence: Evidence): Finding {
  const { order, charge } = evidence;
  return {
    order,
    orderId: order.id,
    paymentId: charge.paymentId ?? null,
    currency: order.input.currency,
    createdAt: order.createdAt,
    ...amountsOf(evidence),
    differences: contradictionsIn(evidence),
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

/** By the provider's view, or by the ledger of a service that reports none. */
function amountsOf({ charge: { view }, payment }: Evidence): Amounts {
  if (view === undefined) {
    const sum = (kind: 'charge' | 'refund'): number =>
      Math.round(totalOf(entriesOf(payment, kind))) || 0;
    return { charged: sum('charge'), refunded: sum('refund'), disputed: 0 };
  }
  return {
    charged: view.amountCharged,
    refunded: totalOf(view.providerRefunds.filter(({ status }) => status === 'succeeded')),
    disputed: rulesOutRefunds(view.dispute) ? (view.dispute?.amount ?? 0) : 0,
  };
}

function parsed<T>(source: string, parse: () => T): T {
  try {
    return parse();
  } catch (error) {
    throw unreadable(source, reasonOf(error));
  }
}
