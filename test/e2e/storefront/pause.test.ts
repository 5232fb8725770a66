import assert from 'node:assert/strict';
import type { Browser } from 'playwright-core';
import { command } from '../../cli/command.ts';
import { startBrowser } from '../../console/browser.ts';
import { checkPage } from '../../console/page.ts';
import { startShop, visit } from './shop.ts';
import type { Shop } from './shop.ts';

describe('the storefront, while the checkout is paused,', function () {
  this.timeout(300_000);
  let shop: Shop;
  let browser: Browser;

  before(async () => {
    shop = await startShop();
    browser = await startBrowser();
  });
  after(() => Promise.all([shop.stop(), browser.close()]));

  async function run(...args: string[]): Promise<void> {
    const env = {
      ORDER_SAGA_URL: `http://127.0.0.1:${shop.env['PORT']!}`,
      ORDER_SAGA_OPERATOR_TOKEN: 'ops-token',
    };
    assert.equal((await command(env, args)).exitCode, 0);
  }

  it('tells the customer, and keeps the bag and its key for later', async () => {
    const customer = await visit(browser, shop);
    const bag = () => customer.page.evaluate('localStorage.getItem("bag")');
    await customer.add('Stoneware mug');
    const before = await bag();
    await run('pause', '--why', 'test');

    await customer.pay();

    await customer.reads('We are not taking orders right now');
    await checkPage(customer.page, 'storefront-paused');
    await customer.page.reload();
    assert.deepEqual([await bag(), await shop.outcomes()], [before, []]);

    await run('resume');
    await customer.pay();
    await customer.reads('Thank you!');
    assert.deepEqual(await shop.outcomes(), ['confirmed, charge 2400']);
    await customer.leave();
  });
});
