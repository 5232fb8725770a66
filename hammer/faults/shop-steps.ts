import { createRandom } from '../../test/support/random.ts';
import type { Behavior, ShopCall } from '../../test/support/shop-services.ts';

/** Longer than the step deadline, and than the time after which a compensation is stuck. */
const OUTAGE_MS = 8_000;

/** Chooses how the shop's services treat each call. Every fault passes by itself. */
export function shopStepFaults(
  seed: string,
  onOutage: (orderId: string) => void,
): (call: ShopCall) => Behavior {
  const random = createRandom(seed, 'shop steps');
  /** By key. */
  const outageEnds = new Map<string, number>();
  return ({ name, key, isCompensation, body }) => {
    if (!outageEnds.has(key)) {
      const isDown = random.chance(0.005);
      outageEnds.set(key, isDown ? Date.now() + OUTAGE_MS : 0);
      if (isDown) onOutage(body.orderId);
    }
    if (Date.now() < (outageEnds.get(key) ?? 0)) return random.pick(['fails', 'is late']);
    if (random.chance(0.01)) return 'rejects';
    if (random.chance(0.05)) return random.pick(['fails', 'loses its response']);
    return name !== 'fraud' && !isCompensation && random.chance(0.05) ? 'waits' : 'works';
  };
}
