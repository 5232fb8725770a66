import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import type { Browser, Locator, Page } from 'playwright-core';
import type { OrderDocument, RefundDocument } from '../../src/orders/documents.ts';
import { command } from '../cli/command.ts';
import { heal } from '../support/heal.ts';
import { shortTimeoutStack } from '../support/stack.ts';
import type { RunningStack } from '../support/stack.ts';
import { until } from '../support/until.ts';
import { startBrowser } from './browser.ts';
import { checkPage, fillInAll, sees, takeScreenshot } from './page.ts';

const ORDER = { userId: 'ada', amount: 4500, currency: 'USD' };
const SOLD_OUT = { items: [{ sku: 'SOLD-OUT', quantity: 1 }] };
const mugs = (quantity: number) => ({ items: [{ sku: 'MUG', quantity }] });
const REJECT_REFUNDS = [{ operation: 'refund', fault: 'error-before', status: 400 }];
const CHECKED = 'I have checked';
const API_WORDS = /POST |body\/|compensationState|paidOutside|liftHold|paymentMethod|_CAPABILITIES/;

describe('the dialogs of the support console', function () {
  this.timeout(120_000);
  let stack: RunningStack;
  let browser: Browser;
  let page: Page;
  let orderId: string;

  before(async function () {
    this.timeout(180_000); // builds, downloads and starts on a fresh machine
    [stack, browser] = await Promise.all([shortTimeoutStack(), startBrowser()]);
    await command(stack.env, ['stock', 'set', 'MUG', '100']);
  });
  beforeEach(async () => {
    page = await (await browser.newContext()).newPage();
  });
  afterEach(async function () {
    if (this.currentTest?.state === 'failed') await takeScreenshot(page, `failed-${Date.now()}`);
    await page.context().close();
    await heal(stack);
  });
  after(() => browser.close());

  describe('when the order changes', () => {
    it('asks again after a colleague’s refund that the page has not polled', async () => {
      await place(mugs(3));
      await openDialog('Refund');
      await page.getByLabel('Amount').fill('15');
      await page.getByLabel('Restock').check();
      await page.getByLabel('MUG').fill('1');
      await stopPolling();
      await refund({ amount: 1500, restock: true, ...mugs(1) });

      await confirm('Refund $15.00');

      await sees(dialog(), 'has changed', 'refunded $15.00', 'up to $30.00', 'of 2');
      await confirm('Refund $15.00');
      await dialog().locator('input:focus:invalid').waitFor();
      assert.equal((await refunds()).length, 1);
      await checkPage(page, 'changed-refund');

      await page.getByLabel(CHECKED).check();
      await refund({ amount: 500 });
      await confirm('Refund $15.00');
      await sees(dialog(), 'up to $25.00');
      assert.equal(await page.getByLabel(CHECKED).isChecked(), false);
      await page.getByLabel(CHECKED).check();
      await confirm('Refund $15.00');
      await sees(statement(), 'refunded $35.00');
      assert.equal((await refunds()).length, 3);
    });

    it('counts only the units that are still out, without a press', async () => {
      await place(mugs(3));
      await refund({ amount: 4500 });
      await openDialog('Return items');
      await sees(dialog(), 'Return 3 items');

      await refund({ amount: 0, restock: true, ...mugs(1) });
      await poll();

      await sees(dialog(), 'has changed', 'Return 2 items');
      assert.equal(await page.getByLabel('MUG').inputValue(), '2');
    });

    it('shows the duplicate warning in a retry that was opened before it', async () => {
      await placeWithStuckRefund();
      await openDialog('Retry');
      await page.getByLabel('Reason').fill('the provider is back');
      await stopPolling();
      await rehearse('refunds', { amount: 200 });

      await confirm('Retry');

      await sees(
        dialog(),
        'has changed',
        '$12.00 in all',
        'refunded $2.00 so far',
        'in addition to $2.00',
      );
      assert.doesNotMatch(await dialog().innerText(), /cannot take effect twice/);
      assert.equal(await page.getByLabel('Reason').inputValue(), 'the provider is back');
      assert.equal((await refunds())[0]?.steps[0]?.interventions, undefined);
      await checkPage(page, 'changed-retry');
    });

    it('does not pay a failed refund outside once a colleague has replaced it', async () => {
      await place();
      await refund({ amount: 1500 });
      await rehearse('refund-result', { status: 'failed' });
      await openDialog('Pay outside');
      await page.getByLabel('Reason').fill('bank transfer');
      await stopPolling();
      await refund({ replaces: (await refunds())[0]?.refundId });

      await confirm('Take on $15.00');

      await sees(dialog(), 'no longer applies', 'refunded $15.00');
      assert.equal((await read()).amountRefunded, 1500);
    });

    it('sends nothing if it cannot read the order first', async () => {
      await place();
      await openDialog('Refund');
      await page.route(`**/orders/${orderId}`, (route) => route.abort());
      await fillInAll(page);

      await confirm('Refund $45.00');

      await sees(dialog(), 'The API cannot be reached');
      assert.deepEqual(await refunds(), []);
    });
  });

  describe('when the response to a refund is lost', () => {
    beforeEach(async () => {
      await place();
      await openDialog('Refund');
      await page.getByLabel('Amount').fill('15');
    });

    it('states the status that the refund has now, and then offers a new one', async () => {
      await loseResponse();
      await rehearse('refund-result', { status: 'failed' });
      await poll();
      await sees(dialog(), 'The refund of $15.00 has failed');
      await checkPage(page, 'lost-response');
      await confirm('Close');

      await press('Replace');
      await fillInAll(page);
      await confirm('Refund $15.00');

      await sees(statement(), 'refunded $15.00');
      assert.deepEqual(
        (await refunds()).map(({ status }) => status),
        ['failed', 'succeeded'],
      );
    });

    it('drops the request if its outcome shows after a reload', async () => {
      await stopPolling();
      await loseResponse();

      await page.reload();
      await press('Refund');

      await sees(dialog(), 'up to $30.00');
      assert.doesNotMatch(await dialog().innerText(), /Send again/);
    });

    it('asks again before it repeats a request beside a colleague’s refund', async () => {
      await page.route('**/refunds', (route) =>
        route.request().method() === 'POST' ? route.fulfill({ status: 504 }) : route.continue(),
      );
      await Promise.all([
        page.waitForResponse((response) => response.status() === 504),
        confirm('Refund $15.00'),
      ]);
      await page.reload();
      await page.unrouteAll();
      await refund({ amount: 1500, who: 'bob' });
      await page.reload();

      await press('Refund');
      await sees(dialog(), 'has changed', 'refunded $15.00');
      await confirm('Send again');

      await dialog().locator('input:focus:invalid').waitFor();
      assert.equal((await refunds()).length, 1);
    });

    /** The refund succeeds, but the page gets a proxy's error. */
    async function loseResponse(): Promise<void> {
      await page.route('**/refunds', async (route) => {
        if (route.request().method() !== 'POST') return route.continue();
        await route.fetch();
        return route.fulfill({ status: 504, body: 'Timeout' });
      });
      await Promise.all([
        page.waitForResponse((response) => response.status() === 504),
        confirm('Refund $15.00'),
      ]);
      await page.unrouteAll({ behavior: 'wait' });
      await until(async () => (await refunds())[0]?.status === 'succeeded');
    }
  });

  it('stops saying that a refund succeeded once it has failed', async () => {
    await place();
    await openDialog('Refund');
    await fillInAll(page);
    await confirm('Refund $45.00');
    await sees(statement(), 'Refunded $45.00');

    await rehearse('refund-result', { status: 'failed' });
    await poll();

    await sees(page.locator('.debt'), 'Refund of $45.00 did not reach the customer');
    assert.doesNotMatch(await statement().innerText(), /refunded/i);
  });

  describe('when the API rejects the action', () => {
    it('says that the confirmation came before the cancel', async () => {
      await stack.payment.faults([{ operation: 'charge', fault: 'hold' }]);
      await place({}, 'processing');
      await openDialog('Cancel order');
      await justBefore('**/cancel', async () => {
        await heal(stack);
        await until(async () => (await read()).status === 'confirmed');
      });

      await confirm('Cancel order');

      await seesStaffWords('was confirmed before it could be cancelled', 'choose Refund');
      await checkPage(page, 'cancel-too-late');
    });

    for (const paidOutside of [true, false]) {
      it(`names who has resolved it first, ${paidOutside ? 'outside' : 'through'} the provider`, async () => {
        await placeStuck();
        await openDialog('Resolve');
        await page.getByLabel('Reason').fill('closed card');
        await justBefore('**/resolve', () => resolve({ paidOutside }));

        await confirm('Resolve');

        await seesStaffWords('Grace (token ops) has already resolved this', 'agreed by phone');
        assert.deepEqual(await dialog().getByRole('button').allInnerTexts(), ['Close']);
        await checkPage(page, 'resolved-first');
      });
    }

    it('says that a colleague has just refunded the money', async () => {
      await place();
      await openDialog('Refund');
      await justBefore('**/refunds', () => refund({ amount: 1500 }));
      await fillInAll(page);

      await confirm('Refund $45.00');

      await seesStaffWords('more than remains', 'up to $30.00');
    });

    it('says why money cannot be paid outside the provider', async () => {
      await placeWithStuckRefund();
      await openDialog('Pay outside');
      await page.getByLabel('Reason').fill('closed card');
      await justBefore('**/resolve', () => rehearse('dispute', { amount: 4500 }));

      await confirm('Take on $10.00');

      await seesStaffWords('no longer applies', 'Pay nothing', 'in a dispute');
    });

    it('says that another amount is due, and shows it', async () => {
      await placeWithStuckRefund();
      await openDialog('Pay outside');
      await page.getByLabel('Reason').fill('closed card');
      await justBefore('**/resolve', () => rehearse('refunds', { amount: 700 }));

      await confirm('Take on $10.00');

      await seesStaffWords(
        'Nothing was stored, so do not pay',
        '$3.00 of $10.00 is due',
        'Take on $3.00',
      );
    });

    it('sends no retry that the provider’s refunds have just ruled out', async () => {
      await placeWithStuckRefund();
      await rehearse('refunds', { amount: 200 });
      await openDialog('Retry');
      await page.getByLabel('Reason').fill('owed both');
      await page.getByLabel('in addition to').check();
      await justBefore('**/retry', () => rehearse('refunds', { amount: 3800 }));

      await confirm('Retry');

      await seesStaffWords('no longer applies', 'cannot be sent in addition');
    });

    it('asks to remove a card number', async () => {
      await place();
      await openDialog('Refund');
      await page.getByLabel('Reason').fill('4242 4242 4242 4242');
      await fillInAll(page);

      await confirm('Refund $45.00');

      await seesStaffWords('looks like a card number');
    });

    async function seesStaffWords(...texts: readonly string[]): Promise<void> {
      await sees(dialog(), ...texts);
      assert.doesNotMatch(await dialog().innerText(), API_WORDS);
    }

    /** Acts after the dialog has read the order, and before its request arrives. */
    async function justBefore(url: string, act: () => Promise<void>): Promise<void> {
      await page.route(url, async (route) => {
        if (route.request().method() === 'POST') await act();
        await route.continue();
      });
    }
  });

  it('offers no payment outside if an authorization took no money', async () => {
    const api = await stack.startApi({ PAYMENT_CAPTURE: 'manual' });
    await placeStuck({ api });
    await openDialog('Resolve');
    assert.equal(await page.getByText('Pay outside').count(), 0);
    await checkPage(page, 'resolve-hold');

    await page.getByLabel('Reason').fill('released in the dashboard');
    await confirm('Resolve');

    await until(async () => (await read()).status === 'cancelled');
    await page.locator('.debt.stuck').waitFor({ state: 'detached' });
    assert.doesNotMatch(await page.getByRole('main').innerText(), /Pay \$/);
  });

  describe('before an erasure', () => {
    it('says why an order cannot be erased yet', async () => {
      await placeStuck();
      await openErase();

      await sees(dialog(), 'cannot be erased yet', 'needs an operator');
      assert.deepEqual(await dialog().getByRole('button').allInnerTexts(), ['Close']);
      await checkPage(page, 'erase-not-yet');
    });

    it('first says what an operator was told to pay', async () => {
      await placeStuck();
      await resolve({ paidOutside: true });
      await until(async () => (await read()).status === 'cancelled');
      await openErase();

      await sees(firstParagraph(), 'may still be owed money');
      await sees(dialog(), 'Grace took on $45.00');
      await checkPage(page, 'erase-owed');
    });

    it('first says that a refund may be owed', async () => {
      await placeStuck();
      await stack.temporal.workflow
        .getHandle((await read()).sagaId)
        .signal('resolveUndo', { step: 'payment', who: 'ada', why: 'in the dashboard' });
      await until(async () => (await read()).hasUnpaidResolve === true);
      await openErase();

      await sees(firstParagraph(), 'may still be owed money');
    });

    it('erases nothing if a refund fails while the dialog is open', async () => {
      await place();
      await refund({ amount: 3000 });
      await openErase();
      assert.doesNotMatch(await dialog().innerText(), /owed/);
      await stopPolling();
      await rehearse('refund-result', { status: 'failed' });

      await confirm('Erase');

      await sees(dialog(), 'cannot be erased yet', 'needs an operator');
      assert.equal((await read()).redactedAt, undefined);
    });

    const firstParagraph = (): Locator => dialog().locator('p:not(:empty)').first();

    async function openErase(): Promise<void> {
      await open();
      await press('Erase personal data');
      await dialog().waitFor();
    }
  });

  async function place(fields = {}, status = 'confirmed', options = {}): Promise<void> {
    const headers = { prefer: 'respond-async' };
    const { json } = await stack.post({ ...ORDER, ...fields }, { headers, ...options });
    orderId = String(json['orderId']);
    await until(async () => (await read()).status === status);
  }

  async function placeStuck(options = {}): Promise<void> {
    await stack.payment.faults(REJECT_REFUNDS);
    await place(SOLD_OUT, 'needs_attention', options);
  }

  async function placeWithStuckRefund(): Promise<void> {
    await place();
    await stack.payment.faults(REJECT_REFUNDS);
    await refund({ amount: 1000 }, 'respond-async');
    await until(async () => (await read()).attention.includes('refund-stuck'));
  }

  async function refund(body: object, prefer = 'wait=30'): Promise<void> {
    const headers = { 'idempotency-key': randomUUID(), prefer };
    const { status } = await stack.send(`/orders/${orderId}/refunds`, { body, headers });
    assert.ok(status < 300);
  }

  async function resolve(fields: object): Promise<void> {
    const body = { step: 'payment', who: 'Grace', why: 'agreed by phone', ...fields };
    const path = `/orders/${orderId}/undo/resolve`;
    assert.equal((await stack.send(path, { body, token: 'ops-token' })).status, 202);
  }

  /** Makes the demo service act as a provider would. */
  async function rehearse(what: string, body: object): Promise<void> {
    const url = `http://127.0.0.1:${stack.env['PAYMENT_PORT']!}/demo/orders/${orderId}/${what}`;
    const headers = { 'content-type': 'application/json' };
    const response = await fetch(url, { method: 'POST', headers, body: JSON.stringify(body) });
    assert.equal(response.status, 200, await response.text());
  }

  const read = async () => (await stack.get(`/orders/${orderId}`)).json as OrderDocument;
  const refunds = async () =>
    (await stack.get(`/orders/${orderId}/refunds`)).json['refunds'] as RefundDocument[];

  const open = () => page.goto(`http://127.0.0.1:${stack.env['PORT']!}/#${orderId}`);
  const dialog = (): Locator => page.getByRole('dialog');
  const statement = (): Locator => page.locator('.money');
  const press = (name: string): Promise<void> =>
    page.getByRole('button', { name, exact: true }).click();
  const confirm = (name: string): Promise<void> =>
    dialog().getByRole('button', { name, exact: true }).click();

  async function openDialog(button: string): Promise<void> {
    await open();
    await press(button);
    await dialog().waitFor();
  }

  /** A page polls only while it is visible, and at once when it becomes so. */
  const setHidden = (isHidden: boolean): Promise<unknown> =>
    page.evaluate(
      `Object.defineProperty(document, 'hidden', { value: ${isHidden}, configurable: true });
       document.dispatchEvent(new Event('visibilitychange'));`,
    );
  const stopPolling = () => setHidden(true);
  const poll = () => setHidden(false);
});
