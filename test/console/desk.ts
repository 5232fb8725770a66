/** One order of $45.00 at a time, with what the browser tests of debts do as its shop, its staff and the provider. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import type { Locator } from 'playwright-core';
import type { OrderDocument, RefundDocument } from '../../src/orders/documents.ts';
import { until } from '../support/until.ts';
import type { Tab } from './tab.ts';

export const REJECTED = { fault: 'error-before', status: 400 };
const SOLD_OUT = { items: [{ sku: 'SOLD-OUT', quantity: 1 }] };

export function useDesk(tab: Tab) {
  let orderId: string;

  // A wait must fail before its test does, to say what it has missed.
  beforeEach(function () {
    tab.page.setDefaultTimeout(this.timeout() / 4);
  });

  async function place(fields: object = {}, status = 'confirmed'): Promise<void> {
    const order = { userId: randomUUID(), amount: 4500, currency: 'USD', ...fields };
    const { json } = await tab.stack.post(order, { headers: { prefer: 'respond-async' } });
    orderId = String(json['orderId']);
    await until(async () => (await read()).status === status);
  }

  async function placeStuck(): Promise<void> {
    await tab.stack.payment.faults([{ operation: 'refund', ...REJECTED }]);
    await place(SOLD_OUT, 'needs_attention');
  }

  const failCalls = (fault: object) =>
    tab.stack.payment.faults([{ operation: 'refund', orderId, ...fault }]);

  /** @returns the refund's ID, here and below. */
  async function refund(body: object, prefer = 'wait=30'): Promise<string> {
    const headers = { 'idempotency-key': randomUUID(), prefer };
    const { json, status, text } = await tab.stack.send(`/orders/${orderId}/refunds`, {
      body,
      headers,
    });
    assert.ok(status < 300, text);
    return String(json['refundId']);
  }

  async function stuckRefunds(
    amounts: readonly number[],
    fault: object = REJECTED,
  ): Promise<string[]> {
    await failCalls(fault);
    const ids: string[] = [];
    for (const amount of amounts) ids.push(await refund({ amount }, 'respond-async'));
    await until(async () => (await refunds()).every(({ needsAttention }) => needsAttention));
    return ids;
  }

  async function heldRefund(amount: number, who = 'Ada'): Promise<string> {
    const refundId = (await stuckRefunds([amount])).join();
    await operate(`refunds/${refundId}/resolve`, { who });
    return refundId;
  }

  const asOperator = (fields: object = {}) => ({
    token: 'ops-token',
    body: { who: 'Ada', why: 'agreed with the customer', ...fields },
  });

  async function operate(path: string, fields: object = {}): Promise<void> {
    const { status, text } = await tab.stack.send(`/orders/${orderId}/${path}`, asOperator(fields));
    assert.equal(status, 202, text);
  }

  /** @returns the ID of the provider's newest refund. */
  async function atProvider(what: string, body: object): Promise<string> {
    const { providerRefunds } = (await tab.stack.payment.json(`/demo/orders/${orderId}/${what}`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(body),
    })) as { providerRefunds: { id: string }[] };
    return providerRefunds.at(-1)!.id;
  }

  /** Sends the open dialog as Ada. */
  async function fillIn(button: string, why = 'agreed by phone'): Promise<void> {
    await dialog().getByLabel('Reason').fill(why);
    await dialog().getByLabel('Your name').fill('Ada');
    await dialog().getByRole('button', { name: button, exact: true }).click();
  }

  async function confirm(button: string, why?: string): Promise<void> {
    await fillIn(button, why);
    await dialog().waitFor({ state: 'detached' });
  }

  const read = async () => (await tab.stack.get(`/orders/${orderId}`)).json as OrderDocument;
  const refunds = async () =>
    (await tab.stack.get(`/orders/${orderId}/refunds`)).json['refunds'] as RefundDocument[];
  const paid = async () =>
    (await tab.stack.payment.ledger(orderId))
      .filter(({ kind }) => kind === 'refund')
      .map(({ amount }) => amount);

  const open = (fragment = orderId) => tab.page.goto(`${tab.url}/#${fragment}`);
  const dialog = (): Locator => tab.page.getByRole('dialog');
  const debts = (): Locator => tab.page.locator('.debt');
  const entries = (): Locator => tab.page.locator('.timeline li');
  const rows = (): Locator => tab.page.locator('.list tbody tr');
  const buttons = (): Promise<string[]> => debts().getByRole('button').allInnerTexts();
  /** The browser stops a form, and moves to the first field that lacks a value. */
  const missingAnswer = (): Locator => dialog().locator('input:focus:invalid');

  return {
    get orderId() {
      return orderId;
    },
    place,
    placeStuck,
    failCalls,
    refund,
    stuckRefunds,
    heldRefund,
    asOperator,
    operate,
    atProvider,
    fillIn,
    confirm,
    read,
    refunds,
    paid,
    open,
    dialog,
    debts,
    entries,
    rows,
    buttons,
    missingAnswer,
  };
}
