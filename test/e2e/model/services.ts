import pLimit from 'p-limit';
import type { RunningStack } from '../../support/stack.ts';

export type Operation = 'charge' | 'reserve' | 'refund' | 'release';

/** How a service treats a call, as a fault of the demo services. */
const BEHAVIORS = {
  works: { fault: 'delay-after', delayMs: 0 },
  rejects: { fault: 'error-before', status: 422 },
  'fails with 503': { fault: 'error-before', status: 503 },
  'loses its response': { fault: 'drop-after' },
  'holds the call': { fault: 'hold' },
} as const;

export type Behavior = keyof typeof BEHAVIORS;
export type Behaviors = Partial<Record<Operation, Behavior>>;

/** An order's ID is known only after it has started, so its charge fails until its behaviors are set. */
const UNKNOWN_ORDERS = { operation: 'charge', ...BEHAVIORS['fails with 503'] };

export type Services = Awaited<ReturnType<typeof controlServices>>;

/**
 * Gives each order its own behaviors. A service has one list of faults, so updates are serialized.
 */
export async function controlServices({ payment, inventory }: RunningStack) {
  const byOrder = new Map<string, Behaviors>();
  const inTurn = pLimit(1);

  async function sendFaults(): Promise<void> {
    const faults = [...byOrder].flatMap(([orderId, behaviors]) =>
      Object.entries(behaviors).map(([operation, is]) => ({
        orderId,
        operation,
        ...BEHAVIORS[is],
      })),
    );
    await Promise.all([payment.faults([...faults, UNKNOWN_ORDERS]), inventory.faults(faults)]);
  }

  await sendFaults();
  return {
    set(orderId: string, behaviors: Behaviors): Promise<void> {
      byOrder.set(orderId, { charge: 'works', ...byOrder.get(orderId), ...behaviors });
      return inTurn(sendFaults);
    },

    /** Keeps the list of faults short in a long run. */
    forget: (orderId: string): void => void byOrder.delete(orderId),

    /** Lets the held calls of all orders take effect. */
    async releaseHeldCalls(): Promise<void> {
      await Promise.all([payment.release(), inventory.release()]);
    },
  };
}
