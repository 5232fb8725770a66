/** Keeps some steps in review, and lets staff, a bank or the customer act on their orders meanwhile. */
import { setTimeout as sleep } from 'node:timers/promises';
import { OUTSIDE } from '../checks/facts.ts';
import type { Clients } from '../clients.ts';
import { AS_WORKER } from '../../test/support/downstream.ts';
import { send } from '../../test/support/send.ts';
import { REVIEW_EVENTS } from '../journal.ts';
import type { OrderDocument, Recorder, ReviewEvent } from '../journal.ts';
import { readOrder } from '../refund-operator.ts';
import type { Product } from '../product.ts';
import { createRandom } from '../../test/support/random.ts';
import type { Behavior, ShopCall } from '../../test/support/shop-services.ts';
import { tryUntil } from '../../test/support/until.ts';

/** Of the calls of a step. */
const SHARE_IN_REVIEW = 0.125;

/** By then an order is no longer quick, so it must read its payment before its commit. */
const SLOW_AFTER_MS = 6_000;

/** How long a review waits for its order to show a change, or to poll. */
const PATIENCE_MS = 20_000;

const PARTIAL_AMOUNT = 2;

interface Stage {
  readonly product: Product;
  readonly clients: Clients;
  readonly recorder: Recorder;
}

export type Reviews = ReturnType<typeof createReviews>;

/** @param otherwise treats the calls of the steps that are not in review. */
export function createReviews(seed: string, otherwise: (call: ShopCall) => Behavior) {
  const random = createRandom(seed, 'reviews');
  const seen = new Set<string>();
  const reviewed = new Set<string>();
  /** By key, how an open review responds, and how often it has. */
  const open = new Map<string, { behavior: Behavior; calls: number }>();
  const disputed = new Set<string>();
  const running: Promise<void>[] = [];
  const turns = { charged: 0, held: 0 };
  let stage: Stage | undefined;

  return {
    /** The orders that may have got a dispute. */
    disputed: disputed as ReadonlySet<string>,
    start: (given: Stage): void => void (stage = given),

    /** Opens no further review, and waits for the others to pass. */
    async heal(): Promise<void> {
      stage = undefined;
      await Promise.all(running);
    },

    /** A review opens only at a step's first call, so no earlier call can pass it. */
    behaviorOf: (call: ShopCall): Behavior => {
      const { key, name, isCompensation, body } = call;
      const mayOpen = name !== 'fraud' && !isCompensation && !seen.has(key);
      seen.add(key);
      if (stage && mayOpen && !reviewed.has(body.orderId) && random.chance(SHARE_IN_REVIEW)) {
        reviewed.add(body.orderId);
        running.push(review(stage, call));
      }
      const state = open.get(key);
      if (state === undefined) return otherwise(call);
      state.calls += 1;
      return state.behavior;
    },
  };

  async function review(given: Stage, { key, body: { orderId } }: ShopCall): Promise<void> {
    const { product, clients, recorder } = given;
    const state = { behavior: 'waits' as Behavior, calls: 0 };
    open.set(key, state);
    await sleep(SLOW_AFTER_MS);
    const order = await readOrder(product, orderId);
    const tenant = clients.orders.find(({ orderIds }) => orderIds.has(orderId))?.planned.tenant;
    const isWaiting = order?.steps.some(
      ({ name, waitingSince }) => key.endsWith(name) && waitingSince,
    );
    if (order?.status !== 'processing' || !isWaiting || tenant === undefined)
      return void open.delete(key);

    const event = nextEvent(order);
    let isCertain: boolean;
    let isShown = false;
    if (event === 'cancel') {
      await clients.cancel(tenant, orderId);
      isCertain = Boolean((await readOrder(product, orderId))?.cancelRequest);
    } else if (event === '404') {
      Object.assign(state, { behavior: 'is not found', calls: 0 });
      await wake(product, orderId);
      isCertain = await tryUntil(() => state.calls > 0, PATIENCE_MS);
    } else {
      isCertain = await changeMoney(product, order, event);
      // The other half pass at once, and mostly before their order has heard of the change.
      if (isCertain && random.chance(0.5))
        isShown = await tryUntil(() => showsChange(product, orderId), PATIENCE_MS, 500);
    }
    const passedAt = new Date().toISOString();
    recorder.record({ type: 'review', orderId, event, isCertain, isShown, passedAt });
    open.delete(key);
    await wake(product, orderId);
  }

  /** In turn, so that a short run has each. A hold has no money to change. */
  function nextEvent({ steps }: OrderDocument): ReviewEvent {
    const kind = steps.some(({ name }) => name === 'capture') ? 'held' : 'charged';
    const events = kind === 'held' ? (['cancel', '404'] as const) : REVIEW_EVENTS;
    return events[turns[kind]++ % events.length] ?? 'cancel';
  }

  /** @returns whether it has certainly happened. */
  async function changeMoney(
    { stripe, payment }: Product,
    { orderId, amount }: OrderDocument,
    event: ReviewEvent,
  ): Promise<boolean> {
    const refunded = event === 'full refund' ? amount : PARTIAL_AMOUNT;
    if (event === 'dispute') disputed.add(orderId);
    if (stripe) {
      stripe.spare(orderId);
      return event === 'dispute'
        ? stripe.dispute(orderId)
        : stripe.refundInDashboard(orderId, `${OUTSIDE}review:${orderId}`, refunded);
    }
    const [path, body] = event === 'dispute' ? ['dispute', {}] : ['refunds', { amount: refunded }];
    const sent = await send(`${payment}/demo/orders/${orderId}/${path}`, {
      method: 'POST',
      headers: AS_WORKER,
      body: JSON.stringify({ ...body, notify: random.chance(0.5) }),
    });
    return sent.kind === 'ok' && sent.wire.status === 200;
  }

  async function wake(product: Product, orderId: string): Promise<void> {
    await send(`${random.pick(product.apis)}/orders/${orderId}/wake`, {
      method: 'POST',
      headers: { authorization: `Bearer ${product.tokenOf('operator')}` },
    });
  }
}

async function showsChange(product: Product, orderId: string): Promise<boolean> {
  const order = await readOrder(product, orderId);
  return order !== undefined && (order.amountRefunded > 0 || order.dispute !== null);
}
