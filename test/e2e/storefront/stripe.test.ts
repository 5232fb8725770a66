import assert from 'node:assert/strict';
import type { Browser, Page } from 'playwright-core';
import { startFakeStripe } from '../../support/fake-stripe/server.js';
import type { FakeStripe } from '../../support/fake-stripe/server.js';
import { startBrowser } from '../../console/browser.js';
import { startShop, visit } from './shop.js';
import type { Shop } from './shop.js';

interface ElementsOptions {
  readonly amount: number;
  readonly currency: string;
  readonly captureMethod?: string;
  readonly allowedPaymentMethodTypes: readonly string[];
}

/** The calls that the page makes to Stripe.js. The test gives it `tokenize` and `authenticate`. */
const STRIPE_JS = `window.Stripe = () => ({
  elements: (options) => ({
    options,
    create: () => ({ mount() {} }),
    update: (change) => Object.assign(options, change),
    submit: async () => ({}),
  }),
  createConfirmationToken: async ({ elements }) => ({ confirmationToken: { id: await tokenize(elements.options) } }),
  handleNextAction: ({ clientSecret }) => authenticate(clientSecret),
});`;

describe('the storefront with Stripe keys, on stand-ins for Stripe and Stripe.js', function () {
  this.timeout(300_000);
  let stripe: FakeStripe;
  let shop: Shop;
  let browser: Browser;

  before(async () => {
    stripe = await startFakeStripe();
    shop = await startShop({
      STRIPE_SECRET_KEY: stripe.secretKey,
      STRIPE_API_URL: stripe.url,
      STRIPE_PUBLISHABLE_KEY: 'pk_test_1',
      PAYMENT_CAPTURE: 'manual',
    });
    browser = await startBrowser();
  });
  after(async () => {
    await Promise.all([shop.stop(), browser.close()]);
    await stripe.close();
  });

  it('pays with a second token after a decline, through 3-D Secure, with options that match the PaymentIntent', async () => {
    const cards = [
      'pm_card_visa_chargeDeclinedInsufficientFunds',
      'pm_card_authenticationRequired',
    ];
    let options: ElementsOptions | undefined;
    const standIn = async (page: Page): Promise<void> => {
      await page.route('https://js.stripe.com/**', (route) =>
        route.fulfill({ contentType: 'text/javascript', body: STRIPE_JS }),
      );
      await page.exposeFunction('tokenize', (given: ElementsOptions) => {
        options = given;
        return stripe.account.createToken(cards.shift()!, {
          isManual: given.captureMethod === 'manual',
        });
      });
      await page.exposeFunction('authenticate', (secret: string) =>
        stripe.account.settle(secret.split('_secret')[0]!, true),
      );
    };
    const { add, pay, reads, leave } = await visit(browser, shop, standIn);
    await add('Gooseneck kettle');

    await pay();
    await reads('The card has insufficient funds');
    await pay();

    await reads('You paid $68.00', 'Webhook verified');
    const charged = (await shop.newOrders()).map(({ orderId }) => stripe.moneyOf(orderId).charged);
    assert.deepEqual(charged, [0, 6800]);
    const { params } = stripe.requests.findLast(({ operation }) => operation === 'create')!;
    const types = Object.entries(params).filter(([name]) =>
      name.startsWith('allowed_payment_method_types'),
    );
    assert.deepEqual(
      [options?.amount, options?.currency, options?.allowedPaymentMethodTypes],
      [Number(params['amount']), params['currency'], types.map(([, type]) => type)],
    );
    await leave();
  });
});
