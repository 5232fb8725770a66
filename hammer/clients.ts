import { setMaxListeners } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { orderIdOf } from './checks/facts.ts';
import { actAsCustomer } from './customer.ts';
import type { EndedOrder } from './faults/aftermath.ts';
import type { Sending, Sent, Wire } from '../test/support/send.ts';
import type { Recorder } from './journal.ts';
import { holdBack } from './pace.ts';
import type { Delivery, OrderBody, PlannedOrder, Tenant } from './plan.ts';
import type { Product } from './product.ts';
import { createRandom } from '../test/support/random.ts';
import { createRefundClients } from './refund-clients.ts';
import type { RefundClients } from './refund-clients.ts';
import { createSender } from './sender.ts';
import type { SendRecorded } from './sender.ts';
import { pause } from './pause.ts';

/** An order as its client knows it. */
export interface ClientOrder {
  readonly planned: PlannedOrder;
  /** The IDs that responses have contained. More than one is a violation. */
  readonly orderIds: Set<string>;
  /** The first final response. */
  final: Wire | undefined;
  begun: boolean;
}

export interface Clients {
  readonly orders: readonly ClientOrder[];
  /**
   * Sends the requests of every planned order at their planned times.
   *
   * @param holdsBack postpones the rest of the plan while too many orders are open.
   */
  readonly play: (signal: AbortSignal, holdsBack: boolean) => Promise<void>;
  /** Stops all retries, and waits for the requests in flight. */
  readonly stop: () => Promise<void>;
  /** Counts the orders that have started and have no final response yet. */
  readonly inFlight: () => number;
  /** Counts the orders that have started. */
  readonly placed: () => number;
  /** The orders that have a final response. */
  readonly ended: () => readonly EndedOrder[];
  /** Resends an order's request, or its other body, and asks to wait for the outcome. */
  readonly replay: (order: ClientOrder, other: boolean) => Promise<Sent>;
  readonly cancel: (tenant: string, orderId: string) => Promise<void>;
  /** Sends any other request, and writes it to the journal. */
  readonly sendRecorded: SendRecorded;
  readonly refunds: RefundClients;
}

/** Limits an overload. A client counts until it has sent its last refund. */
const MAX_CLIENTS = 60;

/** More attempts than a client needs if its order can end. */
const MAX_TRIES = 40;

/** Whether a response is final. Any other tells the client to wait or retry. */
export function isFinal({ status, body }: Wire): boolean {
  if (status === 201 || status === 402 || status === 502) return true;
  return status === 422 && /"\/problems\/(out-of-stock|order-cancelled|order-rejected)"/.test(body);
}

