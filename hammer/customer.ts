import { ask, send } from '../test/support/send.ts';
import type { OrderDocument } from './journal.ts';
import type { PlannedCustomer } from './plan-payments.ts';
import type { Tenant } from './plan.ts';
import { SETTINGS } from './product.ts';
import type { Product } from './product.ts';
import { pause } from './pause.ts';

const POLL_MS = 400;
const MAX_POLLS = 100;
const ACTION_TIMEOUT_MS = Number(SETTINGS.PAYMENT_ACTION_TIMEOUT_SECONDS) * 1_000;

interface Checkout {
  readonly product: Product;
  readonly tenant: Tenant;
  readonly orderId: string;
  readonly cancel: () => Promise<void>;
}

/** Follows an order's redirect and decides there. The customer does not return to the shop, which would wake the order. */
export async function actAsCustomer(
  { result, races, offsetMs }: PlannedCustomer,
  checkout: Checkout,
  signal: AbortSignal,
): Promise<void> {
  if (result === 'abandon') return;
  const order = await untilAction(checkout, signal);
  const url = order?.nextAction?.url;
  if (order === undefined || url === undefined) return;
  if (new URL(url).hostname !== '127.0.0.1')
    throw new Error(`The redirect leaves loopback: ${url}`);
  const waitingSince = Date.parse(
    order.steps.find(({ name }) => name === 'payment')?.waitingSince ?? '',
  );
  const rivalInMs = {
    nothing: 0,
    cancel: 100,
    deadline: waitingSince + ACTION_TIMEOUT_MS - Date.now(),
  }[races];
  const decide = async (): Promise<void> => {
    await pause(rivalInMs + offsetMs, signal);
    const headers = { 'content-type': 'application/x-www-form-urlencoded' };
    await send(url, { method: 'POST', headers, body: `result=${result}` });
  };
  await Promise.all([
    decide(),
    races === 'cancel' && pause(rivalInMs, signal).then(checkout.cancel),
  ]);
}

/** @returns undefined if the order went past its payment without an action. */
async function untilAction(
  { product, tenant, orderId }: Checkout,
  signal: AbortSignal,
): Promise<OrderDocument | undefined> {
  const headers = { authorization: `Bearer ${product.tokenOf(tenant)}` };
  for (let poll = 0; poll < MAX_POLLS && !signal.aborted; poll += 1) {
    const api = product.apis[poll % 2] ?? '';
    const order = await ask<OrderDocument>(`${api}/orders/${orderId}`, { headers });
    if (order?.nextAction) return order;
    if (order !== undefined && order.status !== 'processing') return undefined;
    await pause(POLL_MS, signal);
  }
  return undefined;
}
