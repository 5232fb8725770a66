import assert from 'node:assert/strict';
import type { Browser, Page } from 'playwright-core';
import { startShopServices } from '../support/shop-services.ts';
import type { Behavior, ShopServices } from '../support/shop-services.ts';
import type { OrderDocument } from '../../src/orders/documents.ts';
import { command } from '../cli/command.ts';
import { heal } from '../support/heal.ts';
import { startStack, stopStack } from '../support/stack.ts';
import type { RunningStack } from '../support/stack.ts';
import { startBrowser } from './browser.ts';
import { checkPage, sees } from './page.ts';

const ORDER = { userId: 'ada', amount: 4500, currency: 'USD' };

describe('the console of a shop with a review', function () {
  this.timeout(120_000);
  let shop: ShopServices;
  let stack: RunningStack;
  let browser: Browser;
  let page: Page;
  let review: Behavior;

  before(async function () {
    this.timeout(180_000); // builds, downloads and starts on a fresh machine
    shop = await startShopServices(
      ({ name, isCompensation }) => (name === 'points' && !isCompensation ? review : 'works'),
      () => ({ score: 12, taxTransactionId: 'tx_1' }),
    );
    const env = { ...shop.env, ORDER_STEPS: shop.env.ORDER_STEPS.replace('points=', 'review=') };
    [stack, browser] = await Promise.all([startStack(env), startBrowser()]);
    page = await (await browser.newContext()).newPage();
  });
  afterEach(() => heal(stack));
  after(async () => {
    await browser.close();
    await stopStack();
    await shop.close();
  });

  async function place(order = ORDER): Promise<string> {
    const { json } = await stack.post(order, { headers: { prefer: 'respond-async' } });
    const orderId = String(json['orderId']);
    await page.goto(`http://127.0.0.1:${stack.env['PORT']!}/#${orderId}`);
    return orderId;
  }

  async function checkBothWidths(name: string): Promise<void> {
    for (const width of [390, 1280]) {
      await page.setViewportSize({ width, height: 800 });
      await checkPage(page, `${name}-${width}`);
    }
    assert.doesNotMatch(await page.getByRole('main').innerText(), /custom#|check#/i);
  }

  it('says what an order waits for, and until when', async () => {
    review = 'waits';
    const orderId = await place();

    await sees(page.locator('h1 .badge'), 'Waiting for review');
    await sees(page.locator('.timeline'), 'Fraud check succeeded', 'Waiting for review');
    const { steps } = (await stack.get(`/orders/${orderId}`)).json as OrderDocument;
    assert.equal(
      await page.locator('.expiry time').getAttribute('datetime'),
      steps.find(({ name }) => name === 'custom#review')?.expiresAt,
    );
    await checkBothWidths('review');
  });

  it('names a currency once, and wraps the name of a detail between its words', async () => {
    review = 'works';
    await place({ ...ORDER, currency: 'CHF' });
    await sees(page.locator('h1 .badge'), 'Paid');

    assert.match(await page.locator('h1').innerText(), /^CHF\s45\.00\sPaid$/);
    const name = page.locator('dt bdi', { hasText: 'taxTransactionId' }).first();
    const markup = (await name.innerHTML()).replaceAll(/<\/?span>/g, '');
    assert.equal(markup, 'tax<wbr>Transaction<wbr>Id');
    await checkBothWidths('details');
  });

  it('calls a rejected refund rejected, and gives the CLI’s instruction after a resolve', async () => {
    review = 'rejects';
    await stack.payment.faults([{ operation: 'refund', fault: 'error-before', status: 400 }]);
    const orderId = await place();
    await sees(page.locator('.stuck'), 'The payment service has rejected it');
    await checkBothWidths('rejected');

    await page.getByRole('button', { name: 'Pay outside' }).click();
    await checkBothWidths('resolve');
    await page.getByRole('dialog').getByLabel('Reason').fill('closed card');
    await page.keyboard.press('Enter');

    await sees(page.locator('.instruction'), 'You took on $45.00', 'to pay outside the provider');
    await sees(page.locator('h1 .badge'), 'Refund left to an operator');
    const instruction = await page.locator('.instruction strong').innerText();
    assert.equal(await page.locator('.instruction, .stuck').count(), 1);
    await checkBothWidths('resolved');
    const { out } = await command(stack.env, ['status', orderId, '--operator']);
    assert.ok(out.includes(instruction), out);
  });
});
