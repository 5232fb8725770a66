import type { Browser } from 'playwright-core';
import { startBrowser } from '../../console/browser.js';
import { checkPage } from '../../console/page.js';
import { startShop, visit } from './shop.js';
import type { Customer, Shop } from './shop.js';

const EXPIRED = 'Your bank did not get your approval in time';

describe('the storefront, when 3-D Secure expires', function () {
  this.timeout(300_000);
  let shop: Shop;
  let browser: Browser;
  let customer: Customer;

  before(async () => {
    shop = await startShop({ PAYMENT_ACTION_TIMEOUT_SECONDS: '1', FAULTS: 'on' });
    browser = await startBrowser();
  });
  after(() => Promise.all([shop.stop(), browser.close()]));

  beforeEach(async () => {
    // A browser stays on its page after a 204, so the customer never reaches the bank.
    customer = await visit(browser, shop, (page) =>
      page.route('**/approvals/*', (route) => route.fulfill({ status: 204 })),
    );
    await customer.add('Stoneware mug');
  });
  afterEach(() => customer.leave());

  it('gives the cause', async () => {
    await customer.payWith('A card with 3-D Secure');

    await customer.reads(EXPIRED, 'You can try again');
    await checkPage(customer.page, 'storefront-expired');
  });

  it('gives the cause while the payment’s compensation is stuck', async () => {
    await fetch(`http://127.0.0.1:${shop.env['PAYMENT_PORT']!}/faults`, {
      method: 'PUT',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify([{ operation: 'refund', fault: 'error-before', status: 400, times: 1 }]),
    });

    await customer.payWith('A card with 3-D Secure');

    await customer.reads(EXPIRED, 'on its way back');
  });
});
