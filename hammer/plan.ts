import { planCustomer, planRefunds, RETURNABLE_UNITS } from './plan-payments.ts';
import type { PlannedCustomer, PlannedRefunds } from './plan-payments.ts';
import { createRandom } from '../test/support/random.ts';
import type { Random } from '../test/support/random.ts';

export const TENANTS = ['north', 'south'] as const;
export type Tenant = (typeof TENANTS)[number];

/**
 * Ample, sold-out and scarce SKUs. Demand for the scarce one exceeds its stock, so later orders
 * depend on releases.
 */
export const SKUS = { plenty: 'DEFAULT', none: 'SOLD-OUT', scarce: 'SCARCE' } as const;

/** Stripe's test card whose refunds stay pending until the bank decides. */
export const SLOW_REFUND_METHOD = 'pm_card_pendingRefund';

export interface OrderBody {
  readonly userId: string;
  readonly amount: number;
  readonly items?: readonly { readonly sku: string; readonly quantity: number }[];
  readonly paymentMethod?: string;
  readonly returnUrl?: string;
}

/** One request of a client for its order. */
export interface Delivery {
  /** The delay after the order's first request. */
  readonly afterMs: number;
  readonly api: number;
  readonly prefer?: string;
  /** The client disconnects this long after sending. */
  readonly leaveAfterMs?: number;
  /** Sends a different body with the same key. It must be rejected unless it arrives first. */
  readonly hasOtherBody?: boolean;
  /** Sends the same body with reordered fields and extra whitespace. */
  readonly isRearranged?: boolean;
}

export interface PlannedOrder {
  readonly atMs: number;
  readonly tenant: Tenant;
  readonly key: string;
  readonly body: OrderBody;
  readonly otherBody: OrderBody;
  readonly deliveries: readonly Delivery[];
  /**
   * Whether the client retries until it has a final response. If not, the order must end on its
   * own.
   */
  readonly persists: boolean;
  /** Cancels this long after the order's id is known. */
  readonly cancelAfterMs?: number;
  /** What the customer does about a pending payment. */
  readonly customer?: PlannedCustomer;
  readonly refunds?: PlannedRefunds;
  /** Cancels after the order is confirmed. */
  readonly cancelsTooLate: boolean;
  /** Also sends invalid requests, which must leave nothing behind. */
  readonly isMalformedToo: boolean;
  /** Whether confirmed is a valid outcome. */
  readonly mayConfirm: boolean;
  /** Only a fault can keep the order from being confirmed. */
  readonly isPlain: boolean;
}

/** Makes Stripe's action a redirect. Nobody visits it. */
const RETURN_URL = 'https://shop.example/return';

/** Plans all orders of a run. Amounts are distinct primes, so a wrong sum identifies its orders. */
export function planOrders(
  seed: string,
  count: number,
  perSecond: number,
  isStripe = false,
): PlannedOrder[] {
  const random = createRandom(seed, 'orders');
  const amounts = primes(count * 2 + 10);
  const orders: PlannedOrder[] = [];
  let sharedWithOther: PlannedOrder | undefined;
  for (let index = 0; index < count; index += 1) {
    const atMs = Math.round((index / perSecond) * 1_000 + random.next() * 200);
    const first = sharedWithOther;
    const order =
      first === undefined
        ? planOrder(random, seed, index, atMs, amounts, isStripe)
        : twinOf(random, first, atMs, amounts[index * 2] ?? 2);
    // In 2% of cases, another tenant's next order reuses the key, half of the time with the same
    // body. A twin gets no twin, which would reuse the key at the first tenant with a different
    // body.
    sharedWithOther = first === undefined && random.chance(0.02) ? order : undefined;
    orders.push(order);
  }
  return orders;
}

