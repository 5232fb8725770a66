import assert from 'node:assert/strict';
import type { Browser, Page } from 'playwright-core';
import { startBrowser } from '../../console/browser.ts';
import { checkPage } from '../../console/page.ts';
import { until } from '../../support/until.ts';
import { startCopy } from './copy.ts';
import type { Copy } from './copy.ts';
import { startShop, visit } from './shop.ts';
import type { Customer, Shop } from './shop.ts';

const MUG = 'Stoneware mug';
const CHECKOUT = '**/api/checkout';
const CHANGED = 'Our prices have changed';

describe('the storefront, when its server restarts with other prices,', function () {
  this.timeout(300_000);
  let shop: Shop;
  let browser: Browser;
  let copy: Copy;
  let customer: Customer;

  before(async () => {
    shop = await startShop();
    browser = await startBrowser();
  });
  after(() => Promise.all([shop.stop(), browser.close()]));

  beforeEach(async () => {
    await shop.newOrders();
    copy = await startCopy(shop);
    customer = await visit(browser, copy);
    await customer.add(MUG);
  });
  afterEach(() => Promise.all([customer.leave(), copy.stop()]));

  const priceMugAt = (cents: number) => copy.restartWith('price: 2400', `price: ${cents}`);

  /** Pays, and loses each request until `unroute`. @returns the body of the first. */
  async function payInVain({ page, pay }: Customer): Promise<string> {
    await page.route(CHECKOUT, (route) => route.abort());
    const [request] = await Promise.all([page.waitForRequest(CHECKOUT), pay()]);
    return request.postData()!;
  }

  async function deliver(body: string, { url }: { url: string }): Promise<void> {
    assert.ok((await fetch(`${url}api/checkout`, { method: 'POST', body })).ok);
  }

  /** The page then ends with a receipt or with an objection. */
  async function outcomeOn(page: Page): Promise<string> {
    return page.locator('#status:is([data-tone=good], [data-tone=bad])').innerText();
  }

  for (const cents of [2900, 1900]) {
    it(`refuses the total of an open page, and charges ${cents} once it has shown that`, async () => {
      const { button, reads, page } = customer;
      await priceMugAt(cents);

      await button('Pay $24.00').dblclick();

      await reads(CHANGED);
      await button(`Pay $${cents / 100}.00`).waitFor();
      await checkPage(page, 'storefront-new-price');
      assert.deepEqual(await shop.outcomes(), []);
      await customer.pay();
      await reads(`You paid $${cents / 100}.00`);
      assert.deepEqual(await shop.outcomes(), [`confirmed, charge ${cents}`]);
    });
  }

  it('shows the new total in each open tab', async () => {
    const other = await customer.openTab(copy.url);
    await other.button('Pay $24.00').waitFor();
    await priceMugAt(2900);

    await customer.pay();

    for (const tab of [customer, other]) await tab.button('Pay $29.00').waitFor();
    assert.deepEqual(await shop.outcomes(), []);
  });

  it('offers the rest of the bag if a product has left the catalog of an open page', async () => {
    await customer.add('House beans');
    await copy.restartWith(`sku: 'BEANS'`, `sku: 'TEA'`);

    await customer.pay();

    await customer.reads('We cannot sell');
    await customer.button('Pay $24.00').waitFor();
    assert.deepEqual(await shop.outcomes(), []);
  });

  for (const isReloaded of [false, true]) {
    const repeat = isReloaded ? 'a reload' : 'a repeat';

    it(`gives ${repeat} the receipt whose response was lost`, async () => {
      await deliver(await payInVain(customer), copy);
      await priceMugAt(2900);

      if (isReloaded) await customer.page.reload();
      await customer.page.unroute(CHECKOUT);

      assert.match(await outcomeOn(customer.page), /You paid \$24.00/);
      assert.deepEqual(await shop.outcomes(), ['confirmed, charge 2400']);
    });

    it(`charges nothing for ${repeat} of a request that was lost`, async () => {
      await payInVain(customer);
      await priceMugAt(2900);

      if (isReloaded) await customer.page.reload();
      await customer.page.unroute(CHECKOUT);

      await customer.reads(CHANGED);
      await customer.button('Pay $29.00').waitFor();
      assert.deepEqual(await shop.outcomes(), []);
    });
  }

  for (const added of [[], ['House beans']]) {
    it(`charges once if the first request arrives after its repeat was refused, and ${added.length} products are added`, async () => {
      const late = await payInVain(customer);
      await priceMugAt(2900);
      await customer.page.unroute(CHECKOUT);
      await customer.button('Pay $29.00').waitFor();
      // This server still has the old price.
      await deliver(late, shop);

      for (const name of added) await customer.add(name);
      await customer.pay();

      await customer.reads('You paid');
      assert.deepEqual(await shop.outcomes(), ['confirmed, charge 2400']);
      await customer.reads('You paid $24.00');
    });
  }

  describe('while the customer is at the bank,', () => {
    beforeEach(async () => {
      await customer.payWith('A card with 3-D Secure');
      await customer.button('Approve').waitFor();
      await priceMugAt(1900);
    });

    it('shows the receipt on their return', async () => {
      await customer.button('Approve').click();

      assert.match(await outcomeOn(customer.page), /You paid \$24.00/);
      assert.deepEqual(await shop.outcomes(), ['confirmed, charge 2400']);
    });

    it('shows the total that awaits approval, and can cancel it', async () => {
      const { page, button, reads } = customer;

      await page.goto(copy.url);

      await reads('Your bank needs your approval');
      const amounts = (await page.locator('#checkout').innerText()).match(/\$[\d.]+/g);
      assert.deepEqual(amounts, ['$24.00']);
      await button('Cancel the payment').click();
      await button('Pay $19.00').waitFor();
      assert.deepEqual(await shop.outcomes(), ['order-cancelled, void 0']);
    });
  });

  it('charges no total that the page has made up or left out', async () => {
    const { page, pay, reads } = customer;
    for (const [total, objection] of [
      [1, CHANGED],
      [undefined, 'needs the total'],
      [2401, CHANGED],
      [null, 'needs the total'],
      [0, CHANGED],
      ['2400', 'needs the total'],
    ] as const) {
      let isSent = false;
      await page.route(CHECKOUT, async (route) => {
        await route.continue({
          postData: { ...(route.request().postDataJSON() as object), total },
        });
        isSent = true;
      });

      await pay();

      await until(() => isSent);
      await reads(objection);
    }
    assert.deepEqual(await shop.outcomes(), []);
  });

  it('does not pay for a bag that another tab has saved, until it has shown it', async () => {
    const { page, button } = customer;
    // A page gets no event for its own write, as if the other tab's event were late.
    await page.evaluate(
      `localStorage.bag = JSON.stringify({ ...JSON.parse(localStorage.bag), cart: { MUG: 2 } })`,
    );

    await button('Pay $24.00').click();

    await button('Pay $48.00').waitFor();
    assert.deepEqual(await shop.outcomes(), []);
  });
});
