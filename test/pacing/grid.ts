/** Crosses what a limit is about with how it counts, and with the orders around it. Deadlines are the default ones. */
import assert from 'node:assert/strict';
import { createRandom } from '../support/random.ts';
import type { Random } from '../support/random.ts';
import { tokenBucket } from '../support/token-bucket.ts';
import { SEED } from '../support/seed.ts';
import { countingRejections, fixedWindow } from './limit-shapes.ts';
import { arrivals, simulate } from './simulation.ts';
import type { EndedStep, Step } from './simulation.ts';

/** What an order has that the limit is about. */
interface Mark {
  readonly tenant?: string;
  readonly userId?: string;
  readonly sku?: string;
}

const SCOPES = {
  'one customer': () => ({ userId: 'ada' }),
  'four customers': (n) => ({ userId: `user ${n % 4}` }),
  'one item': () => ({ sku: 'X' }),
  'two items': (n) => ({ sku: n % 2 ? 'X' : 'Y' }),
  'one tenant': () => ({ tenant: 'big' }),
  'four tenants': (n) => ({ tenant: `tenant ${n % 4}` }),
  'a tenant and an item': (n) => (n % 2 ? { tenant: 'big' } : { sku: 'X' }),
  'something unseen': () => ({}),
  'all orders': () => ({}),
  'all orders, in a sale of one item': () => ({ sku: 'X' }),
} satisfies Record<string, (n: number) => Mark>;

/** Every limit ends after this time. That is long enough to cancel an order. */
const LIMIT_SECONDS = 1_200;

/** Each limit but the block allows one call a second. The limited orders come at `perSecond` for `seconds`. */
const SHAPES = {
  'a block': { create: () => () => false, perSecond: 1, seconds: 300 },
  'a bucket': { create: () => tokenBucket(1), perSecond: 2, seconds: 180 },
  'a fixed window': { create: () => fixedWindow(60, 60_000), perSecond: 2, seconds: 180 },
  'a counting window': { create: () => countingRejections(2, 2_000), perSecond: 2, seconds: 180 },
};

const catalog = (size: number) => Array.from({ length: size }, (_, n) => `SKU-${n}`);

/** Each draws a cart. The first item gives way to the one that the limit is about. */
const CARTS = {
  'one item': (random) => random.shuffled(catalog(37)).slice(0, 1),
  'several items and a bag': (random) => [
    ...random.shuffled(catalog(37)).slice(0, random.between(1, 4)),
    'BAG',
  ],
  'three of six items': (random) => random.shuffled(catalog(6)).slice(0, 3),
} satisfies Record<string, (random: Random) => readonly string[]>;

interface Cell {
  readonly scope: keyof typeof SCOPES;
  readonly shape: keyof typeof SHAPES;
  readonly cart: keyof typeof CARTS;
  /** The time between two healthy orders. */
  readonly gapSeconds: number;
  readonly workers: number;
}

const keysOf = <T extends object>(table: T) => Object.keys(table) as (keyof T)[];

export const CELLS: readonly Cell[] = keysOf(SCOPES).flatMap((scope) =>
  keysOf(SHAPES).flatMap((shape) =>
    keysOf(CARTS).flatMap((cart) =>
      [1, 10, 45].flatMap((gapSeconds) =>
        [1, 2].map((workers) => ({ scope, shape, cart, gapSeconds, workers })),
      ),
    ),
  ),
);

const isOnAllOrders = ({ scope }: Cell) => scope.startsWith('all orders');

const titleOf = ({ scope, shape, cart, gapSeconds, workers }: Cell) =>
  `${shape} on ${scope}; carts of ${cart}; another order every ${gapSeconds} s; workers: ${workers}`;

const isHealthy = (key: string) => key.startsWith('healthy');

/**
 * The least calls per second that a limit on all orders must serve, with one worker and with two. They are what 0.6.0
 * serves, less the noise between seeds.
 */
const LEAST_RATES = {
  'a bucket': [0.8, 0.72],
  'a fixed window': [0.97, 0.97],
  'a counting window': [0.37, 0.09],
} as const;

