/** Holds back new orders while the product is behind, so that a slow machine gets fewer of them. */
import type { Wire } from '../test/support/send.ts';
import type { PlannedOrder } from './plan.ts';
import { tryUntil } from '../test/support/until.ts';

/** Enough to keep two cores busy, and few enough that one core meets the steps' deadlines. */
const MAX_OPEN = 8;

/**
 * Orders also stay open in a review, during an outage, and until an operator helps. A fault waits eight seconds for a
 * call, so a new order must come well within that time.
 */
const MAX_HOLD_MS = 3_000;

interface PlayingOrder {
  readonly planned: PlannedOrder;
  readonly final: Wire | undefined;
}

/**
 * Waits until few enough orders are open. A pending payment does not count, because it waits for its customer.
 *
 * @param playing returns the orders whose clients have not left.
 * @returns how long it has waited, in ms.
 */
export async function holdBack(
  playing: () => Iterable<PlayingOrder>,
  maxHoldMs = MAX_HOLD_MS,
): Promise<number> {
  const isOpen = ({ final, planned }: PlayingOrder): boolean =>
    final === undefined && planned.customer === undefined;
  const hasRoom = (): boolean => [...playing()].filter(isOpen).length < MAX_OPEN;
  if (hasRoom()) return 0;
  const begun = performance.now();
  await tryUntil(hasRoom, maxHoldMs);
  return performance.now() - begun;
}
