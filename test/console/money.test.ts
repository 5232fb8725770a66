import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import type { Browser, Locator, Page } from 'playwright-core';
import type { OrderDocument } from '../../src/orders/documents.ts';
import { command } from '../cli/command.ts';
import { heal } from '../support/heal.ts';
import { shortTimeoutStack } from '../support/stack.ts';
import type { RunningStack } from '../support/stack.ts';
import { until } from '../support/until.ts';
import { startBrowser } from './browser.ts';
import { checkPage, sees } from './page.ts';

const REJECT_REFUNDS = [{ operation: 'refund', fault: 'error-before', status: 400 }];
const NOT_REACHED = 'did not reach the customer';

describe('what the console says about money', () => {
  let stack: RunningStack;
  let browser: Browser;
  let page: Page;
  let orderId: string;

  before(async function () {
    this.timeout(180_000); // builds, downloads and starts on a fresh machine
    [stack, browser] = await Promise.all([shortTimeoutStack(), startBrowser()]);
  });
  beforeEach(async () => {
    page = await (await browser.newContext()).newPage();
  });
  afterEach(async () => {
    await page.context().close();
    await heal(stack);
  });
  after(() => browser.close());

  it('shows a failed refund to a tenant and in the list, although its amount was refunded twice', async () => {
    await place();
    await refund({ amount: 1_500 });
    const { providerRefunds } = (await stack.payment.json(`/charges/${orderId}:pay`)) as {
      providerRefunds: { id: string }[];
    };
    await refund({ amount: 1_500 });
    await failRefund(providerRefunds[0]?.id);
    await page.route('**/*', (route) =>
      route.continue({
        headers: { ...route.request().headers(), authorization: 'Bearer demo-token' },
      }),
    );

    await hasLabel('Needs an operator');

    await sees(main(), `Refund of $15.00 ${NOT_REACHED}`, 'a new refund of $15.00');
    assert.deepEqual(await page.locator('.debt button').allInnerTexts(), ['Replace']);
    await checkPage(page, 'failed-refund');
  });

  it('shows what remains of a failed refund, until its replacements add up to it', async () => {
    await place();
    const replaces = (await refund({ amount: 3_000 })).split('/').at(-1);
    await failRefund();
    await refund({ amount: 2_000, replaces });

    await hasLabel('Needs an operator');
    await sees(main(), `Refund of $30.00 ${NOT_REACHED}`, 'a new refund of $10.00');

    await refund({ amount: 1_000, replaces });
    await hasLabel('Partly refunded');
    assert.equal(await page.getByText(NOT_REACHED).count(), 0);
  });

  it('gives a refund that is paid outside one label', async () => {
    await place();
    const path = await stuckRefund({});

    await operate(`${path}/resolve`, { paidOutside: true });
    await orderHas(({ attention }) => attention.length === 0);

    await hasLabel('Refund left to an operator');
  });

  it('gives a compensation that is paid outside the same label', async () => {
    await stack.payment.faults(REJECT_REFUNDS);
    await place({ items: [{ sku: 'SOLD-OUT', quantity: 1 }] }, 'needs_attention');

    await operate(`/orders/${orderId}/undo/resolve`, { step: 'payment', paidOutside: true });
    await orderHas(({ status }) => status === 'cancelled');

    await hasLabel('Refund left to an operator');
  });

  it('names the same amount everywhere after staff have refunded a part of a stuck compensation', async () => {
    await stack.payment.faults(REJECT_REFUNDS);
    await place({ items: [{ sku: 'SOLD-OUT', quantity: 1 }] }, 'needs_attention');
    await atProvider('refunds', { amount: 1_000 });
    await orderHas(({ amountRefunded }) => amountRefunded === 1_000);
    await open('attention');
    await sees(rows().filter({ hasText: orderId.slice(-8) }), 'Refund of $35.00');

    await operate(`/orders/${orderId}/undo/resolve`, { step: 'payment' });
    await open(orderId);

    await sees(page.locator('.debt'), 'Refund of $35.00 is held', 'Pay $35.00 now');
    assert.equal(await page.getByText('Refund of $45.00').count(), 0);
    await atProvider('refunds', { amount: 3_500 });
  });

  it('shows a retry that is rejected again, and counts the unit only once it is back', async () => {
    await command(stack.env, ['stock', 'set', 'MUG', '100']);
    await place({ items: [{ sku: 'MUG', quantity: 2 }] });
    const path = await stuckRefund({
      amount: 4_500,
      restock: true,
      items: [{ sku: 'MUG', quantity: 1 }],
    });
    await stack.payment.faults([{ ...REJECT_REFUNDS[0], status: 422 }]);
    await operate(`${path}/retry`, {});
    await open(orderId);

    await sees(page.locator('.stuck'), 'The retry failed on', 'returned 422');
    await sees(page.locator('.timeline li'), 'Retry failed: Refund of $45.00');
    assert.equal(await page.getByText('A retry was requested').count(), 0);
    const columns = page.getByRole('region', { name: 'Items' }).locator('th');
    assert.deepEqual(await columns.allInnerTexts(), ['SKU', 'Quantity', 'Not yet returned']);
    await checkPage(page, 'retry-failed');

    await stack.payment.faults([]);
    await operate(`${path}/retry`, {});
    await sees(page.locator('h1 .badge'), 'Refunded');
    await until(async () => (await columns.allInnerTexts()).join() === 'SKU,Quantity,Returned');
  });

  it('has each status of a dispute in the timeline, also of a record without their times', async () => {
    await place();
    await atProvider('dispute', { amount: 3_500 });
    await orderHas(({ dispute }) => dispute !== null);
    const sql = `update order_payments set seen_at = jsonb_build_object('charge', seen_at -> 'charge') where order_id = $1`;
    await stack.ordersPool.query(sql, [orderId]);
    await atProvider('dispute', { amount: 3_500, status: 'won' });
    await orderHas(({ dispute }) => dispute?.status === 'won');

    await open(orderId);

    const disputes = page.locator('.timeline li', { hasText: 'Dispute of' }).locator('strong');
    await disputes.first().waitFor();
    assert.deepEqual(await disputes.allInnerTexts(), [
      'Dispute of $35.00: won',
      'Dispute of $35.00: needs response',
    ]);
  });

  async function place(fields: object = {}, status = 'confirmed'): Promise<void> {
    const order = { userId: randomUUID(), amount: 4_500, currency: 'USD', ...fields };
    const { json } = await stack.post(order, { headers: { prefer: 'respond-async' } });
    orderId = String(json['orderId']);
    await orderHas((one) => one.status === status);
  }

  const orderHas = (holds: (order: OrderDocument) => boolean) =>
    until(async () => holds((await stack.get(`/orders/${orderId}`)).json as OrderDocument));

  /** @returns the refund's path. */
  async function refund(body: object, prefer = 'wait=30'): Promise<string> {
    const headers = { 'idempotency-key': randomUUID(), prefer };
    const { json } = await stack.send(`/orders/${orderId}/refunds`, { body, headers });
    return `/orders/${orderId}/refunds/${String(json['refundId'])}`;
  }

  async function stuckRefund(body: object): Promise<string> {
    await stack.payment.faults(REJECT_REFUNDS);
    const path = await refund(body, 'respond-async');
    await orderHas(({ attention }) => attention.includes('refund-stuck'));
    return path;
  }

  async function failRefund(id?: string): Promise<void> {
    await atProvider('refund-result', { status: 'failed', id });
    await orderHas(({ failedRefunds }) => failedRefunds !== undefined);
  }

  async function operate(path: string, fields: object): Promise<void> {
    const body = { who: 'ada', why: 'agreed with the customer', ...fields };
    const { status, text } = await stack.send(path, { token: 'ops-token', body });
    assert.equal(status, 202, text);
  }

  async function atProvider(what: string, body: object): Promise<void> {
    const url = `http://127.0.0.1:${stack.env['PAYMENT_PORT']!}/demo/orders/${orderId}/${what}`;
    const headers = { 'content-type': 'application/json' };
    const response = await fetch(url, { method: 'POST', headers, body: JSON.stringify(body) });
    assert.equal(response.status, 200, await response.text());
  }

  /** The list and the order's page have this label. It leaves the page open. */
  async function hasLabel(label: string): Promise<void> {
    await open(`orders?q=${orderId}`);
    await sees(rows().locator('.badge'), label);
    await open(orderId);
    await sees(page.locator('h1 .badge'), label);
  }

  const open = (fragment: string) =>
    page.goto(`http://127.0.0.1:${stack.env['PORT'] ?? ''}/#${fragment}`);
  const main = (): Locator => page.getByRole('main');
  const rows = (): Locator => page.locator('.list tbody tr');
});
