import { responseOf } from '../../orders/responses.js';
import { isFinal, repairWorkflowId } from '../../saga/common/index.js';
import type { SagaOutcome } from '../../saga/common/index.js';
import type { SagaRow } from '../../saga/postgres/index.js';
import type { OrderRow } from '../../orders/store/order-rows.js';
import { balanceContradictions } from './balance-contradictions.js';
import type { Evidence, WorkflowEvidence } from './evidence.js';
import { ledgerContradictions } from './ledger-contradictions.js';
import { refundContradictions } from './refund-contradictions.js';

/**
 * Everything in which the records of an order disagree, a line each; none where all is well.
 *
 * An order that goes on is judged by what must hold at any moment; one that has ended also by its end.
 */
export function contradictionsIn(evidence: Evidence): readonly string[] {
  return [
    ...claimContradictions(evidence),
    ...workflowContradictions(evidence),
    ...ledgerContradictions(evidence),
    ...balanceContradictions(evidence),
    ...refundContradictions(evidence),
  ];
}

/** How an order has ended, by its row; undefined while it goes on. */
function outcomeOf({ status, reason }: OrderRow): SagaOutcome | undefined {
  if (status === 'confirmed') return { answerVersion: 1, status };
  if (status === 'cancelled' && reason !== null) return { answerVersion: 1, status, reason };
  return undefined;
}

function claimContradictions({ order, others, claims }: Evidence): readonly string[] {
  const found: string[] = [];
  if (claims.length > 1) found.push(`${claims.length} idempotency records name this order`);
  const overlapping = others.filter((other) => livedTogether(order, other));
  for (const other of overlapping) {
    found.push(`the key made a second order before it expired, ${other.id}`);
  }
  const outcome = outcomeOf(order);
  for (const claim of claims) {
    if (claim.workflowId !== order.workflowId) {
      found.push(
        `the idempotency record names the workflow ${claim.workflowId}, the order ${order.workflowId}`,
      );
    }
    if ((claim.status === 'completed') !== (outcome !== undefined)) {
      found.push(`the idempotency record is ${claim.status}, and the order is ${order.status}`);
      continue;
    }
    if (outcome === undefined) continue;
    const answer = responseOf(outcome, order.id, order.workflowId, order.input);
    if (claim.answerStatus !== answer.status || claim.answerBody !== answer.body) {
      found.push(
        `the stored response, ${claim.answerStatus ?? 'none'}, is not that of the order’s outcome, ${answer.status}`,
      );
    }
  }
  return found;
}

/** A key is used again after its life only: the older order had ended when the newer one was placed. */
function livedTogether(one: OrderRow, other: OrderRow): boolean {
  const [older, newer] = one.createdAt < other.createdAt ? [one, other] : [other, one];
  return !isFinal(older.status) || older.updatedAt > newer.createdAt;
}

function workflowContradictions(evidence: Evidence): readonly string[] {
  const { order, claims, workflow, repair } = evidence;
  const { orderId } = order.input;
  const found: string[] = [];
  const [claim] = claims;
  // A key that was used again has one workflow ID for all its orders: Temporal tells of the newest.
  const isOfThisOrder = workflow?.memo['resourceId'] === orderId;
  const isOfAnother = evidence.others.some((other) => other.id === workflow?.memo['resourceId']);
  if (workflow !== undefined && !isOfThisOrder && !isOfAnother) {
    found.push(`the workflow was started for ${String(workflow.memo['resourceId'])}`);
  }
  if (isOfThisOrder && claim !== undefined && workflow.memo['requestHash'] !== claim.requestHash) {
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
  // A repair of a kept order changes nothing and says so by its own result.
  const isRepair = workflowId === repairWorkflowId(row.id);
  if (end === row.status || (isRepair && row.status === 'confirmed')) return [];
  return [`the workflow ${workflowId} ended ${String(end)}, and the ${subject} is ${row.status}`];
}
