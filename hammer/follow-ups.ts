/** What operators do after a refund has ended: they see to `refund-owed`, `restock-due` and `overpaid`. */
import type { Clients } from './clients.ts';
import type { Debt, OrderDocument, Recorder, RejectedReturn } from './journal.ts';
import type { RefundKey } from './refund-clients.ts';
import type { Runbook } from './runbook.ts';

/** In turn, so that one failed refund can have a decision, a replacement and a withdrawal. */
const WAYS = ['whole', 'part', 'other money', 'withdraw'] as const;

export function createFollowUps(
  { orders, refunds }: Pick<Clients, 'orders' | 'refunds'>,
  recorder: Recorder,
  runbook: Runbook,
) {
  const turns = { way: 0, decision: 0, goods: 0 };

  /** @returns whether it was admitted. */
  async function refund(orderId: string, body: Omit<RefundKey['body'], 'restock'>) {
    const planned = orders.find(({ orderIds }) => orderIds.has(orderId))?.planned;
    if (planned === undefined) return false;
    const key = refunds.newKey(orderId, planned, { ...body, restock: body.items !== undefined });
    await refunds.request(key, 'respond-async');
    return key.refundId !== undefined;
  }

  async function seeToDebt(order: OrderDocument, debt: Debt, mayRefund: boolean): Promise<void> {
    const { orderId, rejectedReturns } = order;
    const { refundId = '', left, next, actions } = debt;
    const failed = { orderId, refundId };
    if (actions.includes('decide')) {
      const answer = turns.decision++ % 3 === 2 ? 'paidBy' : 'inAdditionTo';
      return runbook.decide(failed, { [answer]: next.about });
    }
    const way = next.do === 'pay' && mayRefund ? WAYS[turns.way++ % WAYS.length] : 'withdraw';
    if (way === 'withdraw') return runbook.withdraw(failed, debt);
    if (way === 'other money') {
      await refund(orderId, { amount: Math.ceil(left / 5) });
      return;
    }
    // A part brings the goods back. A whole replacement is bare, and so leaves `restock-due`.
    const items = rejectedReturns?.find((one) => one.refundId === refundId)?.items;
    const part = { amount: Math.ceil(left * 0.6), ...(items && { items }) };
    // Two colleagues replace it at once. Of 100, both may ask for 60, and only one may get it.
    const body = { replaces: refundId, ...(way === 'part' && part) };
    if ((await Promise.all([refund(orderId, body), refund(orderId, body)])).includes(true))
      recorder.record({ type: 'action', action: 'replacements of a failed refund', orderId });
  }

  async function seeToGoods(orderId: string, goods: RejectedReturn, mayRefund: boolean) {
    if (!mayRefund || turns.goods++ % 2 === 1) await runbook.leaveGoods(orderId, goods.refundId);
    else if (await refund(orderId, { amount: 0, items: goods.items }))
      recorder.record({ type: 'action', action: 'restocks of a rejected return', orderId });
  }

  /** @param mayRefund false once the run must come to an end. */
  return async function followUp(order: OrderDocument, mayRefund: boolean): Promise<void> {
    const { orderId, overpaid, debts, rejectedReturns: [goods] = [] } = order;
    const failed = debts?.find(({ state }) => state === 'failed');
    if (overpaid) await runbook.acknowledge(orderId, overpaid);
    else if (failed) await seeToDebt(order, failed, mayRefund);
    else if (goods) await seeToGoods(orderId, goods, mayRefund);
  };
}
