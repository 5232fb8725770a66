import type { OrderFacts } from '../../client/instructions.ts';
import { CommandFailure } from '../exit-codes.ts';
import { ask } from './shop.ts';
import type { Api } from './shop.ts';

/** The refunds are read last, so that none is missing that the order's amounts include. */
export const factsOf = (api: Api, orderId: string): Promise<OrderFacts> =>
  ask(api, async (shop, options) => ({
    order: await shop.orders.get(orderId, options),
    refunds: await shop.refunds.list(orderId, options),
  }));

/** For a read that only adds to a response that the command has already. It must not fail now. */
export const unlessFailed = <T>(read: Promise<T>): Promise<T | undefined> =>
  read.catch((error: unknown) => {
    if (error instanceof CommandFailure) return undefined;
    throw error;
  });
