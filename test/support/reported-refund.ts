import { randomUUID } from 'node:crypto';
import type { ReportedRefund } from '../../src/domain/payment-contract.ts';

/** A refund in a payment's view. By default, it was just made in the dashboard. */
export const reported = (amount: number, fields: Partial<ReportedRefund> = {}): ReportedRefund => ({
  id: `re_${randomUUID()}`,
  refundKey: null,
  isCompensation: false,
  amount,
  status: 'succeeded',
  pendingReason: null,
  failureCode: null,
  createdAt: new Date().toISOString(),
  ...fields,
});
