import { randomUUID } from 'node:crypto';
import { retried } from '../support/wire.js';
import type { WireAnswer } from '../support/wire.js';
import { ORDER, WAIT } from './orders.js';
import type { Rig } from './rig.js';

/** Clients that place orders in a loop and retry failed requests. */
export interface Load {
  /** Every status received, including those of retried requests. */
  readonly statuses: ReadonlySet<number>;
  readonly answers: readonly WireAnswer[];
  /** Waits for the clients to finish. @returns the IDs of the placed orders. */
  readonly stop: () => Promise<readonly string[]>;
}

const going = new Set<() => void>();

/** Stops the clients of a failed test, which would otherwise run forever. */
export function endLoads(): void {
  for (const leave of going) leave();
}

export function load(rig: Rig, clients: number): Load {
  const statuses = new Set<number>();
  const answers: WireAnswer[] = [];
  let isGoing = true;
  const leave = (): void => {
    isGoing = false;
    going.delete(leave);
  };
  going.add(leave);
  const placeOne = async (): Promise<void> => {
    const key = randomUUID();
    const answer = await retried(async () => {
      const one = await rig.post(ORDER, { key, headers: WAIT });
      statuses.add(one.status);
      return one;
    });
    answers.push(answer);
  };
  const running = Array.from({ length: clients }, async () => {
    while (isGoing) await placeOne();
  });
  return {
    statuses,
    answers,
    stop: async () => {
      leave();
      await Promise.all(running);
      return answers.map(({ json }) => String(json['orderId']));
    },
  };
}
