import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { join } from 'node:path';
import { AxeBuilder } from '@axe-core/playwright';
import type { Browser, Locator, Page, Request } from 'playwright-core';
import type { StepRecord } from '../../src/saga/common/index.js';
import { heal } from '../support/heal.js';
import { impatientStack } from '../support/stack.js';
import type { RunningStack } from '../support/stack.js';
import { until } from '../support/until.js';
import { startBrowser } from './browser.js';

/** A folder for pictures of the page, for eyes; none are taken where it is not set. */
const PICTURES = process.env['DESK_PICTURES'];

/** The narrowest telephone and a desktop. */
const WIDTHS = [360, 1440];

/** 60 s for the page to show something: as patient as a test is with the stack. */
const PATIENCE_MS = 60_000;

describe('order desk', function () {
  this.timeout(120_000);
  let stack: RunningStack;
  let browser: Browser;
  let page: Page;
  /** What the browser complains of: scripts, styles and connections that the page's policy forbids, and bugs. */
  let complaints: string[] = [];

  before(async function () {
    this.timeout(180_000); // builds, downloads and starts on a fresh machine
    [stack, browser] = await Promise.all([impatientStack(), startBrowser()]);
  });
  beforeEach(async () => {
    page = await openDesk();
  });
  afterEach(async function () {
    if (this.currentTest?.state === 'failed') await picture(`failed-${Date.now()}`);
    await page.context().close();
    await heal(stack);
    assert.deepEqual(complaints.splice(0), []);
  });
  after(() => browser.close());

  it('shows a first order, its replay, and a key that is used for another body', async () => {
    await press('Place order');
    await sees(answer(0), '201', 'confirmed');
    await press('Send it again');
    await sees(answer(0), 'Same key, same body', '201', 'replayed', 'confirmed');
    await press('Same key, other amount');
    await sees(answer(0), '409', 'idempotency-key-reused');

    await sees(row('Charge'), 'done', ':pay', 'charge 1000');
    await sees(row('Reserve'), 'done', ':inv', 'reserve');
    assert.match(await linkToTemporal(), /\/workflows\/order-[0-9a-f]{32}$/);
  });

  it('shows one order of twenty posts of one key, and twenty of twenty keys', async () => {
    await press('One key, twenty at once');
    await sees(answer(0), '201', 'confirmed');
    const links = await answer(0).getByRole('button').allInnerTexts();
    assert.equal(new Set(links).size, 1);

    await press('Twenty orders at once');
    await sees(answer(0), '20 keys at once', '20 ×', '201');
    await press('Send it again');
    await sees(answer(0), 'Same key', '201', 'replayed');
  });

  it('places one order for a double click, a held Enter, a reload and an answer that is lost', async () => {
    const user = page.getByLabel('User').first();
    await user.fill('double-click');
    await button('Place order').hover();
    for (const clickCount of [1, 2]) {
      await page.mouse.down({ clickCount });
      await page.mouse.up({ clickCount });
      await sees(answer(0), '201', 'confirmed');
    }
    await press('Send it again');
    await sees(answer(0), 'replayed');
    assert.equal(await ordersOf('double-click'), 1);

    await user.fill('held-enter');
    await user.focus();
    for (let n = 0; n < 3; n++) {
      await page.keyboard.down('Enter');
      await sees(answer(0), 'New key', '201', 'confirmed');
    }
    await page.keyboard.up('Enter');
    await press('Send it again');
    await sees(answer(0), 'replayed');
    assert.equal(await ordersOf('held-enter'), 1);

    await stack.payment.faults([{ operation: 'charge', fault: 'hold' }]);
    await user.fill('reload');
    await press('Place order');
    await until(async () => (await ordersOf('reload')) === 1);
    await page.reload();
    await sees(page.locator('main'), 'its answer not heard');
    await press('Place order');
    await heal(stack);
    await sees(answer(0), '201', 'confirmed');
    assert.equal(await ordersOf('reload'), 1);

    await user.fill('lost-answer');
    const gatewayTimeout = { status: 504, contentType: 'text/html', body: '<h1>Time-out</h1>' };
    await page.route(
      '**/orders',
      async (route) => {
        await route.fetch();
        await route.fulfill(gatewayTimeout);
      },
      { times: 1 },
    );
    await press('Place order');
    await sees(answer(0), '504', 'not known whether it was placed');
    await page.getByLabel('Amount').fill('2000');
    await press('Place order');
    await sees(page.getByRole('alert'), 'not known yet whether the last order was placed');
    await page.getByLabel('Amount').fill('1000');
    await press('Place order');
    await sees(answer(0), '201', 'replayed');
    assert.equal(await ordersOf('lost-answer'), 1);
    // Once there is an answer, another press is another order.
    await press('Place order');
    await until(async () => (await ordersOf('lost-answer')) === 2);
  });

  it('leaves a person at the order that they have turned to when a late answer comes', async () => {
    await choose('Poison undo');
    await press('Place order');
    const why = page.getByLabel('Why, for the auditor');
    await why.waitFor();
    await choose('Goes through');
    const placeLate = async (turn: () => Promise<void>): Promise<void> => {
      const answers = await page.locator('.answers li').count();
      await stack.payment.faults([{ operation: 'charge', fault: 'hold' }]);
      await press('Place order');
      await sees(page.locator('main'), 'waiting for the answer');
      await turn();
      const shown = page.url();
      await heal(stack);
      await until(async () => (await page.locator('.answers li').count()) > answers);
      await sees(answer(0), '201', 'confirmed');
      assert.equal(page.url(), shown);
    };

    await placeLate(() => why.fill('the customer was called'));
    assert.equal(await why.inputValue(), 'the customer was called');
    await placeLate(() => answer(0).getByRole('button').click());
  });

  it('shows a compensation beside the ledgers: what was sold out is refunded', async () => {
    await choose('Sold out');
    await press('Place order');

    await sees(answer(0), '422', 'out-of-stock');
    await sees(row('Charge'), 'done', 'charge 1000');
    await sees(row('Reserve'), 'refused');
    await sees(row('Undo: Refund'), 'done', ':comp:pay', 'refund 1000');
    await sees(page.getByRole('log'), 'Order cancelled, out-of-stock');
  });

  it('shows a declined order, and a lost answer that is asked for again and charged once', async () => {
    await choose('Declined');
    await press('Place order');
    await sees(answer(0), '402', 'payment-declined');
    await sees(row('Charge'), 'refused', '–');

    await choose('Lost answer');
    await press('Place order');
    await sees(answer(0), '201', 'confirmed');
    await sees(row('Charge'), 'done', '2', 'charge 1000');
    assert.equal(await row('Charge').getByText('charge 1000').count(), 1);
  });

  it('cancels an order whose charge is held, and follows it only while somebody sees it', async () => {
    await choose('Held charge');
    await press('Place order');
    await sees(answer(0), '202', 'processing');
    await sees(row('Charge'), 'running');
    const isStream = (request: Request): boolean => request.url().endsWith('/events');
    await Promise.all([page.waitForEvent('requestfailed', isStream), hide(true)]);
    await Promise.all([page.waitForEvent('request', isStream), hide(false)]);

    await press('Send it again');
    await sees(answer(0), '409', 'request-in-progress');
    await press('Cancel the order');

    await sees(page.getByRole('log'), 'Order cancelled, order-cancelled');
    await sees(page.locator('main'), 'Final:');
    // The order was known before it was asked for again: another one may begin.
    await choose('Declined');
    await press('Place order');
    await sees(answer(0), '402');
  });

  it('finds an undo that is stuck, and resolves it, by the keyboard alone', async () => {
    const before = await stuckCount();
    await tabTo(page.getByLabel('Goes through'));
    while (!(await page.getByLabel('Poison undo').isChecked())) {
      await page.keyboard.press('ArrowDown');
    }
    await tabTo(button('Place order'));
    await page.keyboard.press('Enter');
    await sees(page.getByRole('log'), 'Order needs a person');
    assert.ok(await hasFocus(button('Place order')));
    await until(async () => (await stuckCount()) > before);

    await page.getByLabel('User').last().fill('nobody');
    await page.keyboard.press('Enter');
    await sees(page.locator('#orders'), 'No orders here.');
    await tabTo(button(/^Need a person/));
    await page.keyboard.press('Enter');
    const orderId = /ORD-\w+/.exec(page.url())?.[0] ?? '';
    const inList = page.locator('.order-row').filter({ hasText: orderId.slice(-8) });
    await sees(inList, 'needs a person');
    await tabTo(page.getByLabel('Why, for the auditor'));
    await page.keyboard.type('refunded by bank transfer');
    // It must not take the first of two buttons for what is meant.
    await page.keyboard.press('Enter');
    await tabTo(button('Resolve: to be settled by hand'));
    await page.keyboard.press('Enter');

    await sees(page.getByRole('log'), 'ops says resolve', 'cancelled, resolved-by-operator');
    await inList.waitFor({ state: 'detached', timeout: PATIENCE_MS });
    assert.ok(await hasFocus(page.getByRole('heading', { name: orderId })));
    const { json } = await stack.get(`/orders/${orderId}`);
    assert.equal(json['reason'], 'resolved-by-operator');
    const [payment] = json['steps'] as StepRecord[];
    assert.deepEqual(
      payment?.interventions?.map(({ action }) => action),
      ['resolve'],
    );
  });

  it('says that a retry has not helped, and that a service has refunded what a person has settled', async () => {
    await choose('Poison undo');
    await press('Place order');
    const say = async (why: string, action: string): Promise<void> => {
      await page.getByLabel('Why, for the auditor').fill(why);
      await press(action);
    };
    await say('tried once more', 'Retry the undo');
    await sees(page.locator('form.undo'), 'ops said retry at', 'still stuck');

    const orderId = /ORD-\w+/.exec(page.url())?.[0] ?? '';
    const refunds = async (): Promise<number> =>
      (await stack.payment.calls(orderId)).filter(({ operation }) => operation === 'refund').length;
    const before = await refunds();
    await stack.payment.faults([{ operation: 'refund', fault: 'hold' }]);
    await say('the service is repaired', 'Retry the undo');
    await until(async () => (await refunds()) > before);
    await say('by bank transfer', 'Resolve: to be settled by hand');
    await sees(page.locator('main'), 'a service may still carry out');
    await stack.payment.release();
    await sees(page.getByRole('alert'), 'has made the refund after all');

    // What had happened before the page came has the time that is known of it, or none.
    await page.reload();
    const timeOf = (text: string): Promise<string> =>
      page.getByRole('log').locator('li').filter({ hasText: text }).locator('time').innerText();
    await sees(page.getByRole('log'), 'by bank transfer');
    assert.match(await timeOf('by bank transfer'), /\d:\d\d:\d\d/);
    assert.equal(await timeOf('Charge done'), '');
  });

  it('knows nothing and leaves no fault where its tokens are refused', async () => {
    const useTokens = async (whose: string, token: string): Promise<void> => {
      await page.getByLabel(`${whose}’s token`).fill(token);
      await press('Use these');
    };
    await page.locator('.order-row').first().waitFor();
    await page.locator('summary').click();
    await useTokens('Client', 'revoked');
    await choose('Held charge');
    await press('Place order');
    await sees(answer(0), '401');
    assert.deepEqual(await stack.payment.json('/faults'), []);

    await useTokens('Operator', 'revoked');
    await button('Need a person: not known').click();
    await sees(page.locator('#orders'), 'Not known.');
    assert.equal(await page.locator('.order-row').count(), 0);
  });

  it('goes on when the API is restarted under the open page', async () => {
    await choose('Poison undo');
    await press('Place order');
    await sees(page.getByRole('log'), 'Order needs a person');

    await stack.whileGone('api', () => sees(page.locator('main'), 'The connection is lost'));
    await sees(page.locator('main'), 'Live:');
    await stack.payment.faults([{ operation: 'refund', fault: 'error-before', status: 400 }]);
    await press('Release held calls, heal the services');
    await sees(page.locator('main'), 'The services are healed.');
    assert.deepEqual(await stack.payment.json('/faults'), []);
    await page.getByLabel('Why, for the auditor').fill('the service is repaired');
    await press('Retry the undo');

    // The order's own log: the form, with what it says, is gone as soon as the undo is no longer stuck.
    await sees(page.getByRole('log'), 'ops says retry');
    await sees(page.getByRole('log'), 'Refund done', 'Order cancelled, out-of-stock');
    // What a page can't keep its browser from saying of a server that is away.
    complaints = complaints.filter((text) => !/net::ERR_|503/.test(text));
  });

  it('lists by status and user, page by page, with a hundred orders running', async () => {
    await stack.payment.faults([{ operation: 'charge', fault: 'hold' }]);
    const order = { userId: 'crowd', amount: 1_000 };
    const headers = { prefer: 'respond-async' };
    await Promise.all(Array.from({ length: 100 }, () => stack.post(order, { headers })));

    await page.getByLabel('User').last().fill('crowd');
    await page.keyboard.press('Enter');
    const rows = page.locator('.order-row');
    await until(async () => (await rows.filter({ hasText: 'crowd' }).count()) === 20);
    // A list that was asked for while the crowd came in may still be there: paging begins at the newest of all.
    const { json } = await stack.get('/orders?userId=crowd');
    const [{ orderId = '' } = {}] = json['orders'] as { orderId?: string }[];
    const newest = `…${orderId.slice(-8)}`;
    await until(async () => (await firstInList()) === newest);
    for (let n = 0; n < 4; n++) {
      const top = await firstInList();
      await press('Older');
      await until(async () => (await firstInList()) !== top);
    }
    assert.ok(await button('Older').isDisabled());
    await press('Newest');
    await until(async () => (await firstInList()) === newest);
    // A list that is not there yet has no place to go on from, whatever the one before had.
    const mayGo = new EventEmitter();
    const goes = once(mayGo, 'go');
    await page.route(/status=processing/, (route) => goes.then(() => route.continue()));
    await page.getByLabel('Status').selectOption('processing');
    assert.ok(await button('Older').isDisabled());
    mayGo.emit('go');
    await until(() => button('Older').isEnabled());
    await page.unrouteAll({ behavior: 'ignoreErrors' });
    await rows.first().click();
    await sees(page.getByRole('log'), 'Order placed');

    await stack.payment.faults([]);
    await stack.payment.release();
    await sees(page.locator('main'), 'Final:');
  });

  for (const colorScheme of ['light', 'dark'] as const) {
    for (const width of WIDTHS) {
      it(`is fit for all to use, ${width} px wide and ${colorScheme}`, async () => {
        await page.context().close();
        page = await openDesk(width, colorScheme);
        // It turns the direction of what follows.
        const userId = `\u202e${'W'.repeat(63)}`;
        await page.getByLabel('User').first().fill(userId);
        await choose('Sold out');
        await press('Place order');
        await sees(row('Undo: Refund'), 'done');
        await sees(page.locator('.order-row bdi'), userId);
        await choose('Poison undo');
        await press('Place order');
        await button('Retry the undo').waitFor({ timeout: PATIENCE_MS });
        await page.locator('summary').click();
        await assertAccessible(`${colorScheme}-${width}`);

        const overflow = await page.evaluate(
          'document.documentElement.scrollWidth - document.documentElement.clientWidth',
        );
        assert.equal(overflow, 0, 'nothing sticks out');
      });
    }
  }

  async function openDesk(width = 1440, colorScheme: 'light' | 'dark' = 'light'): Promise<Page> {
    const viewport = { width, height: 900 };
    const context = await browser.newContext({ viewport, colorScheme });
    const opened = await context.newPage();
    opened.setDefaultTimeout(PATIENCE_MS);
    // Statuses that the page shows as answers are no complaint.
    opened.on('console', (message) => {
      const text = message.text();
      if (message.type() === 'error' && !/status of (40[129]|422|504)/.test(text))
        complaints.push(text);
    });
    opened.on('pageerror', (error) => complaints.push(String(error)));
    await opened.goto(`http://127.0.0.1:${stack.env['PORT'] ?? ''}/`);
    await opened.getByLabel('Poison undo').waitFor();
    return opened;
  }

  const button = (name: string | RegExp): Locator =>
    page.getByRole('button', typeof name === 'string' ? { name, exact: true } : { name });

  const press = (name: string): Promise<void> => button(name).click();

  const choose = (label: string): Promise<void> => page.getByLabel(label, { exact: true }).check();

  /** The nth newest answer. */
  const answer = (nth: number): Locator => page.locator('.answers li').nth(nth);

  /** The row of a step or an undo. */
  const row = (what: string): Locator =>
    page.getByRole('row').filter({ has: page.getByRole('cell', { name: new RegExp(`^${what}`) }) });

  /** Waits until all of it is there. */
  async function sees(where: Locator, ...texts: readonly string[]): Promise<void> {
    let matching = where;
    for (const hasText of texts) matching = matching.filter({ hasText });
    await matching.first().waitFor({ timeout: PATIENCE_MS });
  }

  const hasFocus = (target: Locator): Promise<boolean> =>
    target.evaluate((element: unknown) => {
      const { document } = globalThis as unknown as { document: { activeElement: unknown } };
      return element === document.activeElement;
    });

  async function tabTo(target: Locator): Promise<void> {
    for (let presses = 0; presses < 200 && !(await hasFocus(target)); presses++) {
      await page.keyboard.press('Tab');
    }
    assert.ok(await hasFocus(target), 'Tab never came there');
  }

  /** What a browser tells a page whose tab is put behind another, or before it. */
  const hide = (isHidden: boolean): Promise<unknown> =>
    page.evaluate(
      `Object.defineProperty(document, 'hidden', { value: ${isHidden}, configurable: true });
       document.dispatchEvent(new Event('visibilitychange'));`,
    );

  const linkToTemporal = async (): Promise<string> =>
    (await page.getByRole('link', { name: /Temporal Web UI/ }).getAttribute('href')) ?? '';

  const stuckCount = async (): Promise<number> =>
    Number(/\d+/.exec(await button(/^Need a person: \d/).innerText())?.[0]);

  const ordersOf = async (userId: string): Promise<number> => {
    const { json } = await stack.get(`/orders?userId=${userId}`);
    return (json['orders'] as unknown[]).length;
  };

  /** The id alone: what else a row says may change under the eyes. */
  const firstInList = async (): Promise<string | undefined> =>
    /…\w+/.exec(await page.locator('.order-row').first().innerText())?.[0];

  async function picture(name: string): Promise<void> {
    if (PICTURES === undefined) return;
    await page.screenshot({ path: join(PICTURES, `${name}.png`), fullPage: true });
  }

  async function assertAccessible(name: string): Promise<void> {
    await picture(name);
    const { violations } = await new AxeBuilder({ page }).analyze();
    assert.deepEqual(
      violations.map(({ id, impact, nodes }) => `${String(impact)} ${id}: ${nodes[0]?.html ?? ''}`),
      [],
    );
  }
});
