import assert from 'node:assert/strict';
import type { Browser, Locator, Page } from 'playwright-core';
import type { OrderDocument } from '../../src/orders/documents.ts';
import { command } from '../cli/command.ts';
import { heal } from '../support/heal.ts';
import { startServer } from '../support/local-server.ts';
import type { LocalServer } from '../support/local-server.ts';
import { startStack } from '../support/stack.ts';
import type { RunningStack } from '../support/stack.ts';
import { until } from '../support/until.ts';
import { startBrowser } from './browser.ts';
import { checkPage, sees, takeScreenshot } from './page.ts';

const TENANTS = ['north', 'south', 'west'] as const;
const SOLD_OUT = { items: [{ sku: 'SOLD-OUT', quantity: 1 }] };
const VARIANTS = [{}, { currency: 'JPY' }, { paymentMethod: 'pm_declined' }, {}, SOLD_OUT];

/** The arguments of `clients add`, and what the console calls the token. */
const STAFF = {
  north: 'Tenant north',
  'ana --operator': 'Operator ana · all tenants',
  'ben --operator --tenant north': 'Operator ben · only north',
  'cy --operator --read-only': 'Operator cy · all tenants · read-only',
  'di --operator --tenant north --read-only': 'Operator di · only north · read-only',
};

describe('support work in the console, with 80 orders in three tenants', () => {
  const tokens: Record<string, string> = {};
  let stack: RunningStack;
  let browser: Browser;
  let page: Page;
  let receiver: LocalServer;
  /** The receiver rejects the events of these orders' references. */
  const rejected = new Set<string>();
  let southOrder: string;
  let serial = 20_417;

  before(async function () {
    this.timeout(180_000); // builds, downloads and starts on a fresh machine
    [stack, browser] = await Promise.all([startStack({ SPLIT_ROLES: 'off' }), startBrowser()]);
    for (const line of new Set([...TENANTS, ...Object.keys(STAFF)])) {
      const { out } = await command(stack.env, ['clients', 'add', ...line.split(' ')]);
      tokens[line] = out.trim();
    }
    for (let round = 0; round < 8; round++) {
      const numbers = Array.from({ length: 10 }, (_, index) => 10 * round + index);
      await Promise.all(
        numbers.map((n) =>
          place(TENANTS[n % 3]!, {
            userId: `customer${n}@example.com`,
            reference: `#${1000 + n}`,
            amount: 990 + 1375 * n,
            ...VARIANTS[n % VARIANTS.length],
          }),
        ),
      );
    }
    southOrder = await place('south', { reference: 'SOUTH-1' });
    receiver = await startServer((request, response) => {
      void request.toArray().then((chunks) => {
        const isRejected = [...rejected].some((text) => chunks.join('').includes(text));
        response.writeHead(isRejected ? 500 : 200).end(isRejected ? '<b>Unknown cart</b>' : '');
      });
    });
    const endpoint = { url: receiver.url, events: ['order.confirmed'] };
    await stack.send('/webhook-endpoints', { token: tokens['north']!, body: endpoint });
  });
  afterEach(async function () {
    if (this.currentTest?.state === 'failed') await takeScreenshot(page, `failed-${Date.now()}`);
    await page.context().close();
  });
  after(async () => {
    receiver.close();
    await browser.close();
  });

  for (const width of [1280, 390]) {
    for (const [line, caller] of Object.entries(STAFF)) {
      it(`offers what "${caller}" may do, and no more, ${width} px wide`, async () => {
        const [name = ''] = line.split(' ');
        const isOperator = line.includes('--operator');
        const canChange = !line.includes('--read-only');
        const seesAll = isOperator && !line.includes('--tenant');
        const reference = `WEB-${serial++}`;
        rejected.add(reference);
        const paid = await place('north', { reference });
        const stuck = await placeStuck();
        await signIn(width, isOperator ? 'Operator token' : 'Tenant token', tokens[line]!);
        await sees(page.getByRole('banner'), caller);

        await sees(rows(), '€45.00', 'Needs an operator');
        assert.equal(await page.getByLabel('Tenant').count(), Number(seesAll));
        await takeScreenshot(page, `list-${name}-${width}`);
        await search('south-1');
        await sees(main(), seesAll ? southOrder.slice(-8) : 'No orders match');
        for (const text of [
          'jo.doe@example.com',
          `ORD-…${paid.slice(-8)}`,
          `#${reference.slice(4)}`,
        ]) {
          await search('no such order');
          await sees(main(), 'No orders match');
          await search(text);
          await sees(rows(), reference, '€45.00', 'Paid');
        }
        await page.getByRole('link', { name: paid.slice(-8) }).click();

        await sees(entries(), 'order.confirmed failed', 'HTTP 500', 'Unknown cart', 'Next attempt');
        await page.getByText('Payload').click();
        await sees(page.locator('pre'), '"type": "order.confirmed"', paid);
        assert.ok((await topOf('Customer')) <= (await topOf('Timeline')));
        await checkPage(page, `order-${name}-${width}`);
        if (canChange) {
          await page.route('**/resend', (route) => {
            rejected.delete(reference);
            return route.continue();
          });
          const [resent] = await Promise.all([page.waitForResponse('**/resend'), press('Resend')]);
          assert.equal(resent.status(), 202);
          await sees(entries(), 'order.confirmed delivered');
          await press('Refund');
          await page.getByLabel('Amount').fill('10,50');
          await page.getByLabel('Restock').check();
          await page.getByLabel('Your name').fill('The boss');
          await takeScreenshot(page, `refund-${name}-${width}`);
          await press('Refund €10.50');
          await sees(page.getByRole('heading', { level: 1 }), 'Partly refunded');
          const by = `${isOperator ? 'Operator' : 'Tenant'} token ${name}`;
          await sees(entries(), 'Refund of €10.50', by, '“The boss” (not verified)');
        } else assert.equal(await main().locator('button').count(), 0);

        await page.getByRole('link', { name: /^Needs an operator/ }).click();
        await page.getByRole('link', { name: stuck.slice(-8) }).click();
        await sees(main(), 'Refund of €45.00 needs an operator');
        await takeScreenshot(page, `stuck-${name}-${width}`);
        if (isOperator && canChange) {
          await press('Retry');
          await page.getByLabel('Reason').fill('The provider is back');
          await page.keyboard.press('Enter');
          await sees(page.getByRole('heading', { level: 1 }), 'Sold out');
          await sees(entries(), 'chose to retry', `Operator token ${name}`);
        } else {
          const buttons = await main().locator('button').allTextContents();
          assert.deepEqual(buttons, canChange ? ['Erase personal data'] : []);
        }
      });
    }
  }

  async function place(tenant: string, fields: object, headers = {}): Promise<string> {
    const order = { userId: 'Jo.Doe@example.com', amount: 4500, currency: 'EUR', ...fields };
    const { json } = await stack.post(order, { token: tokens[tenant]!, headers });
    return String(json['orderId']);
  }

  async function placeStuck(): Promise<string> {
    await stack.payment.faults([{ operation: 'refund', fault: 'error-before', status: 400 }]);
    const orderId = await place('north', SOLD_OUT, { prefer: 'respond-async' });
    const read = async () =>
      (await stack.get(`/orders/${orderId}`, tokens['north'])).json as OrderDocument;
    await until(async () => (await read()).status === 'needs_attention');
    await heal(stack);
    return orderId;
  }

  async function signIn(width: number, field: string, token: string): Promise<void> {
    page = await (await browser.newContext({ viewport: { width, height: 800 } })).newPage();
    await page.goto(`http://127.0.0.1:${stack.env['PORT'] ?? ''}/`);
    await press('Tokens');
    await page.getByLabel('Operator token').clear();
    await page.getByLabel('Tenant token').clear();
    await page.getByLabel(field).fill(token);
    await press('Save tokens');
  }

  async function search(text: string): Promise<void> {
    await page.getByRole('searchbox').fill(text);
    await page.keyboard.press('Enter');
  }

  const main = (): Locator => page.getByRole('main');
  const rows = (): Locator => page.locator('.list tbody tr');
  const entries = (): Locator => page.locator('.timeline li');
  const press = (name: string): Promise<void> =>
    page.getByRole('button', { name, exact: true }).click();
  const topOf = async (name: string): Promise<number> =>
    (await page.getByRole('region', { name }).boundingBox())!.y;
});
