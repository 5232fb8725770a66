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

/** Retries each stuck refund, resolves it, or does its step by hand first. */
export async function helpStuckRefunds(
  product: Product,
  sendRecorded: SendRecorded,
  runbook: Runbook,
  random: Random,
): Promise<void> {
  const { stripe } = product;
  for (const refund of (await readRefunds(product, '/refunds/needing-attention')) ?? []) {
    const { orderId, refundId, steps, stoppedBy } = refund;
    const { name: step, hold } = steps.find(({ state }) => state === 'stuck') ?? {};
    if (step === undefined) continue;
    const call = { orderId, refundId, step };
    // Stripe replays its 500 under this key, so only the Dashboard can return the money.
    const isKeySpent = stripe?.hasStoredError(`${refundId}:${step}`) === true;
    const wantsResolve = step === 'refund' && (stoppedBy ?? (isKeySpent || random.chance(0.2)));
    if (hold) await runbook.seeToHold(call, hold);
    else if (wantsResolve && (await mayResolve(product, refund)))
      await (stoppedBy ? runbook.seeToStop(call, stoppedBy) : runbook.resolve(call));
    else {
      if (isKeySpent) stripe.expireError(`${refundId}:${step}`);
      if (stoppedBy) await runbook.sendInAddition(call, stoppedBy);
      else if (random.chance(0.3) && (await settleByHand(product, sendRecorded, refund, step)))
        await runbook.tell('resolve', call, 'done by hand');
      else await runbook.tell('retry', call, 'the service is fixed');
    }
  }
}

/**
 * The checker counts only refunds as a resolve's money, so a disputed order gets none. A refund that no longer fits
 * is sent, so that the provider rejects it.
 */
async function mayResolve(product: Product, { orderId, steps }: RefundDocument): Promise<boolean> {
  if (steps[0]?.interventions?.some(({ inAdditionTo }) => inAdditionTo)) return false;
  const order = await readOrder(product, orderId);
  const hasRoom = order?.status === 'confirmed' && order.amountRefunded < order.amount;
  return hasRoom && (product.stripe?.spareDisputes(orderId) ?? order.dispute === null);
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
