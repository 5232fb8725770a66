/** What an operator does about a call that a resolve holds, or that a Dashboard refund has stopped. */
import { IN_FLIGHT_MS } from './checks/held-calls.ts';
import type { Clients } from './clients.ts';
import type { Action, Hold, Recorder } from './journal.ts';
import type { Product } from './product.ts';
import type { Random } from '../test/support/random.ts';

/** A colleague retries a call for this long before the operator decides. A stop must outlast the checker's allowance. */
const WAIT_MS = { held: 2_000, stopped: IN_FLIGHT_MS + 3_000 };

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
  readonly inAdditionTo?: readonly string[];
}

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
  const turns = { held: 0, stopped: 0, retry: 0 };

  const count = (action: Action, { orderId }: StuckCall): void =>
    recorder.record({ type: 'action', action, orderId });

  /** @param amount what the operator expects to pay outside the provider. @returns the response's status. */
  async function tell(
    action: 'retry' | 'resolve',
    call: StuckCall,
    why: string,
    decision: Decision = {},
    amount?: number,
  ): Promise<number | undefined> {
    const { orderId, refundId, step } = call;
    const path = refundId === undefined ? 'undo' : `refunds/${refundId}`;
    const sent = await sendRecorded(
      {
        request: `${action}-${refundId === undefined ? 'undo' : 'refund'}`,
        tenant: 'operator',
        ...call,
        ...decision,
        ...(amount !== undefined && { amount }),
      },
      `${random.pick(product.apis)}/orders/${orderId}/${path}/${action}`,
      {
        method: 'POST',
        headers: { authorization: `Bearer ${product.tokenOf('operator')}` },
        body: JSON.stringify({ step, who: 'hammer', why, ...decision }),
      },
    );
    return sent.kind === 'ok' ? sent.wire.status : undefined;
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

  async function sendInAddition(call: StuckCall, inAdditionTo: readonly string[]): Promise<void> {
    if ((await tell('retry', call, 'both are owed', { inAdditionTo })) === 202)
      count('retries in addition to a Dashboard refund', call);
  }

  async function payAtProvider(call: StuckCall, amount: number, due: number): Promise<void> {
    if (!(await refunds.refundOutside(call.orderId, amount))) return;
    if (amount < due) paidInPart.add(idOf(call));
    else count(`holds paid ${paidInPart.delete(idOf(call)) ? 'in parts' : 'at once'}`, call);
  }

  return {
    tell,
    resolve,
    sendInAddition,

    async seeToStop(call: StuckCall, stoppedBy: readonly string[]): Promise<void> {
      if (!(await hasWaited(call, 'stopped'))) return;
      await (turns.stopped++ % 3 === 2 ? sendInAddition(call, stoppedBy) : resolve(call));
    },

    async seeToHold(call: StuckCall, hold: Hold): Promise<void> {
      const { amountDue: due, outcomeUnknown, paymentUnread } = hold;
      if (due === undefined) return;
      recorder.record({ type: 'due', ...call, isInDoubt: outcomeUnknown === true });
      if (!(await hasWaited(call, 'held')) || due === 0) return;
      const isRest = paidInPart.has(idOf(call)) && random.chance(0.7);
      const way = isRest
        ? 'whole'
        : (['part', 'outside', 'lift', 'whole'] as const)[turns.held++ % 4];
      if (way === 'lift') {
        if ((await tell('retry', call, 'nobody has paid', { liftHold: true })) === 202)
          count('holds lifted', call);
      } else if (way === 'outside' && !outcomeUnknown && !paymentUnread) {
        product.stripe?.spare(call.orderId);
        if ((await tell('resolve', call, 'by bank transfer', { paidOutside: true }, due)) === 202)
          count('holds paid outside', call);
      } else {
        await payAtProvider(call, way === 'part' ? Math.ceil(due * 0.4) : due, due);
      }
    },
  };
}

const idOf = ({ orderId, refundId = orderId }: StuckCall): string => refundId;