/** Among so few items, the first 429s look like a limit on some of them, so a counting window gets more calls. */
const SMALL_CATALOG_SHARE = 0.7;

/**
 * A longer run of 429s cancels an order, however crowded the service is (src/pacing/streaks.ts). At a counting
 * window, each call that is served is a matter of luck, so one of a cell's orders has such a run on a few seeds.
 */
const UNLUCKY_RUN = 30;

/** Declares a test for each cell. */
export function itHolds(cells: readonly Cell[]): void {
  for (const cell of cells) {
    it(`holds for ${titleOf(cell)}`, async () => {
      const { scope, shape, cart, gapSeconds, workers } = cell;
      const result = await runCell(cell, String(SEED));
      const figures = JSON.stringify(result);

      assert.equal(result.cancelledUnsent, 0, figures);
      if (!isOnAllOrders(cell)) {
        assert.equal(result.healthyCancelled, 0, figures);
        // Only served calls tell a limit on something unseen from one on all orders.
        const canTell = scope !== 'something unseen' || (gapSeconds === 1 && workers === 1);
        if (canTell) assert.ok(result.promptShare >= 0.95, figures);
      } else if (shape !== 'a block') {
        const isCounting = shape === 'a counting window';
        const isMisleading = isCounting && cart === 'three of six items';
        const least = LEAST_RATES[shape][workers - 1]! * (isMisleading ? SMALL_CATALOG_SHARE : 1);
        const unlucky = isCounting ? Math.min(result.cancelledUnlucky, 1) : 0;
        assert.equal(result.cancelled, unlucky, figures);
        assert.ok(result.servedRate >= least, figures);
      }
    });
  }
}

async function runCell(cell: Cell, seed: string) {
  const { create, perSecond, seconds } = SHAPES[cell.shape];
  const random = createRandom(seed, 'carts');
  const order = (step: Step, { tenant = 'shop', userId = step.key, sku }: Mark = {}): Step => {
    const [first, ...others] = CARTS[cell.cart](random);
    const items = [sku ?? first, ...others].map((one) => ({ sku: one, quantity: 1 }));
    // The inventory gets no user ID, and a check does.
    const hasUser = cell.scope.includes('customer') || cell.workers === 2;
    return { ...step, tenant, body: { items, ...(hasUser && { userId }) } };
  };
  const limited = arrivals('limited', perSecond * seconds, perSecond);
  const healthy = arrivals('healthy', seconds / cell.gapSeconds, 1 / cell.gapSeconds, 700);

  const { steps } = await simulate({
    seed,
    workers: cell.workers,
    service() {
      const mayCall = create();
      const isFree = (key: string) => isHealthy(key) && !isOnAllOrders(cell);
      return (key) => isFree(key) || performance.now() > LIMIT_SECONDS * 1_000 || mayCall();
    },
    steps: [
      ...limited.map((step, n) => order(step, SCOPES[cell.scope](n))),
      ...healthy.map((step) => order(step)),
    ],
  });

  const shareOf = (all: readonly EndedStep[], counts: (step: EndedStep) => boolean) =>
    all.filter(counts).length / all.length;
  const others = steps.filter(({ key }) => isHealthy(key));
  const cancelled = steps.filter(({ isDone }) => !isDone);
  return {
    /** The share of the healthy orders that took under 5 s. */
    promptShare: shareOf(others, ({ isDone, elapsedMs }) => isDone && elapsedMs < 5_000),
    healthyCancelled: others.filter(({ isDone }) => !isDone).length,
    cancelled: cancelled.length,
    cancelledUnsent: cancelled.filter(({ calls }) => calls === 0).length,
    cancelledUnlucky: cancelled.filter(({ calls }) => calls > UNLUCKY_RUN).length,
    /** The calls per second that were served while orders came in. */
    servedRate:
      steps.filter(({ isDone, atMs, elapsedMs }) => isDone && atMs + elapsedMs < seconds * 1_000)
        .length / seconds,
  };
}
