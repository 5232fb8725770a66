import { isDeepStrictEqual } from 'node:util';
import { AS_WORKER } from '../test/support/downstream.js';
import { ask } from '../test/support/send.js';
import type { InventoryLine, RefundDocument } from './journal.js';
import type { Product } from './product.js';
import type { Random } from '../test/support/random.js';
import type { SendRecorded } from './sender.js';

/** A list of refunds as an operator reads it. Undefined if no API responds. */
export async function readRefunds(
  product: Product,
  path: string,
): Promise<readonly RefundDocument[] | undefined> {
  const headers = { authorization: `Bearer ${product.tokenOf('operator')}` };
  for (const api of product.apis) {
    const list = await ask<{ refunds: RefundDocument[] }>(`${api}${path}`, { headers });
    if (list !== undefined) return list.refunds;
  }
  return undefined;
}

/** Retries each stuck refund, or does its step by hand and resolves it. */
export async function helpStuckRefunds(
  product: Product,
  sendRecorded: SendRecorded,
  random: Random,
): Promise<void> {
  for (const refund of (await readRefunds(product, '/refunds/needing-attention')) ?? []) {
    const { orderId, refundId, steps } = refund;
    const step = steps.find(({ state }) => state === 'stuck')?.name;
    if (step === undefined) continue;
    const mustResolve = product.stripe?.hasStoredError(`${refundId}:${step}`) === true;
    const isByHand = mustResolve || random.chance(0.4);
    const isSettled = isByHand && (await settleByHand(product, sendRecorded, refund, step));
    const action = isSettled ? 'resolve' : 'retry';
    await sendRecorded(
      { request: `${action}-refund`, tenant: 'operator', orderId, step },
      `${random.pick(product.apis)}/orders/${orderId}/refunds/${refundId}/${action}`,
      {
        method: 'POST',
        headers: { authorization: `Bearer ${product.tokenOf('operator')}` },
        body: JSON.stringify({
          step,
          who: 'hammer',
          why: isSettled ? 'done by hand' : 'the service is fixed',
        }),
      },
    );
  }
}

/**
 * Makes the step's call with the step's own key.
 *
 * @returns whether the step has certainly taken effect.
 */
async function settleByHand(
  product: Product,
  sendRecorded: SendRecorded,
  { orderId, refundId, amount, items }: RefundDocument,
  step: string,
): Promise<boolean> {
  const key = `${refundId}:${step}`;
  product.stripe?.spare(orderId);
  const isKeySpent = product.stripe?.hasStoredError(key) === true;
  const reservationKey = `${orderId}:inv`;
  const path = `/ledger?orderId=${orderId}`;
  const ledger = await ask<InventoryLine[]>(`${product.inventory}${path}`, { headers: AS_WORKER });
  if (step === 'restock' && ledger === undefined) return false;
  // Only a restock of the whole order is a release.
  const isRelease = isDeepStrictEqual(ledger?.[0]?.items, items);
  const post = (url: string, body: object) =>
    sendRecorded(
      { request: 'by-hand', tenant: 'operator', orderId, step, downstreamKey: key },
      url,
      {
        method: 'POST',
        headers: { ...AS_WORKER, 'idempotency-key': key },
        body: JSON.stringify(body),
      },
    );
  const sent = await (step === 'refund'
    ? post(`${product.payment}/charges/${orderId}:pay/refunds`, { orderId, amount })
    : isRelease
      ? post(`${product.inventory}/releases`, { orderId, reservationKey })
      : post(`${product.inventory}/reservations/${reservationKey}/returns`, { orderId, items }));
  if (sent.kind !== 'ok') return false;
  // Stripe replays its 500 under this key, so only the Dashboard can return the money.
  if (isKeySpent && sent.wire.status === 503) {
    const isPaid = product.stripe.refundInDashboard(orderId, key, amount);
    if (!isPaid) product.stripe.expireError(key);
    return isPaid;
  }
  return sent.wire.status === 200 || sent.wire.status === 201;
}
