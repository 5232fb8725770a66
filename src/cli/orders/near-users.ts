import type { Order } from '../../client/index.ts';
import { looseSpelling, visibleSpelling } from '../../domain/spelling.ts';
import { CommandFailure } from '../exit-codes.ts';
import { listedOrders } from './shop.ts';
import type { Api } from './shop.ts';

/** A short user ID can be part of most others, and the search must not use up the API's rate limit. */
const MAX_COMPARED_ORDERS = 2_000;

/** Names the orders that `redact` has left, but that may be the same person's. It never fails the command. */
export async function noteNearUsers(
  api: Api,
  userId: string,
  tenant: string | undefined,
): Promise<void> {
  const { note } = api.terminal;
  const noteGap = (why: string): void =>
    note(`Other spellings of the user ID may remain. ${why} Use "npx order-saga search".`);
  let compared = 0;
  try {
    for await (const order of listedOrders(api, { search: userId, tenant })) {
      compared += 1;
      if (compared > MAX_COMPARED_ORDERS) {
        noteGap('Too many orders contain it.');
        return;
      }
      const likeness = likenessOf(order, userId);
      if (likeness) note(`${order.orderId} remains, ${likeness}`);
    }
  } catch (error) {
    if (!(error instanceof CommandFailure)) throw error;
    noteGap(`The search failed: ${error.message}`);
  }
}

function likenessOf(order: Order, userId: string): string | undefined {
  const other = order.userId ?? '';
  if (other === userId) return undefined;
  const wanted = looseSpelling(userId);
  // Only an email address names the person wherever it appears. The user 42 is not the reference 42.
  const hasAddress = (text: string): boolean =>
    wanted.includes('@') &&
    looseSpelling(text)
      .split(/[\s<>()",;:|]/)
      .includes(wanted);
  if (looseSpelling(other) === wanted || hasAddress(other))
    return `under the similar user ID ${visibleSpelling(other)}. If that is the same person, redact it too.`;
  return [order.reference ?? '', ...Object.values(order.metadata)].some(hasAddress)
    ? 'and has the address in its reference or metadata. It belongs to another user ID.'
    : undefined;
}
