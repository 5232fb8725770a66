import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import type { Browser, Page } from 'playwright-core';
import { sharedStack } from '../support/stack.ts';
import type { RunningStack } from '../support/stack.ts';
import { until } from '../support/until.ts';
import { startBrowser } from './browser.ts';
import { sees } from './page.ts';

/** Does what Chrome's translator does to a page, now and after each change, but keeps the words. */
const TRANSLATOR = `
  const translate = () => {
    const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
    const texts = [];
    while (walker.nextNode()) texts.push(walker.currentNode);
    for (const text of texts.filter(({ parentElement: parent }) => parent.translate && parent.localName !== 'font')) {
      text.replaceWith(Object.assign(document.createElement('font'), { textContent: text.data }));
    }
  };
  translate();
  new MutationObserver(translate).observe(document.body, { subtree: true, childList: true, characterData: true });`;

describe('the support console in a browser that translates it', () => {
  let stack: RunningStack;
  let browser: Browser;
  let page: Page;
  let errors: Error[];

  before(async () => {
    [stack, browser] = await Promise.all([sharedStack(), startBrowser()]);
  });
  after(() => browser.close());
  afterEach(async () => {
    await page.context().close();
    assert.deepEqual(errors, []);
  });

  const urlOf = (fragment: string) => `http://127.0.0.1:${stack.env['PORT']!}/#${fragment}`;
  const button = (name: string) => page.getByRole('button', { name, exact: true });

  async function openOrder(fields: object = {}): Promise<string> {
    const order = { userId: 'ada', amount: 3_000, currency: 'USD', ...fields };
    const orderId = String((await stack.post(order)).json['orderId']);
    page = await browser.newPage();
    errors = [];
    page.on('pageerror', (error) => errors.push(error));
    await page.goto(urlOf(orderId));
    await sees(page.locator('h1'), 'Paid');
    await page.evaluate(TRANSLATOR);
    return orderId;
  }

  /** Waits until the page reads like a new one that is not translated. */
  async function assertCurrent(): Promise<void> {
    const plain = await browser.newPage();
    await plain.goto(page.url());
    let texts: string[] = [];
    await until(async () => {
      texts = await Promise.all([page, plain].map((one) => one.locator('article').innerText()));
      return texts[0] === texts[1];
    }).catch(() => assert.equal(texts[0], texts[1]));
    await plain.close();
  }

  it('names the typed amount on the button, and shows the order after the refund', async () => {
    await openOrder();

    await button('Refund').click();
    await page.getByLabel('Amount').clear();
    await page.keyboard.type('10');
    await button('Refund $10.00').click();

    await sees(page.locator('h1 font'), 'Partly refunded');
    await sees(page.locator('.money font'), 'Charged $30.00, refunded $10.00');
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    await button('Refund').click();
    await button('Close').click();
    await assertCurrent();
  });

  it('keeps an open dialog, its input and the focus while the order changes', async () => {
    const orderId = await openOrder();
    await button('Refund').click();
    await page.getByLabel('Reason').click();
    await page.keyboard.type('too ');

    await stack.send(`/orders/${orderId}/refunds`, {
      body: { amount: 500, restock: true },
      headers: { 'idempotency-key': randomUUID() },
    });
    await sees(page.locator('.money'), 'refunded $5.00');
    await page.keyboard.type('small');

    assert.equal(await page.getByLabel('Reason').inputValue(), 'too small');
    await button('Close').click();
    await assertCurrent();
  });

  it('leaves IDs, SKUs and the customer’s text as they are', async () => {
    const [userId, reference] = ['rose', 'spring sale'];
    const orderId = await openOrder({ userId, reference, metadata: { note: 'blue gift box' } });

    const translated = (await page.locator('font').allTextContents()).join('\n');

    assert.match(translated, /Charged \$30.00/);
    for (const text of [orderId, userId, reference, 'blue gift box', 'DEFAULT']) {
      await page.getByText(text, { exact: true }).waitFor();
      assert.ok(!translated.includes(text), text);
    }
  });
});
