/** What an operator does about a debt. They follow its `next`, and choose among its `actions`. */
import { IN_FLIGHT_MS } from './checks/held-calls.ts';
import type { Clients } from './clients.ts';
import type { Action, Debt, Invoke, Overpayment, Recorder } from './journal.ts';
import type { Product } from './product.ts';
import type { Random } from '../test/support/random.ts';

/** A colleague retries a call for this long before the operator decides. A stop must outlast the checker's allowance. */
const WAIT_MS = { held: 2_000, stopped: IN_FLIGHT_MS + 3_000 };

/** A hold that asks for the same amount for this long after a payment has not just missed it. That payment has failed. */
const UNSEEN_MS = 20_000;

const AT_A_STOP = ['resolve', 'send', 'resolve', 'withdraw', 'resolve'] as const;

/** The stuck step of a refund, or an order's stuck compensation. */
export interface StuckCall {
  readonly orderId: string;
  readonly refundId?: string;
  readonly step: string;
}

interface Decision {
  readonly bulk?: true;
  readonly liftHold?: true;
  readonly paidOutside?: true;
  /** What the operator pays outside the provider. */
  readonly amount?: number;
  readonly inAdditionTo?: readonly string[];
  readonly paidBy?: readonly string[];
}

/** An order, or one of its refunds or calls. */
type Subject = Pick<StuckCall, 'orderId'> & Partial<StuckCall>;

export type Runbook = ReturnType<typeof createRunbook>;

