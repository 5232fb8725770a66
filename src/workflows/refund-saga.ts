import type { Activities } from '../activities/index.ts';
import { FAILURES } from '../domain/failures.ts';
import { formatMoney } from '../domain/money.ts';
import { itemsInWords } from '../domain/order.ts';
import { returnsGoods } from '../domain/refund.ts';
import type { Refund } from '../domain/refund.ts';
import { defineForwardSaga } from '../saga/model/index.ts';
import { keyOf } from './order-saga.ts';

const amountOf = ({ amountMinor, currency }: Refund): string => formatMoney(amountMinor, currency);

/** A provider keeps a refund pending while the shop's balance is too low. After three days an operator is told. */
const PENDING_SECONDS = 3 * 86_400;

/** The refund of a confirmed order. Money that was returned cannot be taken back, so the saga only goes forward. */
export const refundSaga = defineForwardSaga<Refund, Activities>()({
  workflow: 'refundOrder',
  repair: 'repairRefund',
  steps: {
    refund: {
      when: ({ amountMinor }) => amountMinor > 0,
      run: 'refundAmount',
      input: ({ orderId, amountMinor }) => ({
        orderId,
        chargeKey: keyOf(orderId, 'payment'),
        amountMinor,
      }),
      rejections: { [FAILURES.refundFailed]: 'refund-failed' },
      wait: { deadlineSeconds: PENDING_SECONDS },
      details: ['failureCode'],
      labels: { run: 'Refund' },
      subject: amountOf,
    },
    restock: {
      when: returnsGoods,
      run: 'releaseInventory',
      input: ({ orderId, items }) => ({
        orderId,
        reservationKey: keyOf(orderId, 'inventory'),
        ...(items && { items }),
      }),
      labels: { run: 'Restock' },
      subject: ({ items }) => (items ? itemsInWords(items) : 'all items'),
    },
  },
  cancelReason: 'refund-failed',
  idField: 'refundId',
  atStake: ({ orderId, amountMinor, currency }) => ({
    orderId,
    amountAtRiskMinor: amountMinor,
    currency,
  }),
  describe: (refund) => `${amountOf(refund)} of ${refund.orderId}`,
});
