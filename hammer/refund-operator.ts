import { isDeepStrictEqual } from 'node:util';
import { AS_WORKER } from '../test/support/downstream.ts';
import { ask } from '../test/support/send.ts';
import type { InventoryLine, OrderDocument, RefundDocument } from './journal.ts';
import type { Product } from './product.ts';
import type { Random } from '../test/support/random.ts';
import type { Runbook } from './runbook.ts';
import type { SendRecorded } from './sender.ts';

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

/** Follows the debt of each stuck refund. One that may be retried is sometimes resolved, withdrawn or done by hand instead. */
export async function helpStuckRefunds(
  product: Product,
  sendRecorded: SendRecorded,
  runbook: Runbook,
  random: Random,
): Promise<void> {
  const { stripe } = product;
  for (const refund of (await readRefunds(product, '/refunds/needing-attention')) ?? []) {
    const { orderId, refundId, steps } = refund;
    const step = steps.find(({ state }) => state === 'stuck')?.name;
    if (step === undefined) continue;
    const call = { orderId, refundId, step };
    const debt = step === 'refund' ? refund.debt : undefined;
    if (debt?.state === 'held') await runbook.seeToHold(call, debt);
    if (debt?.state === 'held' || debt?.next.do === 'wait') continue;

    // Stripe replays its 500 under this key, so only the Dashboard can return the money.
    const isKeySpent = stripe?.hasStoredError(`${refundId}:${step}`) === true;
    const mayRetry = debt === undefined || debt.next.do === 'retry';
    const wantsResolve = mayRetry ? isKeySpent || random.chance(0.2) : debt.stop !== undefined;
    if (debt && wantsResolve && (await mayResolve(product, refund)))
      await (mayRetry ? runbook.resolve(call) : runbook.seeToStop(call, debt));
    else if (debt && mayRetry && random.chance(0.1)) await runbook.withdraw(call, debt);
    else {
      if (isKeySpent) stripe.expireError(`${refundId}:${step}`);
      if (!mayRetry) await runbook.sendOrWithdraw(call, debt);
      else if (random.chance(0.3) && (await settleByHand(product, sendRecorded, refund, step)))
        await runbook.tell('resolve', call, 'done by hand');
      else await runbook.tell('retry', call, 'the service is fixed');
    }
  }
}

/** The checker counts only refunds as a resolve's money, so a disputed order gets none. */
async function mayResolve(product: Product, { orderId, steps }: RefundDocument): Promise<boolean> {
  if (steps[0]?.interventions?.some(({ inAdditionTo }) => inAdditionTo)) return false;
  const order = await readOrder(product, orderId);
  if (order?.status !== 'confirmed') return false;
  return product.stripe?.spareDisputes(orderId) ?? order.dispute === null;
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
  return sent.kind === 'ok' && (sent.wire.status === 200 || sent.wire.status === 201);
}

/** Reads an order as an operator. Undefined if no API returns it. */
export async function readOrder(
  product: Product,
  orderId: string,
): Promise<OrderDocument | undefined> {
  const headers = { authorization: `Bearer ${product.tokenOf('operator')}` };
  for (const api of product.apis) {
    const document = await ask<OrderDocument>(`${api}/orders/${orderId}`, { headers });
    if (document !== undefined) return document;
  }
  return undefined;
}
