import type { Service } from '../../../platform/config.js';
import type { Body } from '../../../platform/downstream/response.js';
import { reasonOf } from '../../../saga/common/index.js';
import { keyOf } from '../../../workflows/order-saga.js';
import { read } from './evidence.js';

export interface ReportedRefund {
  readonly refundKey: string;
  readonly amount: number;
  readonly status: string;
  readonly failureCode?: string | undefined;
}

/** What `GET /charges/{key}` reports. It lists its fields one by one, so that no client secret is copied. */
export interface ChargeEvidence {
  /** Undefined if the service has no such payment, or no such route. */
  readonly state?: string | undefined;
  readonly paymentId?: string | undefined;
  readonly declineCode?: string | undefined;
  readonly nextActionType?: string | undefined;
  /** All but the compensation's, including those made at the provider directly. */
  readonly refunds: readonly ReportedRefund[];
  /** Why the payment could not be read. */
  readonly error?: string;
}

/** The route is optional for a service, so an error is part of the evidence and is not thrown. */
export async function readChargeEvidence(
  payment: Service,
  orderId: string,
): Promise<ChargeEvidence> {
  const path = `/charges/${encodeURIComponent(keyOf(orderId, 'payment'))}`;
  try {
    const { state, paymentId, declineCode, nextAction, refunds } = fieldsOf(
      await read(payment, path),
    );
    return {
      state: textOf(state),
      paymentId: textOf(paymentId),
      declineCode: textOf(declineCode),
      nextActionType: textOf(fieldsOf(nextAction)['type']),
      refunds: Array.isArray(refunds) ? refunds.map(toRefund) : [],
    };
  } catch (error) {
    return { refunds: [], error: reasonOf(error) };
  }
}

function toRefund(value: unknown): ReportedRefund {
  const { refundKey, amount, status, failureCode } = fieldsOf(value);
  return {
    refundKey: textOf(refundKey) ?? '?',
    amount: Number(amount),
    status: textOf(status) ?? '?',
    failureCode: textOf(failureCode),
  };
}

const fieldsOf = (value: unknown): Body => Object(value) as Body;

const textOf = (value: unknown): string | undefined =>
  typeof value === 'string' ? value : undefined;
