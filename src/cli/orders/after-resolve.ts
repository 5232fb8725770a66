/** Tells the operator of a resolve what to do, as the console does. */
import type { OrderFacts } from '../../client/instructions.ts';
import { pause } from '../../client/timing.ts';
import { WAIT } from '../../domain/account/index.ts';
import { CommandFailure } from '../exit-codes.ts';
import { plain } from '../terminal.ts';
import { ask } from './shop.ts';
import type { Api } from './shop.ts';

/** A worker takes up a resolve at once, unless a call is in flight. */
const PATIENCE_MS = 3_000;

const POLL_MS = 250;

const UNREAD = 'Wait: the order could not be read, so it is not known what to do.';

export async function printInstruction(
  api: Api,
  orderId: string,
  instructionOf: (facts: OrderFacts) => string | undefined,
): Promise<void> {
  const endMs = performance.now() + PATIENCE_MS;
  const read = (): Promise<string> =>
    factsOf(api, orderId).then(
      (facts) => instructionOf(facts) ?? WAIT,
      (error: unknown) => {
        // The resolve is stored, so the command must not fail now.
        if (error instanceof CommandFailure) return UNREAD;
        throw error;
      },
    );
  let instruction = await read();
  while (instruction === WAIT && performance.now() < endMs && !api.interrupted.aborted) {
    await pause(POLL_MS, api.interrupted);
    instruction = await read();
  }
  api.terminal.out(plain(instruction));
  if (instruction === WAIT || instruction === UNREAD)
    api.terminal.note(`Next: npx order-saga status ${orderId} --operator`);
}

/** The refunds are read last, so that none is missing that the order's amounts include. */
export const factsOf = (api: Api, orderId: string): Promise<OrderFacts> =>
  ask(api, async (shop, options) => ({
    order: await shop.orders.get(orderId, options),
    refunds: await shop.refunds.list(orderId, options),
  }));
