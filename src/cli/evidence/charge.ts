import type { Service } from '../../platform/config/config.ts';
import { paymentViewOf } from '../../platform/downstream/charges.ts';
import type { Body } from '../../platform/downstream/response.ts';
import { reasonOf } from '../../util/reason-of.ts';
import { keyOf } from '../../workflows/order-saga.ts';
import { callForJson } from '../service-json.ts';
import type { ChargeEvidence, ReportedRefund } from './evidence.ts';

export const chargePath = (orderId: string): string =>
  `/charges/${encodeURIComponent(keyOf(orderId, 'payment'))}`;

/** The route is optional for a service, so an error is part of the evidence and is not thrown. */
export async function readChargeEvidence(
  payment: Service,
  orderId: string,
): Promise<ChargeEvidence> {
  try {
    return chargeEvidenceOf(
      await callForJson(payment, { method: 'GET', path: chargePath(orderId) }),
    );
  } catch (error) {
    return { refunds: [], error: reasonOf(error) };
  }
}

/** @param json the body of `GET /charges/{key}`. @throws Error if the fields of the capability `changes` are malformed. */
export function chargeEvidenceOf(json: unknown): ChargeEvidence {
  const { state, paymentId, declineCode, nextAction, refunds } = fieldsOf(json);
  return {
    state: textOf(state),
    paymentId: textOf(paymentId),
    declineCode: textOf(declineCode),
    nextActionType: textOf(fieldsOf(nextAction)['type']),
    refunds: Array.isArray(refunds) ? refunds.map(toRefund) : [],
    view: paymentViewOf(fieldsOf(json)),
  };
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
