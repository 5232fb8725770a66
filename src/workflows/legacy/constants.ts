/** The names, limits and pure functions that version 1 depends on, with their values at de654b5. */
import type { CancelReason, StepName, StepRecord } from './types.js';

export const ORDER_PROGRESS = 'orderProgress';
export const ORDER_STATUS_ATTRIBUTE = 'OrderStatus';
export const RETRY_UNDO = 'retryUndo';
export const RESOLVE_UNDO = 'resolveUndo';

export const FAILURES = {
  stepVoided: 'StepVoided',
  stepRejected: 'StepRejected',
  undoRefused: 'UndoRefused',
} as const;

export const REFUSALS: ReadonlyMap<string | undefined, CancelReason> = new Map([
  ['PaymentDeclined', 'payment-declined'],
  ['OutOfStock', 'out-of-stock'],
]);

export const STEP_TABLE = {
  payment: { unavailable: 'payment-unavailable' },
  inventory: { unavailable: 'inventory-unavailable' },
} as const;

export const stepKeys = (
  orderId: string,
): Record<StepName, Pick<StepRecord, 'key' | 'compensationKey'>> => ({
  payment: { key: `${orderId}:pay`, compensationKey: `${orderId}:comp:pay` },
  inventory: { key: `${orderId}:inv`, compensationKey: `${orderId}:comp:inv` },
});

export const LOCAL_ATTEMPT_MS = 1_000;
export const REPORT_MARGIN_MS = 500;
const MAX_BACKOFF_MS = 60_000;

export const maxBackoffMs = (deadlineMs = Infinity): number =>
  Math.min(MAX_BACKOFF_MS, Math.ceil(deadlineMs / 10));

export function askedWaitMs(askedMs: number, leftMs: number): number {
  const waitMs = Math.min(askedMs, MAX_BACKOFF_MS);
  if (waitMs + LOCAL_ATTEMPT_MS <= leftMs) return waitMs;
  return Math.min(waitMs, Math.max(Math.ceil(leftMs / 2), maxBackoffMs(leftMs)));
}

export const isUndone = ({ compensationState }: StepRecord): boolean =>
  compensationState === 'done' || compensationState === 'resolved';

export function moneyAtStake(
  amount: string,
  { state, compensationState }: Pick<StepRecord, 'state' | 'compensationState'>,
): string {
  switch (compensationState) {
    case 'done':
      return `nothing is held; a charge of ${amount} was returned or barred`;
    case 'resolved':
      return `a person has settled ${amount}`;
    case 'stuck':
      return `**${amount} may be held, and its return needs a person**`;
    case 'pending':
    case 'running':
      return `${amount} may be held and is being returned`;
    case 'none':
  }
  switch (state) {
    case 'done':
      return `${amount} charged`;
    case 'running':
    case 'unknown':
      return `${amount} may be charged`;
    case 'pending':
    case 'refused':
      return 'nothing is held';
  }
}
