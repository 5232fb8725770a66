/** What operators do after a refund has ended: they see to a failed one's debt, and acknowledge `overpaid`. */
import { OVERPAID } from './checks/facts.ts';
import type { Clients } from './clients.ts';
import type { Debt, Recorder } from './journal.ts';
import type { Product } from './product.ts';
import type { RefundKey } from './refund-clients.ts';
import { readOrder } from './refund-operator.ts';
import type { Runbook } from './runbook.ts';

/** In turn, so that one failed refund can have a decision, a replacement and a withdrawal. */
const WAYS = ['part', 'other money', 'withdraw', 'whole'] as const;

/** No list has the failed refunds, so the webhooks say which orders to look at. */
export function createFollowUps(
  product: Product,
  { orders, refunds }: Pick<Clients, 'orders' | 'refunds'>,
  recorder: Recorder,
  runbook: Runbook,
) {
  const inbox = new Set<string>();
  const turns = { way: 0, decision: 0 };
  let entriesRead = 0;

  /** @returns whether it was admitted. */
  async function refund(orderId: string, body: Omit<RefundKey['body'], 'restock'>) {
    const planned = orders.find(({ orderIds }) => orderIds.has(orderId))?.planned;
    if (planned === undefined) return false;
    const key = refunds.newKey(orderId, planned, { ...body, restock: false });
    await refunds.request(key, 'respond-async');
    return key.refundId !== undefined;
  }

  async function seeTo(orderId: string, debt: Debt, mayRefund: boolean): Promise<void> {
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
    // Two colleagues replace it at once. Of 100, both may ask for 60, and only one may get it.
    const body = { replaces: refundId, ...(way === 'part' && { amount: Math.ceil(left * 0.6) }) };
    if ((await Promise.all([refund(orderId, body), refund(orderId, body)])).includes(true))
      recorder.record({ type: 'action', action: 'replacements of a failed refund', orderId });
  }

  /** @param mayRefund false once the run must come to an end. */
  return async function followUp(mayRefund: () => boolean): Promise<void> {
    for (const entry of recorder.entries.slice(entriesRead)) {
      if (entry.type !== 'webhook') continue;
      if (entry.eventType === 'refund.failed' || entry.topic === OVERPAID) inbox.add(entry.orderId);
    }
    entriesRead = recorder.entries.length;
    for (const orderId of inbox) {
      const order = await readOrder(product, orderId);
      if (order === undefined) continue;
      const failed = order.debts?.find(({ state }) => state === 'failed');
      if (order.overpaid) await runbook.acknowledge(orderId, order.overpaid);
      else if (failed) await seeTo(orderId, failed, mayRefund());
      else inbox.delete(orderId);
    }
  };
}
