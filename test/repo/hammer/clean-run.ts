import assert from 'node:assert/strict';
import { check } from '../../../hammer/checks/check.ts';
import type { Entry, InventoryLine, Journal, PaymentLine, Timed } from '../../../hammer/journal.ts';
import type { OrderDocument, RefundDocument } from '../../../hammer/journal.ts';

/** A clean run as the hammer records it. Tests mutate it to plant violations. */
export interface Run {
  readonly payment: PaymentLine[];
  readonly inventory: InventoryLine[];
  readonly others: Entry[];
  reserved: number;
}

export const CONFIRMED = orderId(1);
export const SOLD_OUT = orderId(2);
export const CANCELLED = orderId(3);

/** Three orders: 101 confirmed, 103 sold out, and 107 cancelled after both steps. */
export function cleanRun(): Run {
  const run: Run = {
    payment: [charge(1, 101), charge(2, 103), refund(2, 103), charge(3, 107), refund(3, 107)],
    inventory: [reserve(1), reserve(3), release(3)],
    others: [],
    reserved: 1,
  };
  place(run, 1, confirmed(1));
  place(run, 2, problem(2, 'out-of-stock'), {}, undefined, 422);
  place(run, 3, problem(3, 'order-cancelled'), {}, undefined, 422);
  document(run, 1, 101, 'confirmed', null);
  document(run, 2, 103, 'cancelled', 'out-of-stock');
  document(run, 3, 107, 'cancelled', 'order-cancelled');
  return run;
}

export function journalOf({ payment, inventory, others, reserved }: Run): Journal {
  const stock = [{ sku: 'DEFAULT', onHand: 5, reserved, available: 5 - reserved }];
  const entries: Entry[] = [
    { type: 'plan', seed: 'test', minutes: 1, attentionAfterMs: 5_000, stepDeadlineMs: 6_000 },
    ...others,
    { type: 'payment-ledger', lines: payment },
    { type: 'inventory-ledger', lines: inventory },
    { type: 'stock', stock },
  ];
  return entries.map((entry, index): Timed<Entry> => ({ ...entry, atMs: index }));
}

export function place(
  { others }: Run,
  order: number,
  body: string,
  change: { tenant?: string; intent?: string; amount?: number; mayConfirm?: boolean } = {},
  location?: string,
  status = 201,
): void {
  const id = others.length + 1;
  const amount = [0, 101, 103, 107][order] ?? 0;
  const where = location ?? (body.includes('ORD-') ? `/orders/${orderIdIn(body)}` : undefined);
  others.push(
    {
      type: 'invoke',
      id,
      request: 'place',
      tenant: 'north',
      key: `key-${order}`,
      intent: intentOf(order, amount),
      amount,
      mayConfirm: true,
      ...change,
    },
    {
      type: 'ok',
      id,
      status,
      headers: { ...(where !== undefined && { location: where }) },
      body,
    },
  );
}

function document(
  { others }: Run,
  order: number,
  amount: number,
  status: string,
  reason: string | null,
): void {
  others.push({
    type: 'order',
    orderId: orderId(order),
    tenant: 'north',
    status: 200,
    statusForOthers: 404,
    document: {
      orderId: orderId(order),
      sagaId: `order-${order}`,
      status,
      userId: `user-${order}`,
      amount,
      amountRefunded: status === 'cancelled' ? amount : 0,
      attention: [],
      dispute: null,
      reason,
      steps: [],
    },
  });
  others.push(event(orderId(order), `order.${status}`));
  if (status === 'cancelled') others.push(event(orderId(order), 'order.failed'));
}

export function changeDocument(
  { others }: Run,
  id: string,
  fields: Partial<OrderDocument>,
  refunds: readonly RefundDocument[] = [],
): void {
  const order = others.filter((entry) => entry.type === 'order').find((one) => one.orderId === id)!;
  Object.assign(order, { document: { ...order.document, ...fields }, refunds });
}

/** An event that the receiver has verified and accepted. */
export function event(
  id: string,
  eventType: string,
  subject = id,
): Extract<Entry, { type: 'webhook' }> {
  return {
    type: 'webhook',
    tenant: 'north',
    eventId: `evt_${subject}_${eventType}`,
    eventType,
    orderId: id,
    subject,
    status: eventType.split('.')[1] ?? '',
    bodyDigest: 'digest',
    isVerified: true,
    isAccepted: true,
  };
}

/** The messages of the violations that the checker finds, each after its invariant. */
export const findingsOf = (run: Run): string[] =>
  check(journalOf(run)).map(({ invariant, what }) => `${invariant}: ${what}`);

export function charge(order: number, amount: number, second = 10): PaymentLine {
  return paymentLine('charge', order, amount, `${orderId(order)}:pay`, second);
}

export function refund(order: number, amount: number): PaymentLine {
  return paymentLine('refund', order, amount, `${orderId(order)}:comp:pay`, 14);
}

function paymentLine(
  kind: PaymentLine['kind'],
  order: number,
  amount: number,
  key: string,
  second: number,
): PaymentLine {
  return { kind, key, orderId: orderId(order), amount, currency: 'JPY', createdAt: at(second) };
}

export function reserve(order: number): InventoryLine {
  return inventoryLine('reserve', order, `${orderId(order)}:inv`, 12);
}

export function release(order: number, second = 13): InventoryLine {
  return inventoryLine('release', order, `${orderId(order)}:comp:inv`, second);
}

function inventoryLine(
  kind: InventoryLine['kind'],
  order: number,
  key: string,
  second: number,
): InventoryLine {
  const items = [{ sku: 'DEFAULT', quantity: 1 }];
  return { kind, key, orderId: orderId(order), items, createdAt: at(second) };
}

export function confirmed(order: number): string {
  return JSON.stringify({ orderId: orderId(order), sagaId: `order-${order}`, status: 'confirmed' });
}

function problem(order: number, slug: string): string {
  const sagaId = `order-${order}`;
  return JSON.stringify({ type: `/problems/${slug}`, orderId: orderId(order), sagaId });
}

export function remove<T>(lines: T[], isRemoved: (line: T) => boolean): void {
  const kept = lines.filter((line) => !isRemoved(line));
  assert.ok(kept.length < lines.length, 'there was nothing to remove');
  lines.splice(0, lines.length, ...kept);
}

export function orderId(order: number): string {
  return `ORD-${String(order).padStart(32, '0')}`;
}

const orderIdIn = (body: string): string => /ORD-[0-9a-f]{32}/.exec(body)?.[0] ?? '';
export const intentOf = (order: number, amount: number): string =>
  JSON.stringify({ userId: `user-${order}`, amount });
const at = (second: number): string => `2026-01-01T00:00:${String(second).padStart(2, '0')}.000Z`;