/** Takes its choices in turn, so that a short run has each. */
export function createRunbook(
  product: Product,
  { sendRecorded, refunds }: Pick<Clients, 'sendRecorded' | 'refunds'>,
  recorder: Recorder,
  random: Random,
) {
  const waitingSince = new Map<string, number>();
  const paidInPart = new Set<string>();
  /** By call, what was due at the operator's last payment, and when that was. */
  const lastPaid = new Map<string, { readonly due: number; readonly atMs: number }>();
  const turns = { held: 0, stopped: 0, retry: 0 };

  const count = (action: Action, { orderId }: Subject): void =>
    recorder.record({ type: 'action', action, orderId });

  /** @param path below the order's. @returns the response's status. */
  async function post(
    request: Invoke['request'],
    subject: Subject,
    path: string,
    body: { readonly why: string; readonly step?: string; readonly refundId?: string },
    decision: Decision = {},
  ): Promise<number | undefined> {
    const sent = await sendRecorded(
      { request, tenant: 'operator', ...subject, ...decision },
      `${random.pick(product.apis)}/orders/${subject.orderId}/${path}`,
      {
        method: 'POST',
        headers: { authorization: `Bearer ${product.tokenOf('operator')}` },
        body: JSON.stringify({ who: 'hammer', ...body, ...decision }),
      },
    );
    return sent.kind === 'ok' ? sent.wire.status : undefined;
  }

  function tell(action: 'retry' | 'resolve', call: StuckCall, why: string, decision?: Decision) {
    const { refundId, step } = call;
    return refundId === undefined
      ? post(`${action}-undo`, call, `undo/${action}`, { step, why }, decision)
      : post(`${action}-refund`, call, `refunds/${refundId}/${action}`, { step, why }, decision);
  }

  /** A colleague who has not looked then retries it. */
  async function withdraw(refund: Subject, { state, actions }: Debt): Promise<void> {
    if (!actions.includes('withdraw')) return;
    const path = `refunds/${refund.refundId ?? ''}/withdraw`;
    if ((await post('withdraw-refund', refund, path, { why: 'it is not owed' })) !== 202) return;
    count(`withdrawals of a ${state === 'failed' ? 'failed' : 'stuck'} refund`, refund);
    await tell('retry', { ...refund, step: 'refund' }, 'the outage is over');
  }

  /** Until the wait is over, a colleague who has not looked retries the call. Only a refund has a bulk retry. */
  async function hasWaited(call: StuckCall, state: 'held' | 'stopped'): Promise<boolean> {
    const key = `${idOf(call)} ${state}`;
    const since = waitingSince.get(key) ?? performance.now();
    if (performance.now() - since >= WAIT_MS[state]) return waitingSince.delete(key);
    waitingSince.set(key, since);
    const isBulk = call.refundId !== undefined && turns.retry++ % 2 === 0;
    const status = await tell('retry', call, 'the outage is over', isBulk ? { bulk: true } : {});
    if (status === 202 || status === 409)
      count(`${isBulk ? 'bulk' : 'plain'} retries of a ${state} call`, call);
    return false;
  }

  async function resolve(call: StuckCall): Promise<void> {
    if ((await tell('resolve', call, 'to be refunded at the provider')) === 202)
      count(`plain resolves of a ${call.refundId === undefined ? 'compensation' : 'refund'}`, call);
  }

  /** A refund that no longer fits cannot be sent. */
  async function sendOrWithdraw(call: StuckCall, debt: Debt): Promise<void> {
    if (!debt.stop || !debt.actions.includes('retry')) return withdraw(call, debt);
    if ((await tell('retry', call, 'both are owed', { inAdditionTo: debt.stop.refunds })) === 202)
      count('retries in addition to a Dashboard refund', call);
  }

  async function payAtProvider(call: StuckCall, amount: number, due: number): Promise<void> {
    if (!(await refunds.refundOutside(call.orderId, amount))) return;
    lastPaid.set(idOf(call), { due, atMs: performance.now() });
    if (amount < due) paidInPart.add(idOf(call));
    else count(`holds paid ${paidInPart.delete(idOf(call)) ? 'in parts' : 'at once'}`, call);
  }

  return {
    tell,
    resolve,
    withdraw,
    sendOrWithdraw,

    async decide(failed: Subject, answer: Decision): Promise<void> {
      const path = `refunds/${failed.refundId ?? ''}/decide`;
      if ((await post('decide-refund', failed, path, { why: 'support knows' }, answer)) === 200)
        count('decisions about a failed refund', failed);
    },

    async acknowledge(orderId: string, causes: readonly Overpayment[]): Promise<void> {
      recorder.record({ type: 'overpaid', orderId, causes });
      if ((await post('acknowledge', { orderId }, 'acknowledge', { why: 'written off' })) === 200)
        count('acknowledgements of an overpaid order', { orderId });
    },

    async leaveGoods(orderId: string, refundId: string): Promise<void> {
      await post('acknowledge', { orderId }, 'acknowledge', { why: 'they ship', refundId });
    },

    async seeToStop(call: StuckCall, debt: Debt): Promise<void> {
      if (!(await hasWaited(call, 'stopped'))) return;
      const way = AT_A_STOP[turns.stopped++ % AT_A_STOP.length];
      if (way === 'resolve') await resolve(call);
      else await (way === 'send' ? sendOrWithdraw : withdraw)(call, debt);
    },

    async seeToHold(call: StuckCall, { next, actions, amountDue, stop }: Debt): Promise<void> {
      const { amount: due, doubt } = next;
      if (next.do !== 'pay' || due === undefined) return;
      recorder.record({ type: 'due', ...call, isInDoubt: doubt === 'call' });
      const paid = lastPaid.get(idOf(call));
      if (paid?.due === due && performance.now() - paid.atMs < UNSEEN_MS) return;
      if (!(await hasWaited(call, 'held'))) return;
      const isRest = paidInPart.has(idOf(call)) && random.chance(0.7);
      const way = isRest
        ? 'whole'
        : (['part', 'outside', 'lift', 'whole'] as const)[turns.held++ % 4];
      const isOutside = next.way === 'outside' || (way === 'outside' && doubt === undefined);
      if (way === 'lift' && actions.includes('retry')) {
        const lift = { liftHold: true, ...(stop && { inAdditionTo: stop.refunds }) } as const;
        if ((await tell('retry', call, 'it is all still owed', lift)) === 202)
          count('holds lifted', call);
      } else if (isOutside && amountDue !== undefined) {
        product.stripe?.spare(call.orderId);
        if (
          (await tell('resolve', call, 'by bank transfer', {
            paidOutside: true,
            amount: amountDue,
          })) === 202
        )
          count('holds paid outside', call);
      } else {
        await payAtProvider(call, way === 'part' ? Math.ceil(due * 0.4) : due, due);
      }
    },
  };
}

const idOf = ({ orderId, refundId = orderId }: StuckCall): string => refundId;
