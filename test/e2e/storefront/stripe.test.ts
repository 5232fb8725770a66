import assert from 'node:assert/strict';
import type { Browser, Page } from 'playwright-core';
import { orderWorkflowId } from '../../../src/orders/workflow-id.ts';
import { keyDigestOf } from '../../../src/worker/key-digests.ts';
import { startFakeStripe } from '../../support/fake-stripe/server.ts';
import type { FakeStripe } from '../../support/fake-stripe/server.ts';
import { startBrowser } from '../../console/browser.ts';
import { stackOf } from '../../support/launched-stack.ts';
import { openPool } from '../../support/postgres.ts';
import { until } from '../../support/until.ts';
import { startShop, visit } from './shop.ts';
import type { Shop } from './shop.ts';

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

/** Runs the page's timers at once, and adds up their delays. */
const SKIP_PAUSES = `{
  const later = setTimeout;
  window.waitedMs = 0;
  window.setTimeout = (run, ms = 0) => waitedMs < 1_800_000 && later(() => ((waitedMs += ms), run()));
}`;

interface StripeJs {
  readonly tokenize: (options: ElementsOptions) => unknown;
  readonly authenticate?: (secret: string) => unknown;
}

async function standIn(
  page: Page,
  { tokenize, authenticate = () => ({}) }: StripeJs,
): Promise<void> {
  await page.route('https://js.stripe.com/**', (route) =>
    route.fulfill({ contentType: 'text/javascript', body: STRIPE_JS }),
  );
  await page.exposeFunction('tokenize', tokenize);
  await page.exposeFunction('authenticate', authenticate);
}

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
    const { add, pay, reads, leave } = await visit(browser, shop, (page) =>
      standIn(page, {
        tokenize: (given) => {
          options = given;
          return stripe.account.createToken(cards.shift()!, {
            isManual: given.captureMethod === 'manual',
          });
        },
        authenticate: (secret) => stripe.account.settle(secret.split('_secret')[0]!, true),
      }),
    );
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

  it('does not offer the bag again if a restore has lost its order', async () => {
    const tokenize = () => stripe.account.createToken('pm_card_visa', { isManual: true });
    const { page, add, pay, reads, leave } = await visit(browser, shop, (opened) =>
      standIn(opened, { tokenize }),
    );
    await add('Stoneware mug');
    await pay();
    await reads('You paid $24.00');
    await add('Stoneware mug');
    // To the payment service, the next order now looks like a repeat of a lost one.
    const { env } = await stackOf(shop.env['DATA_DIR']!);
    const ledger = openPool(env['PAYMENT_DATABASE_URL']!);
    const orders = openPool(env['DATABASE_URL']!);
    const key = await page.evaluate<string>('JSON.parse(localStorage.bag).key');
    const { orderId, tenant } = (await shop.newOrders()).at(-1)!;
    const { rows } = await orders.query<{ id: string }>('select deployment_id as id from settings');
    await ledger.query('update provider_payments set key_digest = $1 where order_id = $2', [
      keyDigestOf(rows[0]!.id, orderWorkflowId(tenant, key)),
      orderId,
    ]);
    await Promise.all([ledger.end(), orders.end()]);

    await pay();

    await reads('You have already placed this order', orderId);
    assert.equal(await page.locator('#count').textContent(), '0');
    await leave();
  });

  it('keeps the bag as it is while Stripe.js makes the token', async () => {
    let isReleased = false;
    const tokenize = async () => {
      await until(() => isReleased);
      return stripe.account.createToken('pm_card_visa', { isManual: true });
    };
    const { add, pay, reads, button, leave } = await visit(browser, shop, (page) =>
      standIn(page, { tokenize }),
    );
    await add('Stoneware mug');

    await pay();

    const isLocked = await button('Add to bag: House beans').isDisabled();
    isReleased = true;
    assert.ok(isLocked);
    await reads('You paid $24.00');
    await leave();
  });

  it('says that Stripe.js did not load, also after the bag has changed', async () => {
    const { page, add, isAlerted, leave } = await visit(browser, shop, (opened) =>
      opened.route('https://js.stripe.com/**', (route) => route.abort()),
    );
    await page.getByText('Stripe.js could not be loaded').waitFor();

    await add('Stoneware mug');

    await isAlerted('Stripe.js could not be loaded');
    await leave();
  });

  it('makes fewer than 100 reads at Stripe in a tab that waits for 30 minutes', async () => {
    const tokenize = () =>
      stripe.account.createToken('pm_card_authenticationRequired', { isManual: true });
    const { page, add, pay, leave } = await visit(browser, shop, async (opened) => {
      await standIn(opened, { tokenize });
      await opened.addInitScript(SKIP_PAUSES);
    });
    await add('Stoneware mug');
    const before = stripe.requests.length;
    const reads = (): number =>
      stripe.requests.slice(before).filter(({ operation }) => operation === 'retrieve').length;

    await pay();

    await until(async () => reads() >= 100 || (await page.evaluate('waitedMs >= 1_800_000')));
    assert.ok(reads() > 0 && reads() < 100, `${reads()} reads`);
    await leave();
  });
});
