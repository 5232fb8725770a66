import { randomUUID } from 'node:crypto';
import { OUTSIDE, problemOf, refundIdOf } from './checks/facts.ts';
import { AS_WORKER } from '../test/support/downstream.ts';
import { send } from '../test/support/send.ts';
import type { Wire } from '../test/support/send.ts';
import type { Units } from './journal.ts';
import type { PlannedRefund } from './plan-payments.ts';
import { SKUS, SLOW_REFUND_METHOD } from './plan.ts';
import type { PlannedOrder } from './plan.ts';
import type { Product } from './product.ts';
import { createRandom } from '../test/support/random.ts';
import type { SendRecorded } from './sender.ts';
import { pause } from './pause.ts';
import { tryUntil } from '../test/support/until.ts';

/** One idempotency key of a refund, as its client knows it. */
export interface RefundKey {
  readonly orderId: string;
  readonly order: PlannedOrder;
  readonly key: string;
  readonly body: {
    readonly amount?: number;
    readonly restock: boolean;
    readonly items?: Units;
    readonly replaces?: string;
  };
  /** Set once a response names it. */
  refundId?: string;
}

export type RefundClients = ReturnType<typeof createRefundClients>;

/** More attempts than a client needs if its refund can end. */
const MAX_TRIES = 40;

/** The clients that refund orders. They send the planned refunds whether or not the order was confirmed. */
export function createRefundClients(
  product: Product,
  sendRecorded: SendRecorded,
  seed: string,
  stopping: AbortSignal,
) {
  const random = createRandom(seed, 'refund clients');
  const keys = new Map<string, RefundKey[]>();

  /** Keys repeat from order to order, because their scope includes the order. */
  function newKey(orderId: string, order: PlannedOrder, body: RefundKey['body']): RefundKey {
    const earlier = keys.get(orderId) ?? [];
    const key = { orderId, order, key: `refund-${earlier.length}`, body };
    keys.set(orderId, [...earlier, key]);
    return key;
  }

  /** @returns whether the response is final. */
  async function request(refund: RefundKey, prefer: string): Promise<boolean> {
    const { orderId, order, key, body } = refund;
    const {
      tenant,
      refunds,
      body: { paymentMethod },
    } = order;
    const mayFail = refunds?.hasDashboardRefund === true || paymentMethod === SLOW_REFUND_METHOD;
    const authorization = `Bearer ${product.tokenOf(random.chance(0.15) ? 'operator' : tenant)}`;
    const sent = await sendRecorded(
      {
        request: 'refund',
        tenant,
        orderId,
        key,
        mayFail,
        ...(body.amount !== undefined && { amount: body.amount }),
        ...(body.replaces !== undefined && { replaces: body.replaces }),
      },
      `${random.pick(product.apis)}/orders/${orderId}/refunds`,
      {
        method: 'POST',
        headers: { authorization, 'idempotency-key': key, prefer },
        body: JSON.stringify(body),
      },
    );
    if (sent.kind !== 'ok') return false;
    const refundId = refundIdOf(sent.wire);
    if (refundId !== undefined) refund.refundId = refundId;
    return isFinal(sent.wire);
  }

  async function playOne(
    orderId: string,
    order: PlannedOrder,
    planned: PlannedRefund,
  ): Promise<void> {
    const { share, restock, units, copies, persists } = planned;
    const amount = share && Math.ceil(order.body.amount * share);
    const sku = order.body.items?.[0]?.sku ?? SKUS.plenty;
    const refund = newKey(orderId, order, {
      restock,
      ...(amount !== undefined && { amount }),
      ...(units !== undefined && { items: [{ sku, quantity: units }] }),
    });
    const once = (): Promise<boolean> =>
      request(refund, random.pick(['respond-async', 'wait=2', 'wait=4']));
    let hasEnded = (await Promise.all(Array.from({ length: copies }, once))).includes(true);
    for (let tries = 0; persists && !hasEnded && tries < MAX_TRIES; tries += 1) {
      await pause(random.between(300, 1_500), stopping);
      hasEnded = stopping.aborted || (await once());
    }
  }

  /** Refunds in the provider's dashboard. @returns whether it has certainly happened. */
  async function refundOutside(orderId: string, amount: number): Promise<boolean> {
    if (product.stripe)
      return product.stripe.refundInDashboard(orderId, `${OUTSIDE}${randomUUID()}`, amount);
    const sent = await send(`${product.payment}/demo/orders/${orderId}/refunds`, {
      method: 'POST',
      headers: AS_WORKER,
      body: JSON.stringify({ amount, notify: random.chance(0.5) }),
    });
    return sent.kind === 'ok' && sent.wire.status === 200;
  }

  return {
    /** By order. */
    keys: keys as ReadonlyMap<string, readonly RefundKey[]>,
    newKey,
    request,
    refundOutside,
    async play(orderId: string, order: PlannedOrder, isConfirmed: boolean): Promise<void> {
      if (isConfirmed && order.refunds?.hasDashboardRefund === true)
        await refundOutside(orderId, 1);
      for (const round of order.refunds?.rounds ?? []) {
        if (stopping.aborted) return;
        await Promise.all(round.map((planned) => playOne(orderId, order, planned)));
      }
    },
    async replay(refund: RefundKey, timeoutMs: number): Promise<void> {
      await tryUntil(() => request(refund, 'wait=5'), timeoutMs, 500);
    },
  };
}

const isFinal = (wire: Wire): boolean =>
  [201, 400, 422].includes(wire.status) ||
  ['order-not-refundable', 'order-disputed', 'refund-not-owed'].includes(problemOf(wire) ?? '');
