import { responseOf } from '../../orders/responses.ts';
import type { SagaRow } from '../../saga/postgres/index.ts';
import type { OrderRow } from '../../orders/store/order-rows.ts';
import { isFinal, repairWorkflowId } from '../../saga/model/index.ts';
import type { SagaOutcome } from '../../saga/model/index.ts';
import { balanceContradictions } from './balance-contradictions.ts';
import type { Evidence, WorkflowEvidence } from './evidence.ts';
import { ledgerContradictions } from './ledger-contradictions.ts';
import { mirrorContradictions } from './mirror-contradictions.ts';
import { refundContradictions } from './refund-contradictions.ts';
import { returnContradictions } from './return-contradictions.ts';
import { stepContradictions } from './step-contradictions.ts';

/** If an order ends while its records are read, they can disagree. So a contradiction causes another read. */
export const MAX_READS = 3;
export const REREAD_AFTER_MS = 500;

/**
 * Lists the disagreements between an order's records.
 *
 * An open order is checked against the invariants. An order that has ended is also checked against its outcome.
 */
export function contradictionsIn(evidence: Evidence): readonly string[] {
  return [
    ...recordContradictions(evidence),
    ...workflowContradictions(evidence),
    ...ledgerContradictions(evidence),
    ...balanceContradictions(evidence),
    ...refundContradictions(evidence),
    ...mirrorContradictions(evidence),
    ...returnContradictions(evidence),
    ...stepContradictions(evidence),
  ];
}

/** The outcome in the order's row. Undefined while the order is open. */
function outcomeOf({ status, reason }: OrderRow): SagaOutcome | undefined {
  if (status === 'confirmed') return { answerVersion: 1, status };
  if (status === 'cancelled' && reason !== null) return { answerVersion: 1, status, reason };
  return undefined;
}

function recordContradictions({ order, others, claims }: Evidence): readonly string[] {
  const found: string[] = [];
  if (claims.length > 1) found.push(`${claims.length} idempotency records name this order`);
  const overlapping = others.filter((other) => overlap(order, other));
  for (const other of overlapping) {
    found.push(`the key made a second order before it expired, ${other.id}`);
  }
  const outcome = outcomeOf(order);
  for (const record of claims) {
    if (record.workflowId !== order.workflowId) {
      found.push(
        `the idempotency record names the workflow ${record.workflowId}, the order ${order.workflowId}`,
      );
    }
    if ((record.status === 'completed') !== (outcome !== undefined)) {
      found.push(`the idempotency record is ${record.status}, and the order is ${order.status}`);
      continue;
    }
    if (outcome === undefined) continue;
    const response = responseOf(
      outcome,
      order.id,
      order.workflowId,
      order.input,
      order.steps ?? [],
    );
    if (record.answerStatus !== response.status || record.answerBody !== response.body) {
      found.push(
        `the stored response, ${record.answerStatus ?? 'none'}, is not that of the order’s outcome, ${response.status}`,
      );
    }
  }
  return found;
}

/** A key can be reused only after it expires, so the older order must have ended before the newer one was placed. */
function overlap(one: OrderRow, other: OrderRow): boolean {
  const [older, newer] = one.createdAt < other.createdAt ? [one, other] : [other, one];
  return !isFinal(older.status) || older.updatedAt > newer.createdAt;
}

function workflowContradictions(evidence: Evidence): readonly string[] {
  const { order, claims, workflow, repair } = evidence;
  const { orderId } = order.input;
  const found: string[] = [];
  const [record] = claims;
  // All orders of a reused key share one workflow ID, and Temporal describes the newest.
  const isOfThisOrder = workflow?.memo['resourceId'] === orderId;
  const isOfAnother = evidence.others.some((other) => other.id === workflow?.memo['resourceId']);
  if (workflow !== undefined && !isOfThisOrder && !isOfAnother) {
    found.push(`the workflow was started for ${String(workflow.memo['resourceId'])}`);
  }
  if (
    isOfThisOrder &&
    record !== undefined &&
    workflow.memo['requestHash'] !== record.requestHash
  ) {
    found.push('the workflow was started for a request other than that of the idempotency record');
  }
  const own = isOfThisOrder ? [workflow] : [];
  for (const one of [...own, ...(repair === undefined ? [] : [repair])]) {
    found.push(...closeContradictions(order, 'order', one));
  }
  for (const refund of evidence.refunds) {
    if (refund.workflow) found.push(...closeContradictions(refund, 'refund', refund.workflow));
  }
  return found;
}

function closeContradictions(
  row: SagaRow,
  subject: 'order' | 'refund',
  workflow: WorkflowEvidence,
): readonly string[] {
  const { workflowId, status, result } = workflow;
  if (status === 'FAILED')
    return [`the workflow ${workflowId} has failed: this is a bug, and needs an operator`];
  if (status !== 'COMPLETED') return [];
  const { status: end } = (result ?? {}) as Partial<SagaOutcome>;
  // The repair of a confirmed order changes nothing, and has its own result.
  const isRepair = workflowId === repairWorkflowId(row.id);
  if (end === row.status || (isRepair && row.status === 'confirmed')) return [];
  return [`the workflow ${workflowId} ended ${String(end)}, and the ${subject} is ${row.status}`];
}
