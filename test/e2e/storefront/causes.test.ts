import assert from 'node:assert/strict';
import type { Browser } from 'playwright-core';
import { startBrowser } from '../../console/browser.ts';
import { checkPage } from '../../console/page.ts';
import { startShop, visit } from './shop.ts';
import type { Customer, Shop } from './shop.ts';

const CASES = [
  { card: 'A card with 3-D Secure', failing: [], cause: 'did not get your approval in time' },
  { card: 'A card that pays', failing: ['charge'], cause: 'could not reach our payment service' },
  { card: 'A card that pays', failing: ['reserve'], cause: 'could not reach our warehouse' },
];

describe('the storefront, when an order expires or a service fails', function () {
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

  /** Makes these operations, and no others, fail with an error that is not retried. */
  async function fail(operations: readonly string[]): Promise<void> {
    const fault = { fault: 'error-before', status: 400 };
    for (const port of [shop.env['PAYMENT_PORT']!, shop.env['INVENTORY_PORT']!]) {
      const { ok } = await fetch(`http://127.0.0.1:${port}/faults`, {
        method: 'PUT',
        headers: { 'content-type': 'application/json' },
        body: JSON.stringify(operations.map((operation) => ({ operation, ...fault }))),
      });
      assert.ok(ok);
    }
  }

  for (const { card, failing, cause } of CASES) {
    it(`says "${cause}"`, async () => {
      await fail(failing);

      await customer.payWith(card);

      await customer.reads(cause, 'You can try again');
    });

    it(`says "${cause}" while the refund is stuck`, async () => {
      await fail([...failing, 'refund']);

      await customer.payWith(card);

      await customer.reads(cause, 'on its way back');
      await checkPage(customer.page, 'storefront-failed');
    });
  }
});
