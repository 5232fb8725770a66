/** Reads a slow order's payment before its commit, because the notification of a refund or a dispute can be lost. */
import type { FastifyBaseLogger } from 'fastify';
import { readOf, withView } from '../../domain/account/index.ts';
import { whyMoneyIsGone } from '../../domain/money-gone.ts';
import type { PaymentView } from '../../domain/payment-contract.ts';
import { paymentStepOf } from '../../domain/payment-steps.ts';
import { isUntouched } from '../../domain/payment-view.ts';
import type { Orders } from '../../orders/bind-orders.ts';
import { readPayment } from '../../orders/read-payment.ts';
import type { OrderRow } from '../../orders/store/order-rows.ts';
import type { MirrorState } from '../../orders/store/payments.ts';
import { toOwnRefund } from '../../orders/store/refund-rows.ts';
import type { Service } from '../../platform/config/config.ts';
import { nowAfter } from '../../saga/internal/index.ts';
import type { Limits, StepExecution, StepRecord } from '../../saga/model/index.ts';
import type { PaymentMirror } from './payment-mirror.ts';

/** People do not refund or dispute a payment this soon, so a quick order needs no read. */
const QUICK_MS = 5_000;

export interface Commit {
  readonly id: string;
  readonly workflowId: string;
  readonly steps: readonly StepRecord[];
  /** The parts of the workflow's input that the check needs. */
  readonly start: {
    readonly limits: Limits;
    readonly stepExecution?: StepExecution;
    readonly isLevel5?: boolean;
    readonly requestedAt?: string | undefined;
  };
  /** False if an earlier run may have made the payment, at any time. */
  readonly isFirstRun: boolean;
  /** True if no workflow task was lost. */
  readonly isFirstTask?: boolean | undefined;
  /** False once a failed read must no longer postpone the commit. */
  readonly mayRetry: boolean;
}

/**
 * Requests the order's cancel if its money is gone, also if the read that shows it cannot be stored.
 *
 * @throws Error if the payment cannot be read or stored, and `mayRetry`.
 */
export type CommitCheck = (commit: Commit) => Promise<void>;

export function createCommitCheck(
  payment: Service,
  orders: Orders,
  mirror: PaymentMirror,
  logger: FastifyBaseLogger,
): CommitCheck {
  return async (commit) => {
    const { id: orderId, mayRetry } = commit;
    if (isRecent(commit, [earliestPayment(commit)])) return;
    const stored = (await mirror.store.read(orderId)) ?? (await restore(commit));
    if (stored === undefined || stored.order.decision || stored.order.cancelRequestedAt) return;
    const retryOrGoOn = (err: unknown): undefined => {
      if (mayRetry) throw err;
      logger.warn({ err, orderId }, 'could not read a payment; committing by its last state');
    };
    const { order, refunds, now } = stored;
    const needsRead = !isRecent(commit, timesOfPayment(commit, order));
    const view = needsRead ? await read(order).catch(retryOrGoOn) : undefined;
    if (view === undefined) return cancelIfGone(order);
    const current = await mirror.add(stored, view).catch(async (err: unknown) => {
      // The cancel cannot wait for a retry, whose read may fail.
      const unstored = withView(order.payment, readOf(view, order, refunds.map(toOwnRefund)), now);
      await cancelIfGone({ ...order, payment: unstored });
      retryOrGoOn(err);
      return order;
    });
    await cancelIfGone(current);
  };

  async function cancelIfGone(order: OrderRow): Promise<void> {
    // After a restore of both Postgres and Temporal, a compensation may have returned the money too.
    const cause = order.payment && whyMoneyIsGone(order.payment.view, (one) => !one.refundKey);
    await mirror.cancelFor(order, cause ?? undefined);
  }

  /** The commit would write a lost row again, but its cancel needs the row first. */
  async function restore({ id, workflowId }: Commit): Promise<MirrorState | undefined> {
    await orders.restoreRows(workflowId);
    return mirror.store.read(id);
  }

  /** @returns undefined if there is nothing to store. */
  async function read(order: OrderRow): Promise<PaymentView | undefined> {
    const view = (await readPayment(payment, order))?.view();
    // A stored view would be read again after the commit.
    return view && order.payment === null && isUntouched(view) ? undefined : view;
  }
}

/** A lost workflow task leaves no record of its local steps, so their own times prove nothing. */
const mayLackCalls = ({ start, isFirstTask }: Commit): boolean =>
  start.stepExecution === 'local' && isFirstTask !== true;

const earliestPayment = (commit: Commit): string | undefined =>
  mayLackCalls(commit) ? commit.start.requestedAt : paymentStepOf(commit)?.startedAt;

/**
 * The payment was made no earlier than the first of these. A step's start includes its time in the task queue, so the
 * end counts if it had only one call. The worker's note has that end too, which the workflow may have seen much later.
 */
function timesOfPayment(commit: Commit, { stepNotes }: OrderRow): readonly (string | undefined)[] {
  const { attempts, waitingSince, startedAt = '', endedAt = '' } = paymentStepOf(commit) ?? {};
  const { limits } = commit.start;
  const areAllCounted =
    countsAllAttempts(commit) ||
    Date.parse(endedAt) - Date.parse(startedAt) < limits.stepDeadlineMs;
  const isOneCall =
    attempts === 1 && areAllCounted && waitingSince === undefined && !mayLackCalls(commit);
  return isOneCall
    ? [endedAt, stepNotes?.['payment']?.endedAt ?? endedAt]
    : [earliestPayment(commit)];
}

/** Whether a step's attempts count on if its deadline starts over. Otherwise they count from 1 again. */
const countsAllAttempts = ({ start }: Commit): boolean => start.isLevel5 === true;

function isRecent({ steps, isFirstRun }: Commit, times: readonly (string | undefined)[]): boolean {
  const nowMs = nowAfter(steps);
  return isFirstRun && times.every((at) => at !== undefined && nowMs - Date.parse(at) < QUICK_MS);
}
