import type { OrderFacts, Reader } from '../../client/instructions.ts';
import type { OrderDocument } from '../../orders/documents.ts';
import { CommandFailure } from '../exit-codes.ts';
import { ask } from './shop.ts';
import type { Api } from './shop.ts';

/** The refunds are read last, so that none is missing that the order's amounts include. */
export const factsOf = (api: Api, orderId: string): Promise<OrderFacts> =>
  ask(api, async (shop, options) => ({
    order: await shop.orders.get(orderId, options),
    refunds: await shop.refunds.list(orderId, options),
  }));

/** The operator whose token is in use. Only a debt that someone has taken on needs that. */
export async function readerOf(
  api: Api,
  { debts = [] }: OrderDocument,
): Promise<Reader | undefined> {
  if (!debts.some(({ next }) => next.do === 'taken-on')) return undefined;
  const caller = await unlessFailed(ask(api, (shop, options) => shop.request('/caller', options)));
  const name = String(caller?.['name']);
  return caller?.['kind'] === 'operator' ? { who: name, operator: name } : undefined;
}

/** For a read that only adds to a response that the command has already. It must not fail now. */
export const unlessFailed = <T>(read: Promise<T>): Promise<T | undefined> =>
  read.catch((error: unknown) => {
    if (error instanceof CommandFailure) return undefined;
    throw error;
  });