function planOrder(
  random: Random,
  seed: string,
  index: number,
  atMs: number,
  amounts: readonly number[],
  isStripe: boolean,
): PlannedOrder {
  const kind = drawKind(random);
  const amount = amounts[index * 2] ?? 2;
  const customer = kind === 'pending' ? planCustomer(random) : undefined;
  // Refund amounts are shares of the order's, which is unknown if two bodies compete for the key.
  const hasRefunds = kind !== 'wrong-body' && random.chance(0.18);
  const isRefundSlow = isStripe && (hasRefunds || kind === 'sold-out') && random.chance(0.25);
  const body: OrderBody = {
    userId: `user-${index}`,
    amount,
    ...(isRefundSlow && { paymentMethod: SLOW_REFUND_METHOD }),
    ...(kind === 'pending' && { paymentMethod: 'pm_requires_action', returnUrl: RETURN_URL }),
    ...(kind === 'declined' && { paymentMethod: 'pm_declined' }),
    ...(hasRefunds && { items: [{ sku: SKUS.plenty, quantity: RETURNABLE_UNITS }] }),
    ...(kind === 'sold-out' && { items: [{ sku: SKUS.none, quantity: 1 }] }),
    ...(kind === 'scarce' && { items: [{ sku: SKUS.scarce, quantity: random.between(1, 3) }] }),
  };
  return {
    atMs,
    tenant: random.pick(TENANTS),
    // Separate with dots. With dashes, some keys would look like card numbers and be rejected.
    key: `hammer-${seed}.${index}.${random.between(0, 999_999_999).toString(36)}`,
    body,
    otherBody: { ...body, amount: amounts[index * 2 + 1] ?? 3 },
    deliveries: planDeliveries(random, kind),
    persists: !random.chance(0.12),
    ...(kind === 'cancelled' && { cancelAfterMs: random.pick([0, 0, 20, 60, 150, 400]) }),
    ...(customer && { customer }),
    ...(hasRefunds && { refunds: planRefunds(random) }),
    cancelsTooLate: random.chance(0.05),
    isMalformedToo: random.chance(0.04),
    mayConfirm:
      kind !== 'declined' && kind !== 'sold-out' && (customer?.result ?? 'approve') === 'approve',
    isPlain: kind === 'plain',
  };
}

function twinOf(random: Random, order: PlannedOrder, atMs: number, amount: number): PlannedOrder {
  return {
    ...order,
    atMs,
    tenant: order.tenant === 'north' ? 'south' : 'north',
    body: random.chance(0.5) ? order.body : { ...order.body, amount },
  };
}

type Kind = 'plain' | 'declined' | 'sold-out' | 'scarce' | 'cancelled' | 'wrong-body' | 'pending';

function drawKind(random: Random): Kind {
  const draw = random.next();
  if (draw < 0.1) return 'cancelled';
  if (draw < 0.23) return 'declined';
  if (draw < 0.33) return 'sold-out';
  if (draw < 0.4) return 'scarce';
  if (draw < 0.46) return 'wrong-body';
  if (draw < 0.62) return 'pending';
  return 'plain';
}

function planDeliveries(random: Random, kind: Kind): Delivery[] {
  const isBurst = random.chance(0.3);
  const count = isBurst ? random.between(3, 8) : random.pick([1, 1, 1, 2, 2, 3]);
  const deliveries = Array.from({ length: count }, (_, index): Delivery => {
    const draw = random.next();
    const prefer =
      kind === 'cancelled' && index === 0
        ? 'respond-async'
        : draw < 0.2
          ? 'respond-async'
          : draw < 0.5
            ? `wait=${random.between(1, 4)}`
            : undefined;
    return {
      afterMs: index === 0 ? 0 : isBurst ? random.between(0, 15) : random.between(50, 4_000),
      api: random.between(0, 1),
      ...(prefer !== undefined && { prefer }),
      ...(random.chance(0.08) && { leaveAfterMs: random.pick([0, 2, 10, 40, 200]) }),
      ...(random.chance(0.3) && { isRearranged: true }),
    };
  });
  if (kind !== 'wrong-body') return deliveries;
  const afterMs = random.pick([0, 3, 30, 500, 3_000]);
  return [...deliveries, { afterMs, api: random.between(0, 1), hasOtherBody: true }];
}

/** The first primes above 100, by a sieve. */
function primes(count: number): readonly number[] {
  // The nth prime is below n (ln n + ln ln n) for n > 5.
  const n = count + 30;
  const limit = Math.ceil(n * (Math.log(n) + Math.log(Math.log(n)))) + 10;
  const isComposite = new Uint8Array(limit);
  const found: number[] = [];
  for (let number = 2; found.length < count && number < limit; number += 1) {
    if (isComposite[number] === 1) continue;
    if (number > 100) found.push(number);
    for (let multiple = number * number; multiple < limit; multiple += number) {
      isComposite[multiple] = 1;
    }
  }
  return found;
}
