import { WorkflowNotFoundError } from '@temporalio/client';
import type { Client } from '@temporalio/client';
import type { OrderItem } from '../../domain/order.ts';
import type { PaymentView } from '../../domain/payment-contract.ts';
import type { Amounts } from '../../domain/payment-view.ts';
import type { RecordEvidence } from '../../orders/store/order-evidence.ts';
import type { OrderRow } from '../../orders/store/order-rows.ts';
import type { RefundRow } from '../../orders/store/refund-rows.ts';
import type { Service } from '../../platform/config/config.ts';
import { withinTimeLimit } from '../../saga/internal/temporal.ts';
import { CALL_TIMEOUT_MS, callForJson } from '../service-json.ts';

/** What Temporal knows of a workflow. */
export interface WorkflowEvidence {
  readonly workflowId: string;
  readonly type: string;
  /** The workflow's status, as in the Web UI: RUNNING, COMPLETED, TERMINATED, … */
  readonly status: string;
  /** The number of runs, which is more than one after a reset. */
  readonly runs: number;
  readonly events: number;
  readonly startedAt: Date;
  readonly closedAt: Date | null;
  /** Identifies the request that started it. It takes precedence over the idempotency record. */
  readonly memo: Readonly<Record<string, unknown>>;
  /** Its outcome, if it completed. */
  readonly result: unknown;
}

export interface LedgerEntry {
  readonly kind: 'authorize' | 'charge' | 'refund' | 'reserve' | 'release' | 'void';
  readonly key: string;
  readonly orderId: string;
  /** The amount of a payment entry, in minor units. */
  readonly amount?: number;
  readonly currency?: string | null;
  /** The items of an inventory entry. */
  readonly items?: readonly OrderItem[];
  readonly createdAt?: string;
}

export interface RecordedCall {
  readonly operation: 'charge' | 'capture' | 'refund' | 'reserve' | 'release';
  readonly key: string;
  readonly effect: boolean;
  readonly status: number | null;
  readonly at: string;
}

/** What a downstream service has on record for an order. */
export interface ServiceEvidence {
  readonly ledger: readonly LedgerEntry[];
  /** The calls since the service started. Undefined if it does not list them. */
  readonly calls: readonly RecordedCall[] | undefined;
}

export interface ReportedRefund {
  readonly refundKey: string;
  readonly amount: number;
  readonly status: string;
  readonly failureCode?: string | undefined;
}

/** What `GET /charges/{key}` reports. It lists its fields one by one, so that no client secret is copied. */
export interface ChargeEvidence {
  /** The payment's state. It is undefined if the service has no such payment, or no such route. */
  readonly state?: string | undefined;
  readonly paymentId?: string | undefined;
  readonly declineCode?: string | undefined;
  readonly nextActionType?: string | undefined;
  /** All but the compensation's, including those made at the provider directly. */
  readonly refunds: readonly ReportedRefund[];
  /** The payment's view. It is undefined for a service without the capability `changes`. */
  readonly view?: PaymentView | undefined;
  /** Why the payment could not be read. */
  readonly error?: string;
}

/** The steps of the bundled services, whose ledgers can be read. */
export type BundledStep = 'payment' | 'inventory';

export interface RefundEvidence extends RefundRow {
  readonly workflow: WorkflowEvidence | undefined;
}

/** Every record of one order. */
export interface Evidence {
  readonly order: OrderRow;
  /** Other orders of the same key, newest first. */
  readonly others: readonly OrderRow[];
  readonly claims: readonly RecordEvidence[];
  /** The order's workflow, unless it has not started yet or was deleted. */
  readonly workflow: WorkflowEvidence | undefined;
  readonly repair: WorkflowEvidence | undefined;
  /** The order's refunds, oldest first. */
  readonly refunds: readonly RefundEvidence[];
  readonly charge: ChargeEvidence;
  readonly payment: ServiceEvidence;
  readonly inventory: ServiceEvidence;
}

export const entriesOf = (
  { ledger }: ServiceEvidence,
  kind: LedgerEntry['kind'],
): readonly LedgerEntry[] => ledger.filter((entry) => entry.kind === kind);

export const totalOf = (entries: readonly { readonly amount?: number }[]): number =>
  entries.reduce((sum, { amount = 0 }) => sum + amount, 0);

/** Passes no run ID, so that it finds the newest run after a reset. */
export async function readWorkflow(
  client: Client,
  workflowId: string,
): Promise<WorkflowEvidence | undefined> {
  return withinTimeLimit(client.connection, CALL_TIMEOUT_MS, async () => {
    try {
      const handle = client.workflow.getHandle(workflowId);
      const described = await handle.describe();
      const { count } = await client.workflow.count(`WorkflowId = '${workflowId}'`);
      const hasResult = described.status.name === 'COMPLETED';
      const result: unknown = hasResult
        ? await client.workflow.result(workflowId, described.runId)
        : null;
      return {
        workflowId,
        type: described.type,
        status: described.status.name,
        // Visibility lags, but the described run certainly exists.
        runs: Math.max(1, count),
        events: described.historyLength,
        startedAt: described.startTime,
        closedAt: described.closeTime ?? null,
        memo: described.memo ?? {},
        result,
      };
    } catch (error) {
      if (error instanceof WorkflowNotFoundError) return undefined;
      throw error;
    }
  });
}

/** @throws Error if the service returns no ledger. */
export async function readService(service: Service, orderId: string): Promise<ServiceEvidence> {
  const [ledger, calls] = await Promise.all([
    readLedger(service, orderId),
    listOf(service, '/calls', orderId),
  ]);
  return { ledger, calls: Array.isArray(calls) ? (calls as readonly RecordedCall[]) : undefined };
}

/** @throws Error if the service returns no ledger. */
export async function readLedger(
  service: Service,
  orderId: string,
): Promise<readonly LedgerEntry[]> {
  return ledgerOf(await listOf(service, '/ledger', orderId), service.url);
}

const listOf = (service: Service, path: string, orderId: string): Promise<unknown> =>
  callForJson(service, { method: 'GET', path: `${path}?orderId=${encodeURIComponent(orderId)}` });

/** @param json the body of `GET /ledger` at `url`. @throws Error if that is no ledger. */
export function ledgerOf(json: unknown, url: string): readonly LedgerEntry[] {
  if (json === undefined) throw new Error(`${url} shows no ledger.`);
  if (isLedger(json)) return json;
  throw new Error(`${url}/ledger did not return a list of entries with a kind and a key.`);
}

const isLedger = (value: unknown): value is readonly LedgerEntry[] =>
  Array.isArray(value) &&
  value.every((entry: Partial<LedgerEntry> | null) => [entry?.kind, entry?.key].every(isText));

const isText = (value: unknown): boolean => typeof value === 'string';

/** The provider's balance, by the ledger of a service that reports no view. */
export function amountsOfLedger(payment: ServiceEvidence): Amounts {
  const sum = (kind: 'charge' | 'refund'): number =>
    Math.round(totalOf(entriesOf(payment, kind))) || 0;
  return { charged: sum('charge'), refunded: sum('refund'), disputed: 0 };
}
