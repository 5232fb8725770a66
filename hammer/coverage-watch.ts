/**
 * Forecasts a run's coverage while it goes on. It applies the final rules to the journal so far, and to a snapshot of
 * the orders and ledgers. The verdict never uses the forecast.
 */
import type { Client } from '@temporalio/client';
import { AUDIT_DIFFERENCES, missingInRun } from './checks/coverage.ts';
import { MONEY_KEPT } from './checks/facts.ts';
import type { ClientOrder, Clients } from './clients.ts';
import { AS_WORKER } from '../test/support/downstream.ts';
import type { FaultControl } from '../test/support/downstream.ts';
import { WORKFLOW_TYPES } from './faults/workflows.ts';
import { ask } from '../test/support/send.ts';
import type { Entry, InventoryLine, Journal, OrderDocument, PaymentLine } from './journal.ts';
import type { RefundDocument } from './journal.ts';
import type { Operator } from './operator.ts';
import type { Product } from './product.ts';
import { readRefunds } from './refund-operator.ts';
import { pause } from './pause.ts';

/** A snapshot reads every order, which takes CPU from the product. */
const INTERVAL_MS = 5_000;

interface Sources {
  readonly product: Product;
  readonly payment: FaultControl;
  readonly inventory: FaultControl;
  readonly temporal: Client;
  readonly clients: Clients;
}

interface OrderPage {
  readonly orders: readonly OrderDocument[];
  readonly nextCursor: string | null;
}

export interface CoverageWatch {
  /** The cases that the last snapshot lacked. */
  readonly missing: () => readonly string[];
  /** Takes a snapshot now. */
  readonly update: () => Promise<void>;
  /** Takes snapshots until the signal aborts. */
  readonly watch: (signal: AbortSignal) => Promise<void>;
}

/** A source that is down keeps its last known state, so a fault never makes a snapshot fail. */
export function createCoverageWatch(
  { product, payment, inventory, temporal, clients }: Sources,
  journal: Journal,
  operator: Pick<Operator, 'leavesKept'>,
): CoverageWatch {
  const { stripe, shop } = product;
  const documents = new Map<string, OrderDocument>();
  const refunds = new Map<string, readonly RefundDocument[]>();
  const workflowTypes = new Set<string>();
  let money: readonly PaymentLine[] = [];
  let goods: readonly InventoryLine[] = [];
  let missing = forecast();

  async function update(): Promise<void> {
    await Promise.all([
      readOrders(),
      readRefundsOfCancelled(),
      readLedgers(),
      readWorkflowTypes(),
      payment.calls(),
      inventory.calls(),
    ]);
    missing = forecast();
  }

  async function readOrders(): Promise<void> {
    const headers = { authorization: `Bearer ${product.tokenOf('operator')}` };
    let cursor: string | null = '';
    while (cursor !== null) {
      const url: string = `${product.apis[0]}/orders?limit=100&cursor=${cursor}`;
      const page = await ask<OrderPage>(url, { headers });
      for (const document of page?.orders ?? []) documents.set(document.orderId, document);
      cursor = page?.nextCursor ?? null;
    }
  }

  /** The only refunds that a rule needs are an operator's, of money that a cancelled order has kept. */
  async function readRefundsOfCancelled(): Promise<void> {
    for (const { orderId, failedRefunds } of stripe?.changes() ?? []) {
      const isCancelled = documents.get(orderId)?.status === 'cancelled';
      if (!isCancelled || failedRefunds.length === 0 || !clients.refunds.keys.has(orderId))
        continue;
      const listed = await readRefunds(product, `/orders/${orderId}/refunds`);
      if (listed !== undefined) refunds.set(orderId, listed);
    }
  }

  async function readLedgers(): Promise<void> {
    const read = <Line>(url: string): Promise<Line[] | undefined> =>
      ask<Line[]>(`${url}/ledger`, { headers: AS_WORKER });
    money = stripe?.ledger() ?? (await read<PaymentLine>(product.payment)) ?? money;
    goods = (await read<InventoryLine>(product.inventory)) ?? goods;
  }

  async function readWorkflowTypes(): Promise<void> {
    for (const type of WORKFLOW_TYPES.filter((one) => !workflowTypes.has(one))) {
      const found = await temporal.workflow
        .count(`WorkflowType = '${type}'`)
        .catch(() => undefined);
      if (found !== undefined && found.count > 0) workflowTypes.add(type);
    }
  }

  function forecast(): readonly string[] {
    const snapshot: Entry[] = [
      ...[...documents.values()].map(entryOf),
      { type: 'payment-ledger', lines: money },
      { type: 'inventory-ledger', lines: goods },
      { type: 'provider-changes', changes: stripe?.changes() ?? [] },
    ];
    if (shop) snapshot.push({ type: 'step-ledger', lines: shop.lines });
    const all = missingInRun({
      journal: [...journal, ...snapshot.map((entry) => ({ ...entry, atMs: 0 }))],
      orders: clients.orders.map(withKnownOutcome),
      calls: [...payment.seen(), ...inventory.seen()],
      workflowTypes,
      stripe,
    });
    // The audit runs last, and the hammer plants its differences.
    return all.filter((what) => what !== AUDIT_DIFFERENCES);
  }

  /** Kept money counts only if the operator leaves it, because the rest is gone by the end. */
  function entryOf(document: OrderDocument): Entry {
    const { orderId } = document;
    const attention = document.attention.filter(
      (one) => one !== MONEY_KEPT || operator.leavesKept(orderId),
    );
    return {
      type: 'order',
      orderId,
      tenant: 'operator',
      status: 200,
      statusForOthers: 404,
      document: { ...document, attention },
      refunds: refunds.get(orderId) ?? [],
    };
  }

  /** A client that has left gets its 201 only when every key is sent again. */
  function withKnownOutcome(order: ClientOrder): ClientOrder {
    const [orderId = ''] = order.orderIds;
    if (documents.get(orderId)?.status !== 'confirmed') return order;
    return { ...order, final: { status: 201, headers: {}, body: '' } };
  }

  return {
    missing: () => missing,
    update,
    watch: async (signal) => {
      while (!signal.aborted) {
        await update();
        await pause(INTERVAL_MS, signal);
      }
    },
  };
}