/** Creates the clients of a run. They know only their responses, and journal each one. */
export function createClients(
  product: Product,
  recorder: Recorder,
  planned: readonly PlannedOrder[],
  seed: string,
): Clients {
  const random = createRandom(seed, 'clients');
  const stopping = new AbortController();
  // Every waiting client adds a listener.
  setMaxListeners(0, stopping.signal);
  const sendRecorded = createSender(recorder);
  const refunds = createRefundClients(product, sendRecorded, seed, stopping.signal);
  const playing = new Map<ClientOrder, Promise<void>>();
  const orders = planned.map((one): ClientOrder => ({
    planned: one,
    orderIds: new Set(),
    final: undefined,
    begun: false,
  }));

  async function deliver(order: ClientOrder, delivery: Delivery): Promise<Sent> {
    const { planned: plan } = order;
    const body = delivery.hasOtherBody === true ? plan.otherBody : plan.body;
    const sent = await sendRecorded(
      {
        request: 'place',
        tenant: plan.tenant,
        key: plan.key,
        intent: JSON.stringify(body),
        amount: body.amount,
        mayConfirm: plan.mayConfirm,
      },
      `${product.apis[delivery.api] ?? product.apis[0]}/orders`,
      {
        method: 'POST',
        headers: {
          authorization: `Bearer ${product.tokenOf(plan.tenant)}`,
          'idempotency-key': plan.key,
          ...(delivery.prefer !== undefined && { prefer: delivery.prefer }),
        },
        body: textOf(body, delivery.isRearranged === true),
        ...(delivery.leaveAfterMs !== undefined && { leaveAfterMs: delivery.leaveAfterMs }),
      },
    );
    if (sent.kind !== 'ok') return sent;
    // Record the order that owns the key, whichever body came first.
    const orderId = orderIdOf(sent.wire);
    if (orderId !== undefined) order.orderIds.add(orderId);
    if (isFinal(sent.wire)) order.final ??= sent.wire;
    return sent;
  }

  async function cancel(tenant: string, orderId: string): Promise<void> {
    const api = random.pick(product.apis);
    await sendRecorded({ request: 'cancel', tenant, orderId }, `${api}/orders/${orderId}/cancel`, {
      method: 'POST',
      headers: { authorization: `Bearer ${product.tokenOf(tenant as Tenant)}` },
    });
  }

  async function playOne(order: ClientOrder): Promise<void> {
    const { planned: plan } = order;
    order.begun = true;
    const first = plan.deliveries.map(async (delivery) => {
      if (delivery.afterMs > 0) await pause(delivery.afterMs, stopping.signal);
      if (stopping.signal.aborted && delivery.afterMs > 0) return;
      await deliver(order, delivery);
    });
    if (plan.isMalformedToo) first.push(sendMalformed(plan));
    const leaving = new AbortController();
    const cancelling = cancelSoon(order, leaving.signal);
    const paying = payOnceKnown(order, leaving.signal);
    await Promise.all(first);
    if (plan.persists) await persist(order);
    leaving.abort();
    await Promise.all([cancelling, paying]);
    const [orderId] = order.orderIds;
    if (plan.cancelsTooLate && order.final?.status === 201 && orderId !== undefined) {
      await cancel(plan.tenant, orderId);
    }
    if (orderId !== undefined) await refunds.play(orderId, plan, order.final?.status === 201);
  }

  /** @returns undefined if the order has ended, or if its client gave up before it got the ID. */
  async function idOnceKnown(
    order: ClientOrder,
    hasLeft: AbortSignal,
  ): Promise<string | undefined> {
    while (order.orderIds.size === 0) {
      await sleep(5);
      if (hasLeft.aborted || order.final !== undefined) return undefined;
    }
    return [...order.orderIds][0];
  }

  async function payOnceKnown(order: ClientOrder, hasLeft: AbortSignal): Promise<void> {
    const { customer, tenant } = order.planned;
    const orderId = customer && (await idOnceKnown(order, hasLeft));
    if (customer === undefined || orderId === undefined) return;
    const shop = { product, tenant, orderId, cancel: () => cancel(tenant, orderId) };
    await actAsCustomer(customer, shop, stopping.signal);
  }

  /** Retries until the response is final. */
  async function persist(order: ClientOrder): Promise<void> {
    for (let tries = 0; tries < MAX_TRIES && order.final === undefined; tries += 1) {
      await pause(random.between(300, 1_500), stopping.signal);
      if (stopping.signal.aborted) return;
      const prefer = random.pick([undefined, 'wait=2', 'wait=4', 'respond-async']);
      await deliver(order, {
        afterMs: 0,
        api: random.between(0, 1),
        ...(prefer !== undefined && { prefer }),
      });
    }
  }

  /** Sends a planned cancel once the order's ID is known, unless the client gives up first. */
  async function cancelSoon(order: ClientOrder, hasLeft: AbortSignal): Promise<void> {
    const { cancelAfterMs, tenant } = order.planned;
    if (cancelAfterMs === undefined) return;
    const orderId = await idOnceKnown(order, hasLeft);
    if (orderId === undefined) return;
    await sleep(cancelAfterMs);
    await cancel(tenant, orderId);
    if (random.chance(0.3)) await cancel(tenant, orderId);
  }

  /** Sends invalid requests. If one were accepted, its unique amount would appear in a ledger. */
  async function sendMalformed({ tenant, key, body }: PlannedOrder): Promise<void> {
    const authorization = `Bearer ${product.tokenOf(tenant)}`;
    const variants: Sending[] = [
      { headers: { authorization }, body: JSON.stringify(body) },
      {
        headers: { authorization, 'idempotency-key': `${key}-malformed` },
        body: JSON.stringify({ ...body, amount: String(body.amount) }),
      },
      {
        headers: { authorization, 'idempotency-key': `${key}-malformed` },
        body: JSON.stringify({ ...body, paid: true }),
      },
      {
        headers: { authorization: 'Bearer nobody', 'idempotency-key': `${key}-malformed` },
        body: JSON.stringify(body),
      },
    ];
    for (const variant of variants) {
      await sendRecorded({ request: 'malformed', tenant }, `${product.apis[0]}/orders`, {
        method: 'POST',
        ...variant,
      });
    }
  }

  const isOpen = (order: ClientOrder): boolean => order.begun && order.final === undefined;
  const inFlight = (): number => orders.filter(isOpen).length;
  return {
    orders,
    inFlight,
    placed: () => orders.filter(({ begun }) => begun).length,
    ended: () =>
      orders.flatMap(({ final }) => {
        const orderId = final && orderIdOf(final);
        return orderId === undefined ? [] : { orderId, isConfirmed: final?.status === 201 };
      }),
    sendRecorded,
    refunds,
    cancel,
    play: async (signal, holdsBack) => {
      const begun = performance.now();
      let heldMs = 0;
      for (const order of orders) {
        const waitMs = order.planned.atMs + heldMs - (performance.now() - begun);
        if (waitMs > 0) await pause(waitMs, signal);
        if (holdsBack) heldMs += await holdBack(() => playing.keys());
        while (playing.size >= MAX_CLIENTS && !signal.aborted) await Promise.race(playing.values());
        if (signal.aborted) return;
        const played = playOne(order).finally(() => playing.delete(order));
        playing.set(order, played);
      }
    },
    stop: async () => {
      stopping.abort();
      await Promise.all(playing.values());
    },
    replay: (order, other) =>
      deliver(order, {
        afterMs: 0,
        api: random.between(0, 1),
        prefer: 'wait=5',
        ...(other && { hasOtherBody: true }),
      }),
  };
}

function textOf(body: OrderBody, isRearranged: boolean): string {
  if (!isRearranged) return JSON.stringify(body);
  return JSON.stringify(Object.fromEntries(Object.entries(body).toReversed()), null, 2);
}
