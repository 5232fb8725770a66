import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Browser } from 'playwright-core';
import { startBrowser } from '../../console/browser.ts';
import { checkPage } from '../../console/page.ts';
import { ROOT } from '../../support/build.ts';
import { createProject } from '../../support/packages.ts';
import { execute } from '../../support/process.ts';
import { blocksOf, moved, openShell } from '../../support/shell.ts';
import { until } from '../../support/until.ts';
import { OFFLINE, startShop, visit } from './shop.ts';
import type { Customer, Shop } from './shop.ts';

const MUG = 'Stoneware mug';
const DRIPPER = 'Clay dripper';
const KETTLE = 'Gooseneck kettle';

const UNUSABLE_STORAGE = {
  blocked: `Object.defineProperty(window, 'localStorage', {
    get() { throw new DOMException('Access is denied for this document.', 'SecurityError'); },
  })`,
  full: `Storage.prototype.setItem = () => { throw new DOMException('Full.', 'QuotaExceededError'); }`,
};

describe('the storefront on the demo provider', function () {
  this.timeout(300_000);
  let shop: Shop;
  let browser: Browser;

  const post = (path: string, body: unknown, headers = {}) =>
    fetch(new URL(path, shop.url), { method: 'POST', body: JSON.stringify(body), headers });

  async function endRefund(orderId: string): Promise<void> {
    const url = `http://127.0.0.1:${shop.env['PAYMENT_PORT']!}/demo/orders/${orderId}/refund-result`;
    const headers = { 'content-type': 'application/json' };
    const body = JSON.stringify({ status: 'succeeded' });
    await until(async () => (await fetch(url, { method: 'POST', headers, body })).ok);
  }

  const outcomes = () => shop.outcomes();

  before(async () => {
    shop = await startShop();
    browser = await startBrowser();
  });
  after(() => Promise.all([shop.stop(), browser.close()]));

  describe('in Chromium', () => {
    let customer: Customer;
    const payWith = (card: string): Promise<void> => customer.payWith(card);

    /** Starts a payment that needs 3-D Secure, and goes back to the shop. @returns the URL of the bank's page. */
    async function leaveBank(): Promise<string> {
      await payWith('A card with 3-D Secure');
      await customer.button('Approve').waitFor();
      const url = customer.page.url();
      await customer.page.goBack();
      await customer.reads('Your bank needs your approval');
      return url;
    }

    /** Pays, and loses the first response. */
    async function payWithoutResponse(): Promise<void> {
      let isPaid = false;
      await customer.page.route(
        '**/api/checkout',
        async (route) => void (isPaid = (await route.fetch()).ok()),
        { times: 1 },
      );
      await customer.pay();
      await until(() => isPaid);
    }

    beforeEach(async () => {
      customer = await visit(browser, shop);
      await customer.add(MUG);
    });
    afterEach(() => customer.leave());

    it('charges once for a double click, and packs the order when its webhook arrives', async () => {
      const { page, add, button, reads } = customer;
      await add('House beans');
      await checkPage(page, 'storefront');
      // Both requests wait for each other, so that they reach the server together.
      let requests = 0;
      await page.route('**/api/checkout', async (route) => {
        requests += 1;
        await until(() => requests >= 2);
        await route.continue();
      });

      await button('Pay $40.50').dblclick();

      await reads('You paid $40.50', 'Webhook verified');
      assert.deepEqual(await outcomes(), ['confirmed, charge 4050']);
      await shop.command.prints(`: 1 × ${MUG}, 1 × House beans`);
      await checkPage(page, 'storefront-paid');
    });

    it('finds the order after a reload that loses the response', async () => {
      const { page, reads } = customer;
      await payWithoutResponse();

      await page.reload();

      await reads('You paid $24.00');
      assert.deepEqual(await outcomes(), ['confirmed, charge 2400']);
    });

    it('shows the receipt again after a reload, until the next purchase begins', async () => {
      const { page, add, pay, reads, button } = customer;
      await pay();
      await reads('You paid $24.00');

      await page.reload();

      const orders = await shop.newOrders();
      assert.equal(orders.length, 1);
      await reads('You paid $24.00', orders[0]!.orderId);
      await add('House beans');
      await page.reload();
      await button('Pay $16.50').waitFor();
      assert.equal(await page.getByRole('status').textContent(), '');
    });

    it('shows the receipt in both tabs if the bank returns to another one', async () => {
      const tab = await customer.openTab(await leaveBank());

      await tab.button('Approve').click();

      const orders = await shop.newOrders();
      assert.equal(orders.length, 1);
      await tab.reads('You paid $24.00', orders[0]!.orderId);
      await customer.reads('You paid $24.00', orders[0]!.orderId);
    });

    it('brings the bag along if the bank declines in another tab', async () => {
      const tab = await customer.openTab(await leaveBank());

      await tab.button('Decline').click();

      await tab.reads('Your bank did not get your approval');
      await tab.pay();
      await tab.reads('You paid $24.00');
      assert.deepEqual(await outcomes(), ['payment-declined', 'confirmed, charge 2400']);
    });

    it('shows nothing of an order to another browser that has its return URL', async () => {
      await payWith('A card with 3-D Secure');
      await customer.button('Approve').click();
      await customer.reads('You paid $24.00');
      const { orderId } = (await shop.newOrders())[0]!;
      const stranger = await visit(browser, shop);

      await stranger.page.goto(`${shop.url}?orderId=${orderId}`);

      await stranger.reads('This browser does not know that order');
      assert.doesNotMatch(await stranger.page.locator('#checkout').innerText(), /ORD-|mug|24/);
      await stranger.leave();
    });

    it('forgets a receipt after an hour', async () => {
      await payWith('A card with 3-D Secure');
      await customer.button('Approve').click();
      await customer.reads('You paid $24.00');
      const { orderId } = (await shop.newOrders())[0]!;

      await customer.page.clock.setFixedTime(Date.now() + 61 * 60_000);
      await customer.page.goto(`${shop.url}?orderId=${orderId}`);

      await customer.reads('This browser does not know that order');
      assert.equal(await customer.page.evaluate('localStorage.length'), 0);
    });

    describe('after a decline at the bank and a payment with another card,', () => {
      let bank: string;

      beforeEach(async () => {
        await payWith('A card with 3-D Secure');
        await customer.button('Decline').waitFor();
        bank = customer.page.url();
        await customer.button('Decline').click();
        await customer.reads('Your bank did not get your approval');
        await payWith('A card that pays');
        await customer.reads('You paid $24.00');
      });
      afterEach(async () => {
        assert.deepEqual(await outcomes(), ['payment-declined', 'confirmed, charge 2400']);
      });

      async function returnFromBank({ page, button }: Pick<Customer, 'page' | 'button'>) {
        await page.getByRole('link', { name: 'Return to the shop' }).click();
        await button(`Add to bag: ${MUG}`).and(page.locator(':enabled')).waitFor();
      }

      it('the bank’s link leads to the receipt, in this tab and in a new one', async () => {
        await customer.page.goto(bank);

        for (const tab of [customer, await customer.openTab(bank)]) {
          await returnFromBank(tab);

          assert.match(await tab.page.getByRole('status').innerText(), /You paid \$24.00/);
          assert.equal(await tab.page.locator('#count').textContent(), '0');
        }
      });

      it('the bank’s link leaves a new bag as it is', async () => {
        await customer.add('House beans');
        await customer.page.goto(bank);

        await returnFromBank(customer);

        assert.equal(await customer.page.locator('#pay').textContent(), 'Pay $16.50');
        assert.equal(await customer.page.getByRole('status').textContent(), '');
      });
    });

    it('shows the receipt after 3-D Secure if the shop is opened as localhost', async () => {
      const tab = await customer.openTab(shop.url.replace('127.0.0.1', 'localhost'));
      await tab.add('House beans');
      await tab.payWith('A card with 3-D Secure');

      await tab.button('Approve').click();

      await tab.reads('You paid $16.50');
      assert.deepEqual(await outcomes(), ['confirmed, charge 1650']);
    });

    for (const minutes of [0, 61]) {
      it(`shows the receipt ${minutes} minutes after the tab was closed during the payment`, async () => {
        await payWithoutResponse();
        await customer.page.close();
        await customer.page.context().clock.setFixedTime(Date.now() + minutes * 60_000);

        const tab = await customer.openTab(shop.url);

        await tab.reads('You paid $24.00');
        assert.deepEqual(await outcomes(), ['confirmed, charge 2400']);
      });
    }

    it('does not place an order at a later visit if its request never arrived', async () => {
      const context = customer.page.context();
      await context.setOffline(true);
      await customer.pay();
      await customer.reads('Still working');
      await customer.page.close();
      await context.setOffline(false);
      await context.clock.setFixedTime(Date.now() + 61 * 60_000);

      const tab = await customer.openTab(shop.url);

      await tab.reads('never reached us');
      await tab.button('Pay $24.00').waitFor();
      assert.deepEqual(await outcomes(), []);
    });

    it('sends one key from two tabs that do not yet see each other’s attempt', async () => {
      await payWithoutResponse();
      await customer.page.evaluate(`localStorage.removeItem('attempt')`);
      await customer.page.close();

      const other = await customer.openTab(shop.url);
      await other.payWith('A card with 3-D Secure');

      await other.reads('You paid $24.00');
      assert.deepEqual(await outcomes(), ['confirmed, charge 2400']);
    });

    it('sells the rest of a bag with a product that has left the catalog', async () => {
      await customer.add(KETTLE);
      await customer.page.route('**/api/shop', async (route) => {
        const json = (await (await route.fetch()).json()) as { products: { name: string }[] };
        const products = json.products.filter(({ name }) => name !== KETTLE);
        await route.fulfill({ json: { ...json, products } });
      });
      await customer.page.reload();

      await customer.pay();

      await customer.reads('You paid $24.00');
      assert.deepEqual(await outcomes(), ['confirmed, charge 2400']);
    });

    it('empties the bag in another tab once it is paid', async () => {
      const other = await customer.openTab(shop.url);
      await other.button('Pay $24.00').waitFor();

      await customer.pay();

      await other.reads('You paid $24.00');
      assert.ok(await other.page.locator('#pay').isDisabled());
      assert.deepEqual(await outcomes(), ['confirmed, charge 2400']);
    });

    it('says that an item is sold out if two are ordered and none is left', async () => {
      await customer.add(DRIPPER);
      await customer.add(DRIPPER);

      await customer.pay();

      await customer.reads(`${DRIPPER} is sold out`);
      assert.ok(await customer.button(`Sold out: ${DRIPPER}`).isDisabled());
      assert.deepEqual(await outcomes(), ['out-of-stock, charge 8800, refund 8800']);
    });

    it('keeps a sold-out mark after the bag has changed and the page is reloaded, for five minutes', async () => {
      const { page, add, remove, pay, reads, button } = customer;
      await add(DRIPPER);
      await pay();
      await reads(`${DRIPPER} is sold out`);
      await remove(DRIPPER);
      assert.deepEqual(await outcomes(), ['out-of-stock, charge 5600, refund 5600']);

      await page.reload();

      await button('Pay $24.00').waitFor();
      assert.equal(await button(`: ${DRIPPER}`).textContent(), 'Sold out');
      await page.clock.setFixedTime(Date.now() + 6 * 60_000);
      await page.reload();
      await add(DRIPPER);
      await button('Pay $56.00').click({ trial: true });
    });

    it('removes no second product if its line moves under a double click', async () => {
      const { page, add, button } = customer;
      await add('House beans');

      await button(`Remove one ${MUG}`).dblclick();

      assert.equal(await page.locator('#total').textContent(), '$16.50');
    });

    it('counts each quick click on one product', async () => {
      const { page, button } = customer;

      await button(`Add to bag: ${MUG}`).click({ clickCount: 3 });
      await button(`Remove one ${MUG}`).dblclick();

      assert.equal(await page.locator('#count').textContent(), '2');
    });

    for (const [state, script] of Object.entries(UNUSABLE_STORAGE)) {
      it(`shows the shelf if the browser’s storage is ${state}, and says why it cannot sell`, async () => {
        const { page, add, reads, leave } = await visit(browser, shop, (opened) =>
          opened.addInitScript(script),
        );

        await add(MUG);

        await reads('cannot save your bag', 'Allow');
        assert.ok(await page.locator('#pay').isDisabled());
        await checkPage(page, 'storefront-no-storage');
        await leave();
      });
    }

    it('keeps a long bag off the tips on a laptop’s screen', async () => {
      const { page, add, reads } = customer;
      await page.setViewportSize({ width: 1280, height: 800 });
      await add('House beans');
      await add(KETTLE);
      await payWith('A card that is declined');
      await reads('Your card was declined');

      await page.evaluate('scrollTo(0, document.body.scrollHeight)');

      const bag = (await page.locator('#checkout').boundingBox())!;
      const tips = (await page.locator('.tips').boundingBox())!;
      const isApart = bag.y + bag.height <= tips.y || tips.x + tips.width <= bag.x;
      assert.ok(isApart, JSON.stringify({ bag, tips }));
      await checkPage(page, 'storefront-long-bag');
      assert.deepEqual(await outcomes(), ['payment-declined']);
    });

    it('keeps its key after a proxy’s 502', async () => {
      await customer.page.route(
        '**/api/checkout',
        async (route) =>
          route.fulfill({ response: await route.fetch(), status: 502, body: 'Bad Gateway' }),
        { times: 1 },
      );

      await customer.pay();

      await customer.reads('You paid $24.00');
      assert.deepEqual(await outcomes(), ['confirmed, charge 2400']);
    });

    it('takes a second card after a decline, on a phone', async () => {
      await customer.page.setViewportSize({ width: 360, height: 740 });
      await payWith('A card that is declined');
      await customer.reads('Your card was declined');
      await checkPage(customer.page, 'storefront-phone');

      await payWith('A card that pays');

      await customer.reads('You paid $24.00');
      assert.deepEqual(await outcomes(), ['payment-declined', 'confirmed, charge 2400']);
    });

    it('places one order if Enter is pressed again after a decline', async () => {
      const { page, button, reads } = customer;
      await page.getByLabel('A card that is declined').check();
      await button('Pay $24.00').press('Enter');
      await reads('Your card was declined');

      await page.keyboard.press('Enter');

      assert.match(await page.getByRole('status').innerText(), /Your card was declined/);
      assert.deepEqual(await outcomes(), ['payment-declined']);
    });

    it('names a sold-out item, and sells the rest only once the customer has removed it', async () => {
      const { page, add, remove, pay, reads, button } = customer;
      await add(DRIPPER);
      await button('Pay $56.00').press('Enter');
      await reads(`Out of stock: ${DRIPPER}`);

      await page.keyboard.press('Enter');
      await page.reload();

      await reads(`Out of stock: ${DRIPPER}`, 'Remove it from your bag');
      assert.ok(await button(`Sold out: ${DRIPPER}`).isDisabled());
      assert.ok(await button('Pay $56.00').isDisabled());
      await checkPage(page, 'storefront-sold-out');
      await remove(DRIPPER);
      await pay();
      await reads('You paid $24.00');
      assert.deepEqual(await outcomes(), [
        'out-of-stock, charge 5600, refund 5600',
        'confirmed, charge 2400',
      ]);
    });

    it('does not ask to pay again if the only item is sold out', async () => {
      const { page, add, remove, pay, reads, button } = customer;
      await remove(MUG);
      await add(DRIPPER);

      await pay();

      await reads(`Out of stock: ${DRIPPER}`);
      assert.doesNotMatch(await page.getByRole('status').innerText(), /again/);
      assert.ok(await button('Pay $32.00').isDisabled());
      assert.deepEqual(await outcomes(), ['out-of-stock, charge 3200, refund 3200']);
    });

    it('keeps three kettles in the bag if two are left, and sells those two', async () => {
      const { page, add, remove, pay, reads, button } = customer;
      const command = ['bin/order-saga.js', 'stock', 'set', 'KETTLE', '2', '--available'];
      await execute(process.execPath, command, { cwd: ROOT, env: shop.env });
      for (let count = 0; count < 3; count++) await add(KETTLE);

      await pay();

      await reads(`fewer than 3 × ${KETTLE}`, 'Lower the quantity');
      await checkPage(page, 'storefront-too-many');
      await remove(MUG);
      await page.getByText('Fewer than 3 left').waitFor();
      assert.ok(await button('Pay $204.00').isDisabled());
      await remove(KETTLE);
      await pay();
      await reads('You paid $136.00');
      assert.deepEqual(await outcomes(), [
        'out-of-stock, charge 22800, refund 22800',
        'confirmed, charge 13600',
      ]);
    });

    it('tells of a sold-out item while its refund is pending, and sells the rest meanwhile', async () => {
      const { page, add, remove, reads } = customer;
      const card = `document.querySelector('[name=card]').value`;
      await add(DRIPPER);
      await page.evaluate(`${card} = 'pm_refund_pending'`);
      await customer.pay();
      await reads(`Out of stock: ${DRIPPER}`, 'on its way back');
      await checkPage(page, 'storefront-refund-pending');

      await page.evaluate(`${card} = 'pm_ok'`);
      await remove(DRIPPER);
      await add('House beans');
      await customer.pay();

      await reads('You paid $40.50');
      const [failed] = (await shop.api.orders.page({ status: 'compensating' })).orders;
      await endRefund(failed!.orderId);
      assert.deepEqual(await outcomes(), [
        'out-of-stock, charge 5600, refund 5600',
        'confirmed, charge 4050',
      ]);
    });

    it('survives Back and a reload during 3-D Secure, and returns with the order ID', async () => {
      const { page, button, reads } = customer;
      await payWith('A card with 3-D Secure');
      await button('Approve').waitFor();
      await page.goBack();
      await page.reload();
      await reads('Your bank needs your approval');
      await checkPage(page, 'storefront-pending');
      await button('Continue to your bank').click();

      const returned = page.waitForRequest(/\/\?orderId=ORD-/);
      await button('Approve').click();

      await reads('You paid $24.00', new URL((await returned).url()).searchParams.get('orderId')!);
      assert.deepEqual(await outcomes(), ['confirmed, charge 2400']);
    });

    it('explains a failed 3-D Secure, and cancels a pending payment', async () => {
      const { page, button, reads } = customer;
      await payWith('A card with 3-D Secure');
      await button('Decline').click();
      await reads('Your bank did not get your approval');

      await payWith('A card with 3-D Secure');
      await button('Approve').waitFor();
      await page.goBack();
      await button('Cancel the payment').click();

      await reads('Your order was cancelled');
      assert.deepEqual(await outcomes(), ['payment-declined', 'order-cancelled, void 0']);
    });

    it('says that a cancel has failed, and lets the customer try again', async () => {
      const { page, button, reads, isAlerted } = customer;
      await leaveBank();
      await page.route('**/api/*', (route) => route.abort());
      const pollFailed = page.waitForEvent('requestfailed', (one) =>
        one.url().endsWith('/checkout'),
      );

      await button('Cancel the payment').click();

      await pollFailed;
      await isAlerted('We could not cancel the payment', 'could not be reached');
      await checkPage(page, 'storefront-cancel-failed');
      assert.ok(await button('Cancel the payment').isEnabled());
      await page.unroute('**/api/*');
      await button('Cancel the payment').click();
      await reads('Your order was cancelled');
      assert.deepEqual(await outcomes(), ['order-cancelled, void 0']);
    });

    it('says why the shop does not load, and opens once it does', async () => {
      const { page, button, isAlerted } = customer;
      await page.route('**/api/shop', (route) => route.fulfill({ status: 502, body: 'Bad' }));

      await page.reload();

      await isAlerted('We could not load the shop', 'error 502');
      await checkPage(page, 'storefront-not-loaded');
      await page.unroute('**/api/shop');
      await button('Pay $24.00').waitFor();
      assert.equal(await page.getByText('We could not load').count(), 0);
    });
  });

  describe('without a browser', () => {
    it('takes no price from the browser, and rejects an invalid cart', async () => {
      const attempt = { key: randomUUID(), paymentMethod: 'pm_ok', amount: 1, total: 4800 };
      for (const cart of [null, {}, { MUG: -1 }, { MUG: 1.5 }, { MUG: 1, OTHER: 1 }]) {
        assert.match(
          await (await post('/api/checkout', { ...attempt, cart })).text(),
          /"rejected"/,
        );
      }

      await post('/api/checkout', { ...attempt, cart: { MUG: 2 } });

      assert.deepEqual(await outcomes(), ['confirmed, charge 4800']);
    });

    it('reports a key’s order, and its amount, also if the catalog has changed since', async () => {
      const attempt = { key: randomUUID(), paymentMethod: 'pm_ok', total: 2400 };
      await post('/api/checkout', { ...attempt, cart: { MUG: 1 } });

      // To the server, these carts are one with a new price and one with a product that is gone.
      for (const cart of [{ MUG: 2 }, { MUG: 1, GONE: 1 }]) {
        const response = await post('/api/checkout', { ...attempt, cart });

        assert.partialDeepStrictEqual(await response.json(), { status: 'confirmed', amount: 2400 });
      }
      assert.deepEqual(await outcomes(), ['confirmed, charge 2400']);
    });

    it('takes no order’s ID, user or reference as its key', async () => {
      const [userId, reference] = [randomUUID(), randomUUID()];
      const order = { userId, reference, amount: 500 };
      const { orderId } = await shop.api.orders.place(order, { idempotencyKey: randomUUID() });

      for (const key of [orderId, userId, reference]) {
        const attempt = { key, cart: { MUG: 1 }, paymentMethod: 'pm_ok', isOld: true };

        assert.match(await (await post('/api/checkout', attempt)).text(), /"rejected"/);
      }
      await shop.newOrders();
    });

    it('packs nothing for a webhook with a wrong signature', async () => {
      const data = { orderId: 'ORD-unsigned' };
      const headers = {
        'webhook-id': 'evt_1',
        'webhook-signature': 'v1,AAAA',
        'webhook-timestamp': String(Math.floor(Date.now() / 1000)),
      };

      const { status } = await post('/webhook', { type: 'order.confirmed', data }, headers);

      assert.deepEqual(
        [status, await (await post('/api/parcel', data)).json()],
        [400, { isPacking: false }],
      );
    });

    it('has a stack on which the guide leads from an empty folder to a paid order', async () => {
      const guide = await readFile(join(ROOT, 'docs/storefront.md'), 'utf8');
      const [start, install = '', twice = '', others = '', soldOut = ''] = blocksOf(guide);
      assert.match(start ?? '', /npm start/);
      const { folder: cwd, remove } = await createProject();
      const { paste } = openShell(shop.env, { ...process.env, ...OFFLINE });
      try {
        await paste(`rm package.json\n${install.replace('/path/to/order-saga', ROOT)}`, { cwd });
        await writeFile(join(cwd, 'pay.mjs'), moved(/```js\n(.*?)```/s.exec(guide)![1]!, shop.env));

        assert.match(await paste(twice, { cwd }), /^(confirmed ORD-\w+\n)\1$/);
        const [, url] = /^cancelled generic_decline\nprocessing (\S+)\n$/.exec(
          await paste(others, { cwd }),
        )!;
        await fetch(url!, { method: 'POST', body: new URLSearchParams({ result: 'approve' }) });
        assert.match(await paste(others, { cwd }), /\nconfirmed ORD-/);
        assert.match(
          await paste(soldOut, { cwd }),
          /^processing ORD-\w+\nfailed \[ 'SOLD-OUT' \]\n$/,
        );
      } finally {
        await remove();
      }
    });

    it('stops the shop and its stack on ctrl-c', async () => {
      await shop.command.stop('SIGINT');

      assert.equal(await shop.command.exitCode, 0);
      for (const name of ['SHOP_PORT', 'PORT']) {
        await assert.rejects(fetch(`http://127.0.0.1:${shop.env[name]!}/`));
      }
    });
  });
});
