import { setTimeout as sleep } from 'node:timers/promises';
import { byHandKeyOf, MONEY_KEPT, OUTSIDE } from './checks/facts.ts';
import type { Clients } from './clients.ts';
import { AS_WORKER } from '../test/support/downstream.ts';
import { ask } from '../test/support/send.ts';
import type { Sending } from '../test/support/send.ts';
import { createFollowUps } from './follow-ups.ts';
import type { OrderDocument, Recorder } from './journal.ts';
import type { Product } from './product.ts';
import { createRandom } from '../test/support/random.ts';
import { helpStuckRefunds } from './refund-operator.ts';
import { createRunbook } from './runbook.ts';

export interface Operator {
  /** From now on it starts no refund, so that the run can end. */
  readonly heal: () => void;
  /** Whether it has seen that this order keeps money, and leaves it for the checker. */
  readonly leavesKept: (orderId: string) => boolean;
  /** Works through the queue, and looks at no other order, until the signal aborts. */
  readonly watch: (signal: AbortSignal) => Promise<void>;
}

/** Simulates an operator who retries a stuck compensation, resolves it, or does it by hand first. They also see to `money-kept` and refunds. */
export function createOperator(
  product: Product,
  clients: Clients,
  recorder: Recorder,
  seed: string,
): Operator {
  const random = createRandom(seed, 'operator');
  const runbook = createRunbook(product, clients, recorder, random);
  const followUp = createFollowUps(clients, recorder, runbook);
  const authorization = `Bearer ${product.tokenOf('operator')}`;
  const keeping = new Set<string>();
  const leftKept = new Set<string>();
  let isHealed = false;

  async function look(orderId: string): Promise<void> {
    const url = `${random.pick(product.apis)}/orders/${orderId}`;
    const sent = await clients.sendRecorded({ request: 'read', tenant: 'operator', orderId }, url, {
      headers: { authorization },
    });
    if (sent.kind !== 'ok' || sent.wire.status !== 200) return;
    const document = JSON.parse(sent.wire.body) as OrderDocument;
    if (document.attention.includes(MONEY_KEPT) && !isHealed) await helpKeptMoney(document);
    await followUp(document, !isHealed);
    if (document.status !== 'needs_attention') return;
    for (const { name, compensationState } of document.steps) {
      if (compensationState === 'stuck') await help(document, name);
    }
  }

  async function help(document: OrderDocument, step: string): Promise<void> {
    const { orderId, steps } = document;
    const call = { orderId, step };
    const debt = step === 'payment' ? document.debts?.[0] : undefined;
    // A resolve would leave an authorization open, and would not block a charge that arrives late.
    const isCharged =
      steps.some(({ name, state }) => name === 'payment' && state === 'done') &&
      !steps.some(({ name }) => name === 'capture');
    if (debt?.state === 'held') await runbook.seeToHold(call, debt);
    else if (debt?.next.do === 'wait') return;
    else if (debt?.next.do === 'nothing')
      await runbook.tell('resolve', call, 'the bank has returned the money');
    else if (debt && (debt.next.do === 'decide' || (isCharged && random.chance(0.6)))) {
      product.stripe?.spare(orderId);
      await runbook.resolve(call);
    } else if (step.startsWith('custom#') || random.chance(0.65))
      await runbook.tell('retry', call, 'the service is fixed');
    // Resolve only after a certain success. Otherwise a cancelled order could keep its stock.
    else if (await settleByHand(document, step))
      await runbook.tell('resolve', call, 'settled by hand');
  }

  /** Refunds a third of the orders that keep money, resolves a third, and leaves the rest for the checker. */
  async function helpKeptMoney({ orderId, debts }: OrderDocument): Promise<void> {
    const order = clients.orders.find(({ orderIds }) => orderIds.has(orderId));
    if (order === undefined || keeping.has(orderId)) return;
    keeping.add(orderId);
    const choice = keeping.size % 3;
    if (choice === 1) {
      await clients.refunds.request(
        clients.refunds.newKey(orderId, order.planned, { restock: false }),
        'respond-async',
      );
    } else if (choice === 2) {
      product.stripe?.spare(orderId);
      await runbook.tell('resolve', { orderId, step: 'payment' }, 'paid by bank transfer', {
        paidOutside: true,
        amount: debts?.[0]?.amountDue ?? 0,
      });
    } else {
      leftKept.add(orderId);
    }
  }

  async function settleByHand({ orderId, amount }: OrderDocument, step: string): Promise<boolean> {
    product.stripe?.spare(orderId);
    const downstreamKey = byHandKeyOf(orderId, step);
    const [url, body] =
      step === 'payment'
        ? [`${product.payment}/refunds`, { orderId, chargeKey: `${orderId}:pay` }]
        : [`${product.inventory}/releases`, { orderId, reservationKey: `${orderId}:inv` }];
    const sending: Sending = {
      method: 'POST',
      headers: { ...AS_WORKER, 'idempotency-key': downstreamKey },
      body: JSON.stringify(body),
    };
    const sent = await clients.sendRecorded(
      { request: 'by-hand', tenant: 'operator', orderId, step, downstreamKey },
      url,
      sending,
    );
    if (sent.kind !== 'ok') return false;
    // The bank has failed the refund, and the service sends no second one.
    if (sent.wire.status === 422 && step === 'payment')
      product.stripe?.refundInDashboard(orderId, `${OUTSIDE}${orderId}`, amount);
    return sent.wire.status === 200;
  }

  return {
    heal: () => void (isHealed = true),
    leavesKept: (orderId) => leftKept.has(orderId),
    watch: async (signal) => {
      const isOver = (): boolean => signal.aborted;
      while (!isOver()) {
        const url = `${random.pick(product.apis)}/orders?attention=true&limit=100`;
        const queue = await ask<{ orders: OrderDocument[] }>(url, { headers: { authorization } });
        for (const { orderId } of queue?.orders ?? []) {
          if (isOver()) return;
          await look(orderId);
        }
        await helpStuckRefunds(product, clients.sendRecorded, runbook, random);
        await sleep(500, undefined, { signal }).catch(() => undefined);
      }
    },
  };
}
