import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import type {
  Browser,
  BrowserContextOptions,
  Locator,
  Page,
  Request,
  Route,
} from 'playwright-core';
import type { OrderDocument, RefundDocument } from '../../src/orders/documents.ts';
import { command } from '../cli/command.ts';
import { untilIdle } from '../support/background.ts';
import { heal } from '../support/heal.ts';
import { startServer } from '../support/local-server.ts';
import { shortTimeoutStack } from '../support/stack.ts';
import type { RunningStack } from '../support/stack.ts';
import { until } from '../support/until.ts';
import { startBrowser } from './browser.ts';
import { checkPage, fillInAll, sees, takeScreenshot } from './page.ts';

const ORDER = { userId: 'ada', amount: 4500, currency: 'USD' };
const SOLD_OUT = { items: [{ sku: 'SOLD-OUT', quantity: 1 }] };
const REJECT_REFUNDS = [{ operation: 'refund', fault: 'error-before', status: 400 }];
const MARKUP = '<img src="x" alt="markup"><b>bold</b>';
const TIMEOUT_MS = 60_000;

describe('support console', function () {
  this.timeout(120_000);
  let stack: RunningStack;
  let browser: Browser;
  let page: Page;
  /** Bugs, and whatever the page's content security policy forbids. */
  let errors: string[] = [];

  before(async function () {
    this.timeout(180_000); // builds, downloads and starts on a fresh machine
    [stack, browser] = await Promise.all([shortTimeoutStack(), startBrowser()]);
  });
  beforeEach(() => newPage());
  afterEach(async function () {
    if (this.currentTest?.state === 'failed') await takeScreenshot(page, `failed-${Date.now()}`);
    await page.context().close();
    await heal(stack);
    assert.deepEqual(errors.splice(0), []);
  });
  after(() => browser.close());

  it('finds an order by id, reference, user and key, and keeps its place over reload and back', async () => {
    const [key, reference, userId] = [randomUUID(), `#1 & ${randomUUID()}`, randomUUID()];
    const { json } = await stack.post({ ...ORDER, reference, userId }, { key });
    const orderId = String(json['orderId']);
    await open();

    for (const text of [orderId, userId, key, reference]) {
      await search('no such order');
      await sees(main(), 'No orders match');
      await search(` ${text} `);
      await sees(rows(), orderId.slice(-8), 'Paid', '$45.00');
      assert.equal(await rows().count(), 1);
    }
    await linkTo(orderId).click();
    await page.reload();
    await moneyIs('Charged $45.00');
    await page.goBack();

    await linkTo(orderId).waitFor();
    assert.equal(await page.getByRole('searchbox').inputValue(), reference);
  });

  it('filters by status, tenant and the reader’s own dates, page by page', async () => {
    const userId = randomUUID();
    const declined = await place({ userId, paymentMethod: 'pm_declined' });
    await Promise.all(Array.from({ length: 20 }, () => place({ userId })));
    // February 2 in Tokyo.
    const sql = `update orders set created_at = '2020-02-01T16:00Z' where order_id = $1`;
    await stack.ordersPool.query(sql, [declined]);
    await page.context().close();
    await newPage({ timezoneId: 'Asia/Tokyo' });
    await open(`orders?q=${userId}`);
    const hasRows = (count: number) => until(async () => (await rows().count()) === count);

    await hasRows(20);
    await page.getByRole('link', { name: 'Older' }).click();
    await sees(rows(), declined.slice(-8), 'Declined');
    await page.getByRole('link', { name: 'Newest' }).click();
    await hasRows(20);
    await page.getByLabel('Status').selectOption('cancelled');
    await hasRows(1);
    await page.getByLabel('Created to').fill('2020-02-01');
    await sees(main(), 'No orders match');
    await page.getByLabel('Created to').fill('2020-02-02');
    await page.getByLabel('Created from').fill('2020-02-02');
    await hasRows(1);
    await page.getByLabel('Tenant').fill('nobody');
    await page.keyboard.press('Enter');
    await sees(main(), 'No orders match');
    await page.getByRole('link', { name: 'Clear filters' }).click();
    await hasRows(20);
    assert.equal(await page.getByLabel('Status').inputValue(), '');
  });

  it('folds the filters away on a phone, and still counts and applies them', async () => {
    const userId = randomUUID();
    await Promise.all([place({ userId }), place({ userId, paymentMethod: 'pm_declined' })]);
    const status = page.getByLabel('Status');
    await open();
    await status.waitFor();
    assert.equal(await button('Show filters').count(), 0);

    await page.setViewportSize({ width: 390, height: 800 });
    await status.waitFor({ state: 'hidden' });
    await press('Show filters');
    await status.selectOption('cancelled');
    await checkPage(page, 'filters-unfolded');
    await press('Hide filters (1 active)');
    await status.waitFor({ state: 'hidden' });
    await search(userId);

    assert.match(await page.evaluate<string>('location.hash'), /q=.*status=cancelled/);
    await until(async () => (await rows().count()) === 1);
    await sees(rows(), userId, 'Declined');
    await checkPage(page, 'filters-folded');
  });

  it('refunds a part and then the rest, each once, and explains a wrong amount', async () => {
    const orderId = await place();
    await open(orderId);
    await button('Refund').dblclick();
    for (const [text, problem] of [
      ['1,050', 'ambiguous. Write 1050, or 1.05'],
      ['€10', 'a number in USD'],
      ['0', 'above zero'],
      ['45.01', 'at most $45.00'],
    ] as const) {
      await page.getByLabel('Amount').fill(text);
      await page.keyboard.press('Enter');
      await sees(dialog().getByRole('alert'), problem);
    }
    assert.deepEqual(await refundsOf(orderId), []);

    await page.getByLabel('Amount').fill('1,15');
    await button('Refund $1.15').dblclick();
    await moneyIs('Charged $45.00, refunded $1.15');
    await press('Refund');
    await page.getByLabel('Restock').check();
    await page.getByLabel('Your name').fill('Grace');
    await fillInAll(page);
    await press('Refund $43.85');

    await moneyIs('Refunded $45.00');
    await sees(
      entries(),
      'Refund of $43.85 requested, with restock',
      'Operator token ops',
      '“Grace” (not verified)',
    );
    await sees(entries(), 'Restock succeeded');
    assert.equal(await button('Refund').count(), 0);
    assert.deepEqual(
      (await refundsOf(orderId)).map(({ amount }) => amount),
      [115, 4385],
    );
  });

  it('returns some units with a refund, some without money, and the rest after the full refund', async () => {
    const items = [
      { sku: 'MUG', quantity: 3 },
      { sku: 'CAP', quantity: 2 },
    ];
    for (const { sku } of items) await command(stack.env, ['stock', 'set', sku, '10']);
    const orderId = await place({ amount: 3000, currency: 'EUR', items });
    const sent: unknown[] = [];
    page.on(
      'request',
      (request) => request.method() === 'POST' && sent.push(request.postDataJSON()),
    );
    const choose = async (amount: string, mugs: string, caps: string): Promise<void> => {
      await page.getByLabel('Amount').fill(amount);
      await page.getByLabel('Restock').check();
      await page.getByLabel('MUG').fill(mugs);
      await page.getByLabel('CAP').fill(caps);
    };
    const units = page.getByRole('region', { name: 'Items' }).getByRole('row');
    await open(orderId);

    await press('Refund');
    await choose('10,50', '0', '');
    await press('Refund €10.50');
    await sees(dialog().getByRole('alert'), 'at least one unit');
    await choose('10,50', '1', '0');
    await checkPage(page, 'return');
    await press('Refund €10.50');
    await sees(entries(), 'Refund of €10.50 requested', '1 × MUG');
    await press('Refund');
    await choose('0', '0', '1');
    await press('Return 1 item');
    await sees(entries(), 'Return requested', '1 × CAP');
    await sees(units, 'CAP21');
    await press('Refund');
    await fillInAll(page);
    await press('Refund €19.50');
    await press('Return items');
    await press('Return 3 items');

    await sees(units, 'MUG33');
    assert.equal(await button('Return items').count(), 0);
    assert.doesNotMatch(await main().innerText(), /€0\.00/);
    assert.deepEqual(sent, [
      { amount: 1050, restock: true, items: [{ sku: 'MUG', quantity: 1 }] },
      { amount: 0, restock: true, items: [{ sku: 'CAP', quantity: 1 }] },
      { amount: 1950, restock: false },
      {
        amount: 0,
        restock: true,
        items: [
          { sku: 'MUG', quantity: 2 },
          { sku: 'CAP', quantity: 1 },
        ],
      },
    ]);
    await takeScreenshot(page, 'returned');
  });

  it('erases an order’s personal data after a confirmation', async () => {
    const userId = randomUUID();
    await open(await place({ userId, metadata: { email: userId } }));

    await press('Erase personal data');
    await press('Erase');

    await sees(main(), 'Data erased', 'Charged $45.00');
    assert.ok(!(await page.content()).includes(userId));
  });

  it('repeats a refund that got no response under the same key, also after a reload', async () => {
    const orderId = await place();
    const keys: unknown[] = [];
    await page.route('**/refunds', async (route) => {
      if (route.request().method() !== 'POST') return route.continue();
      if (keys.push(route.request().headers()['idempotency-key']) > 2) return route.continue();
      return route.fulfill({ status: 504, contentType: 'text/html', body: '<h1>Timeout</h1>' });
    });
    await open(orderId);
    await press('Refund');
    await page.getByLabel('Amount').fill('10');
    await press('Refund $10.00');
    await sees(dialog(), 'not known whether your refund of $10.00 was made');
    assert.equal(await page.getByLabel('Amount').count(), 0);
    await Promise.all([page.waitForResponse((one) => one.status() === 504), press('Send again')]);

    await page.reload();
    await press('Refund');
    await press('Send again');

    await moneyIs('Charged $45.00, refunded $10.00');
    assert.deepEqual([keys.length, new Set(keys).size], [3, 1]);
    assert.equal((await refundsOf(orderId)).length, 1);
  });

  it('shows a refund that the provider rejects, and frees its amount', async () => {
    const orderId = await place({ paymentMethod: 'pm_refund_pending' });
    // The refund has failed by the time that the page's own request arrives.
    const failFirst = async (route: Route): Promise<void> => {
      if (route.request().method() === 'POST' && (await refundsOf(orderId)).length === 0) {
        await route.fetch({ headers: { ...route.request().headers(), prefer: 'respond-async' } });
        await until(async () =>
          (await stack.payment.calls(orderId)).some(({ status }) => status === 202),
        );
        await rehearse(orderId, 'refund-result', { status: 'failed' });
        await until(async () => (await refundsOf(orderId))[0]?.status === 'failed');
      }
      await route.continue();
    };
    await page.route('**/refunds', failFirst);
    await open(orderId);
    await press('Refund');
    await fillInAll(page);
    await press('Refund $45.00');

    await sees(entries(), 'Refund of $45.00 failed', 'Failure code');
    await sees(page.locator('.debt'), 'Refund of $45.00 did not reach the customer');
    await press('Replace');
    await page.getByLabel('Amount').fill('5');
    await press('Refund $5.00');
    await moneyIs('Charged $45.00, refund of $5.00 pending (insufficient_funds)');
  });

  it('says that a sold-out order with manual capture was never charged', async () => {
    const api = await stack.startApi({ PAYMENT_CAPTURE: 'manual' });
    const { json } = await stack.post({ ...ORDER, ...SOLD_OUT }, { api });

    await open(String(json['orderId']));

    await moneyIs('Never charged');
    await sees(entries(), 'Authorization voided');
  });

  it('lists a stuck refund, retries it and resolves it', async () => {
    const orderId = await place();
    await stack.payment.faults(REJECT_REFUNDS);
    await open(orderId);
    await press('Refund');
    await fillInAll(page);
    await press('Refund $45.00');
    await moneyIs('Charged $45.00, refund of $45.00 stuck');

    await page.getByRole('link', { name: /^Needs an operator [1-9]/ }).click();
    await sees(rows(), orderId.slice(-8), 'Refund of $45.00');
    await linkTo(orderId).click();
    const earlier = await refundCalls(orderId);
    await act('Retry', 'one more try');
    await sees(main(), 'The retry failed on');
    // A resolve during the retry's call would leave the refund's outcome unknown.
    await until(async () => (await refundCalls(orderId)) > earlier);
    await untilIdle(stack.temporal, await refundWorkflowOf(orderId));
    await act('Pay outside', 'paid by bank transfer');

    await moneyIs('Charged $45.00, refund of $45.00 left to an operator');
    await sees(entries(), 'Operator chose to resolve', 'ops', 'paid by bank transfer');
    const [refund] = await refundsOf(orderId);
    assert.deepEqual(
      refund?.steps[0]?.interventions?.map(({ action }) => action),
      ['retry', 'resolve'],
    );
  });

  it('lifts the hold of a refund, pays one outside, and sends a stopped one only with its checkbox', async () => {
    const orderId = await place();
    const stickRefund = async (amount: number): Promise<void> => {
      await stack.payment.faults(REJECT_REFUNDS);
      const headers = { 'idempotency-key': randomUUID(), prefer: 'respond-async' };
      await stack.send(`/orders/${orderId}/refunds`, { body: { amount }, headers });
      await until(async () => (await read(orderId)).attention.includes('refund-stuck'));
      await stack.payment.faults([]);
    };
    const confirm = async (opener: string): Promise<void> => {
      await press(opener);
      await dialog().getByLabel('Reason').fill('agreed with the customer');
      await page.keyboard.press('Enter');
    };
    const paid = async () =>
      (await stack.payment.ledger(orderId))
        .filter(({ kind }) => kind === 'refund')
        .map(({ amount }) => amount);

    await stickRefund(1_000);
    await open(orderId);
    await act('Resolve', 'in the dashboard');
    await sees(main(), 'Refund of $10.00 is held', 'Pay $10.00 now, as a refund');
    await checkPage(page, 'held-refund');
    await confirm('Lift the hold and retry');
    await moneyIs('Charged $45.00, refunded $10.00');

    await stickRefund(500);
    await rehearse(orderId, 'refunds', { amount: 200 });
    await page.reload();
    await confirm('Retry');
    await until(() => hasFocus(dialog().getByRole('checkbox')));
    await checkPage(page, 'stopped-refund');
    assert.deepEqual(await paid(), [1_000, 200]);
    await dialog().getByRole('checkbox').check();
    await dialog().getByRole('button', { name: 'Retry' }).click();
    await moneyIs('Charged $45.00, refunded $17.00');

    await stickRefund(300);
    await page.reload();
    await act('Resolve', 'in the dashboard');
    await confirm('Pay outside');
    await sees(main(), 'You took on $3.00', 'to pay outside the provider');
    assert.deepEqual(await paid(), [1_000, 200, 500]);
  });

  it('tells the operator of a resolve that a bank transfer has its own button', async () => {
    const orderId = await place(SOLD_OUT);
    await rehearse(orderId, 'refund-result', { status: 'failed' });
    await open(orderId);

    await press('Resolve');
    await sees(dialog(), '$45.00 is left to pay', 'For a bank transfer', 'choose Pay outside');
    await checkPage(page, 'resolve-way');
    await press('Close');
    await act('Pay outside', 'bank transfer');

    await sees(entries(), 'Operator chose to resolve', 'Outside the provider');
  });

  it('settles a failed refund outside the provider', async () => {
    const orderId = await place();
    await rehearse(orderId, 'refunds', { amount: 1000 });
    await rehearse(orderId, 'refund-result', { status: 'failed' });
    await open(orderId);

    await button('Pay outside').click();
    await dialog().getByLabel('Reason').fill('bank transfer');
    await page.keyboard.press('Enter');

    await moneyIs('Charged $45.00, refund of $10.00 left to an operator');
    assert.equal(await button('Pay outside').count(), 0);
  });

  it('marks a confirmed order whose restock is stuck, and sends the step that it shows', async () => {
    const userId = randomUUID();
    const [orderId] = [await place({ userId }), await place({ userId })];
    await stack.inventory.faults([{ operation: 'release', fault: 'error-before', status: 400 }]);
    await open(orderId);
    await press('Refund');
    await dialog().getByLabel('Restock').check();
    await fillInAll(page);
    await press('Refund $45.00');
    await sees(main(), 'Restock after the refund of $45.00 needs an operator');

    await moneyIs('Refunded $45.00');
    await sees(page.locator('h1 .badge.bad'), 'Needs an operator');
    assert.equal(await button('Refund').count(), 0);
    assert.doesNotMatch(await main().innerText(), /returned 400|:pay\b|REF-/);
    await page.locator('.stuck').getByText('Details').click();
    assert.match(await main().innerText(), /returned 400/);
    await checkPage(page, 'stuck-restock');
    await open(`orders?q=${userId}`);
    await page.getByLabel(/^Needs an operator/).selectOption('Yes');
    await until(async () => (await rows().count()) === 1);
    await sees(rows().locator('.badge.bad'), 'Needs an operator');
    await checkPage(page, 'attention-filter');
    await linkTo(orderId).click();
    const sent = page.waitForRequest('**/resolve');
    await act('Resolve', 'counted by hand');

    assert.equal(((await sent).postDataJSON() as { step: string }).step, 'restock');
    await sees(page.locator('h1 .badge'), 'Refunded');
  });

  it('shows an outside refund and a dispute, and offers no refund during it', async () => {
    const orderId = await place();
    await rehearse(orderId, 'refunds', { amount: 1000 });
    await rehearse(orderId, 'dispute', { amount: 3500 });

    await open(orderId);

    await moneyIs('Charged $45.00, refunded $10.00, dispute of $35.00 (needs_response)');
    await sees(main(), 'Refund of $10.00 made at the provider', 'Do not return that amount');
    assert.equal(await button('Refund').count(), 0);
    await takeScreenshot(page, 'dispute');
  });

  it('lists an order that keeps money, refunds a part and resolves the rest', async () => {
    const orderId = await place(SOLD_OUT);
    await rehearse(orderId, 'refund-result', { status: 'failed' });
    await open('attention');
    await sees(rows().filter({ hasText: orderId.slice(-8) }), 'Money kept', 'Return of $45.00');
    await linkTo(orderId).click();
    await moneyIs('Charged $45.00, $45.00 not returned: needs an operator');
    await takeScreenshot(page, 'money-kept');

    await press('Start a new refund');
    await page.getByLabel('Amount').fill('5');
    await page.keyboard.press('Enter');
    await sees(main(), 'Return of $40.00 needs an operator');
    await act('Pay outside', 'bank transfer');

    await moneyIs('Charged $45.00, refunded $5.00, refund of $40.00 left to an operator');
  });

  it('lists an overdue order, and says what to do', async () => {
    const orderId = await place({ paymentMethod: 'pm_requires_action' });
    const sql = `update orders set updated_at = now() - interval '1 day' where order_id = $1`;
    await stack.ordersPool.query(sql, [orderId]);
    await open('attention');

    await sees(rows(), orderId.slice(-8), 'Overdue');
    await checkPage(page, 'attention-overdue');
    await linkTo(orderId).click();
    await sees(page.locator('h1 .badge.bad'), 'Needs an operator');
    await sees(main(), 'This order is overdue', 'failing workflow task');
    await checkPage(page, 'overdue');
    await press('Cancel order');
    await dialog().getByRole('button', { name: 'Cancel order' }).click();
    await sees(page.locator('h1 .badge.calm'), 'Cancelled');
  });

  it('advises to check the provider if a resolved call may have paid', async () => {
    await stack.payment.faults([{ operation: 'refund', fault: 'error-before', status: 503 }]);
    const { json } = await stack.post(
      { ...ORDER, ...SOLD_OUT },
      { headers: { prefer: 'respond-async' } },
    );
    await open(String(json['orderId']));

    await act('Resolve', 'the provider is down');

    await sees(page.locator('.debt'), 'Check the provider first', 'takes effect by itself');

    // A bare signal counts on the operator's word.
    await stack.temporal.workflow
      .getHandle(String(json['sagaId']))
      .signal('resolveUndo', { step: 'payment', who: 'ada', why: 'the provider is down' });

    await moneyIs('$45.00 resolved by an operator, outcome unknown: check the provider');
    await sees(entries(), 'Refund resolved by an operator');
    await sees(page.locator('.instruction'), 'Check the provider first');
    await checkPage(page, 'outcome-unknown');
  });

  it('resolves a stuck compensation by keyboard alone', async () => {
    const orderId = await placeStuck();
    await open('attention');
    await linkTo(orderId).waitFor();

    await enter(linkTo(orderId));
    await moneyIs('Charged $45.00, refund needs an operator');
    await enter(button('Pay outside'));
    await dialog().waitFor();
    await page.keyboard.press('Escape');
    await dialog().waitFor({ state: 'detached' });
    await enter(button('Pay outside'));
    await dialog().waitFor();
    await page.keyboard.press('Tab');
    await page.keyboard.type('refunded by bank transfer');
    await page.keyboard.press('Enter');

    await moneyIs('Charged $45.00, refund left to an operator');
    assert.ok(await hasFocus(page.getByRole('heading', { level: 1 })));
    await until(async () => (await read(orderId)).reason === 'resolved-by-operator');
  });

  it('follows an order only while the page is visible, and cancels it after a confirmation', async () => {
    const orderId = await place({ paymentMethod: 'pm_requires_action' });
    const isStream = (request: Request): boolean => request.url().endsWith('/events');
    await Promise.all([page.waitForResponse(/events$/), open(orderId)]);
    await moneyIs('Payment of $45.00 pending');
    await Promise.all([page.waitForEvent('requestfailed', isStream), hide(true)]);
    await Promise.all([page.waitForEvent('request', isStream), hide(false)]);

    await press('Cancel order');
    await press('Close');
    assert.equal((await read(orderId)).cancelRequest, null);
    await press('Cancel order');
    await dialog().getByRole('button', { name: 'Cancel order' }).dblclick();

    await moneyIs('Never charged');
    await sees(entries(), 'Cancel requested', 'ops');
    await sees(entries(), 'Payment voided');
  });

  it('works with a tenant token alone, with an operator token alone, and asks if it has neither', async () => {
    const [confirmed, stuck] = [await place(), await placeStuck()];
    await heal(stack);
    await open(stuck);

    await useTokens('demo-token', '');
    await sees(main(), 'This token cannot press Retry. Ask an operator');
    await open(confirmed);
    await press('Refund');
    await fillInAll(page);
    await press('Refund $45.00');
    await moneyIs('Refunded $45.00');

    await useTokens('revoked', 'ops-token');
    await sees(page.getByRole('alert'), 'rejected the tenant token');
    await open(stuck);
    await act('Retry', 'the service is fixed');
    await sees(entries(), 'Refund succeeded (compensation)');
    await open('playground');
    await sees(main(), 'Enter a tenant token to place orders');

    await useTokens('', 'revoked');
    await sees(main(), 'Sign in', 'rejected the operator token');
    assert.equal(await page.getByRole('navigation').count(), 0);
  });

  it('says when it is out of date, and recovers after the API restarts', async () => {
    await open(await place());
    await moneyIs('Charged $45.00');

    await stack.whileDown('api', () => sees(main(), 'may be out of date', 'unknown'));

    await page.getByText('may be out of date').waitFor({ state: 'detached' });
    errors = errors.filter((text) => !/net::ERR_|503/.test(text));
  });

  it('has no playground with FAULTS=off', async () => {
    await page.goto(`${await stack.startApi({ FAULTS: 'off' })}/#playground`);

    await sees(main(), 'The playground needs FAULTS=on');
    assert.equal(await page.getByRole('link', { name: 'Playground' }).count(), 0);
  });

  for (const [width, colorScheme] of [
    [1280, 'light'],
    [1280, 'dark'],
    [360, 'light'],
    [360, 'dark'],
  ] as const) {
    it(`is accessible and shows markup as text, ${width} px wide and ${colorScheme}`, async () => {
      await page.context().close();
      await newPage({ viewport: { width, height: 800 }, colorScheme });
      const check = (name: string) => checkPage(page, `${name}-${colorScheme}-${width}`);
      const receiver = await startServer(
        (_request, response) => void response.writeHead(500).end(MARKUP),
      );
      const endpoint = await stack.send('/webhook-endpoints', {
        body: { url: receiver.url },
      });
      try {
        // U+202E reverses the text that follows it.
        const metadata = { [MARKUP]: MARKUP, long: 'W'.repeat(200) };
        await open(await place({ userId: `\u202e${'W'.repeat(63)}`, reference: MARKUP, metadata }));
        await sees(entries(), 'Webhook order.confirmed failed', receiver.url, '500', MARKUP);
      } finally {
        await fetch(`${apiUrl()}/webhook-endpoints/${String(endpoint.json['id'])}`, {
          method: 'DELETE',
          headers: { authorization: 'Bearer demo-token' },
        });
        receiver.close();
      }
      await press('Refund');
      await page.getByLabel('Amount').fill('10');
      await page.getByLabel('Reason').fill(MARKUP);
      await check('refund');
      await stack.payment.faults(REJECT_REFUNDS);
      await press('Refund $10.00');
      await act('Retry', MARKUP);
      await sees(entries(), 'Operator chose to retry', MARKUP);
      await sees(entries(), 'Refund of $10.00 requested', MARKUP);
      await sees(page.getByRole('region', { name: 'Customer' }), MARKUP);
      await sees(page.getByRole('region', { name: 'Metadata' }), MARKUP + MARKUP);
      await check('order');

      await open('attention');
      await sees(rows(), 'Refund of $10.00');
      await check('attention');
      await open('orders');
      await sees(rows(), MARKUP);
      await press('Tokens');
      await check('list');
      await press('Tokens');
      await heal(stack);
      await open('playground');
      await experiment('Sold out');
      await moneyIs('Refunded $45.00');
      await sees(ledgers(), 'charge 4500', 'refund 4500');
      await check('playground');
    });
  }

  describe('playground', () => {
    beforeEach(() => open('playground'));

    it('shows an order, its replay, and a key that is used for another body', async () => {
      await press('Place order');
      await sees(response(0), '201', 'confirmed');
      await press('Send it again');
      await sees(response(0), 'Same key, same body', '201', 'replayed', 'confirmed');
      await press('Same key, other amount');
      await sees(response(0), '409', 'idempotency-key-reused');

      await sees(ledgers(), 'charge 4500', 'reserve');
      await page.getByRole('region', { name: 'Customer' }).getByText('Details').click();
      const link = await page.getByRole('link', { name: /Temporal Web UI/ }).getAttribute('href');
      assert.match(link ?? '', /\/workflows\/order-[0-9a-f]{32}$/);
    });

    it('shows one order of twenty posts of one key, and twenty of twenty keys', async () => {
      await press('One key, twenty at once');
      await sees(response(0), '201', 'confirmed');
      const links = await response(0).getByRole('link').allInnerTexts();
      assert.equal(new Set(links).size, 1);

      await press('Twenty orders at once');
      await sees(response(0), '20 keys at once', '20 ×', '201');
      await press('Send it again');
      await sees(response(0), 'Same key', '201', 'replayed');
    });

    it('places one order for a double click, a held Enter, a reload and a lost response', async () => {
      const user = page.getByLabel('User');
      await user.fill('double-click');
      await button('Place order').hover();
      for (const clickCount of [1, 2]) {
        await page.mouse.down({ clickCount });
        await page.mouse.up({ clickCount });
        await sees(response(0), '201', 'confirmed');
      }
      await press('Send it again');
      await sees(response(0), 'replayed');
      assert.equal(await ordersOf('double-click'), 1);

      await user.fill('held-enter');
      await user.focus();
      for (let n = 0; n < 3; n++) {
        await page.keyboard.down('Enter');
        await sees(response(0), 'New key', '201', 'confirmed');
      }
      await page.keyboard.up('Enter');
      await press('Send it again');
      await sees(response(0), 'replayed');
      assert.equal(await ordersOf('held-enter'), 1);

      await stack.payment.faults([{ operation: 'charge', fault: 'hold' }]);
      await user.fill('reload');
      await press('Place order');
      await until(async () => (await ordersOf('reload')) === 1);
      await page.reload();
      await sees(page.locator('main'), 'The last order got no response');
      await press('Place order');
      await heal(stack);
      await sees(response(0), '201', 'confirmed');
      assert.equal(await ordersOf('reload'), 1);

      await user.fill('lost-response');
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
      await sees(response(0), '504', 'not known whether it was placed');
      await page.getByLabel('Amount').fill('20');
      await press('Place order');
      await sees(page.getByRole('alert'), 'not known yet whether the last order was placed');
      await page.getByLabel('Amount').fill('45,00');
      await press('Place order');
      await sees(response(0), '201', 'replayed');
      assert.equal(await ordersOf('lost-response'), 1);
      // Once there is a response, another press is another order.
      await press('Place order');
      await until(async () => (await ordersOf('lost-response')) === 2);
    });

    it('stays on the page that the user has turned to when a late response comes', async () => {
      await stack.payment.faults([{ operation: 'charge', fault: 'hold' }]);
      await page.getByLabel('User').fill('late');
      await press('Place order');
      await page.getByRole('link', { name: 'Orders' }).click();
      await sees(rows(), 'late', 'Processing');
      await heal(stack);

      await sees(rows(), 'late', 'Paid');
      assert.ok(page.url().endsWith('#orders'));
    });

    it('shows a decline, and a lost response that is retried and charged once', async () => {
      await experiment('Declined');
      await sees(response(0), '402', 'payment-declined');
      await moneyIs('Never charged');

      await experiment('Lost response');
      await sees(entries(), 'Payment succeeded', 'Attempts2');
      assert.equal(await entries().getByText('Last error').count(), 0);
      await sees(ledgers(), 'charge 4500');
      assert.equal(await ledgers().getByText('charge 4500').count(), 1);
    });

    it('links to the 3-D Secure page, and confirms the order after the approval', async () => {
      await experiment('3-D Secure');
      await sees(entries(), 'Payment waiting for the customer');
      const [approval] = await Promise.all([
        page.context().waitForEvent('page'),
        page.getByRole('link', { name: 'Open the 3-D Secure page' }).click(),
      ]);
      await approval.getByRole('button', { name: 'Approve' }).click();
      await page.bringToFront();

      await moneyIs('Charged $45.00');
      await sees(entries(), 'Order confirmed');
    });

    it('releases a held charge, and clears the fault of a stuck refund', async () => {
      await experiment('Held charge');
      await sees(entries(), 'Payment in progress');
      await press('Clear faults and release held calls');
      await sees(entries(), 'Order confirmed');

      await experiment('Stuck refund');
      await moneyIs('Charged $45.00, refund needs an operator');
      await press('Clear faults and release held calls');
      await sees(ledgers(), 'The faults are cleared');
      assert.deepEqual(await stack.payment.json('/faults'), []);
      await act('Retry', 'the service is fixed');
      await moneyIs('Refunded $45.00');
    });
  });

  async function newPage(options: BrowserContextOptions = {}): Promise<void> {
    page = await (await browser.newContext(options)).newPage();
    page.setDefaultTimeout(TIMEOUT_MS);
    page.on('pageerror', (error) => errors.push(String(error)));
    page.on('console', (message) => {
      const isExpected = /status of (40[129]|422|504)/.test(message.text());
      if (message.type() === 'error' && !isExpected) errors.push(message.text());
    });
  }

  const apiUrl = (): string => `http://127.0.0.1:${stack.env['PORT'] ?? ''}`;

  async function open(fragment = ''): Promise<void> {
    await page.goto(`${apiUrl()}/#${fragment}`);
  }

  /** Makes the demo service act as a provider would. */
  async function rehearse(orderId: string, what: string, body: object): Promise<void> {
    const url = `http://127.0.0.1:${stack.env['PAYMENT_PORT']!}/demo/orders/${orderId}/${what}`;
    const headers = { 'content-type': 'application/json' };
    const response = await fetch(url, { method: 'POST', headers, body: JSON.stringify(body) });
    assert.equal(response.status, 200, await response.text());
  }

  async function place(fields: object = {}): Promise<string> {
    return String((await stack.post({ ...ORDER, ...fields })).json['orderId']);
  }

  async function placeStuck(): Promise<string> {
    await stack.payment.faults(REJECT_REFUNDS);
    const { json } = await stack.post(
      { ...ORDER, ...SOLD_OUT },
      { headers: { prefer: 'respond-async' } },
    );
    const orderId = String(json['orderId']);
    await until(async () => (await read(orderId)).status === 'needs_attention');
    return orderId;
  }

  const read = async (orderId: string) =>
    (await stack.get(`/orders/${orderId}`)).json as OrderDocument;
  const refundsOf = async (orderId: string) =>
    (await stack.get(`/orders/${orderId}/refunds`)).json['refunds'] as RefundDocument[];
  const refundCalls = async (orderId: string): Promise<number> =>
    (await stack.payment.calls(orderId)).filter(({ operation }) => operation === 'refund').length;
  async function refundWorkflowOf(orderId: string): Promise<string> {
    const [refund] = await refundsOf(orderId);
    const { rows } = await stack.ordersPool.query<{ id: string }>(
      'select workflow_id as id from claims where resource_id = $1',
      [refund?.refundId],
    );
    return rows[0]!.id;
  }
  const ordersOf = async (userId: string): Promise<number> =>
    ((await stack.get(`/orders?userId=${userId}`)).json['orders'] as unknown[]).length;

  const main = (): Locator => page.getByRole('main');
  const dialog = (): Locator => page.getByRole('dialog');
  const rows = (): Locator => page.locator('.list tbody tr');
  const entries = (): Locator => page.locator('.timeline li');
  const ledgers = (): Locator => page.getByRole('region', { name: 'Service ledgers' });
  const linkTo = (orderId: string): Locator => page.getByRole('link', { name: orderId.slice(-8) });
  /** The playground's nth newest response. */
  const response = (nth: number): Locator => page.locator('.responses li').nth(nth);
  const button = (name: string): Locator => page.getByRole('button', { name, exact: true });
  const press = (name: string): Promise<void> => button(name).click();
  const moneyIs = (text: string): Promise<void> =>
    page
      .locator('.money')
      .and(page.getByText(text, { exact: true }))
      .waitFor();

  async function search(text: string): Promise<void> {
    await page.getByRole('searchbox').fill(text);
    await page.keyboard.press('Enter');
  }

  async function act(action: 'Retry' | 'Resolve' | 'Pay outside', reason: string): Promise<void> {
    await press(action);
    await dialog().getByLabel('Reason').fill(reason);
    await dialog().locator('[type=submit]').dblclick();
    await dialog().waitFor({ state: 'detached' });
  }

  async function experiment(label: string): Promise<void> {
    await page.getByLabel(label, { exact: true }).check();
    await press('Place order');
  }

  async function useTokens(tenant: string, operator: string): Promise<void> {
    await press('Tokens');
    await page.getByLabel('Tenant token').fill(tenant);
    await page.getByLabel('Operator token').fill(operator);
    await press('Save tokens');
  }

  const hasFocus = (target: Locator): Promise<boolean> =>
    target.evaluate((element: unknown) => {
      const { document } = globalThis as unknown as { document: { activeElement: unknown } };
      return element === document.activeElement;
    });

  /** Reaches an element with Tab, and presses Enter. */
  async function enter(target: Locator): Promise<void> {
    for (let presses = 0; presses < 200 && !(await hasFocus(target)); presses++) {
      await page.keyboard.press('Tab');
    }
    assert.ok(await hasFocus(target), 'Tab never reached it');
    await page.keyboard.press('Enter');
  }

  /** What a browser tells a page when its tab is hidden or shown. */
  const hide = (isHidden: boolean): Promise<unknown> =>
    page.evaluate(
      `Object.defineProperty(document, 'hidden', { value: ${isHidden}, configurable: true });
       document.dispatchEvent(new Event('visibilitychange'));`,
    );
});
