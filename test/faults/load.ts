import { randomUUID } from 'node:crypto';
import { retried } from '../support/wire.ts';
import type { WireResponse } from '../support/wire.ts';
import { ORDER, WAIT } from './orders.ts';
import type { Rig } from './rig.ts';

/** Clients that place orders in a loop and retry failed requests. */
export interface Load {
  /** Every status received, including those of retried requests. */
  readonly statuses: ReadonlySet<number>;
  readonly responses: readonly WireResponse[];
  /** Waits for the clients to finish. @returns the IDs of the placed orders. */
  readonly stop: () => Promise<readonly string[]>;
}

const activeLoads = new Set<() => void>();

/** Stops the clients of a failed test, which would otherwise run forever. */
export function endLoads(): void {
  for (const leave of activeLoads) leave();
}

export function load(rig: Rig, clients: number): Load {
  const statuses = new Set<number>();
  const responses: WireResponse[] = [];
  let isRunning = true;
  const leave = (): void => {
    isRunning = false;
    activeLoads.delete(leave);
  };
  activeLoads.add(leave);
  const placeOne = async (): Promise<void> => {
    const key = randomUUID();
    const response = await retried(async () => {
      const one = await rig.post(ORDER, { key, headers: WAIT });
      statuses.add(one.status);
      return one;
    });
    responses.push(response);
  };
  const running = Array.from({ length: clients }, async () => {
    while (isRunning) await placeOne();
  });
  return {
    statuses,
    responses,
    stop: async () => {
      leave();
      await Promise.all(running);
      return responses.map(({ json }) => String(json['orderId']));
    },
  };
}
