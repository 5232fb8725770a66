import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import type { Locator } from 'playwright-core';
import type { OrderDocument } from '../../src/orders/documents.ts';
import { shortTimeoutStack } from '../support/stack.ts';
import { until } from '../support/until.ts';
import { checkPage, sees } from './page.ts';
import { useTab } from './tab.ts';

const units = (quantity: number) => ({ items: [{ sku: 'DEFAULT', quantity }] });

describe('a slip in the console', () => {
  const tab = useTab({}, shortTimeoutStack);
  let orderId: string;
  /** The bodies of the page's requests that change something. */
  let sent: unknown[];

  beforeEach(function () {
    // A wait must fail before its test does, to say what it has missed.
    tab.page.setDefaultTimeout(this.timeout() / 8);
    sent = [];
    tab.page.on('request', (request) => {
      if (request.method() !== 'GET') sent.push(request.postDataJSON());
    });
  });

  describe('on the button that opens a dialog', () => {
    const cases: [opener: string, when: string, prepare: () => Promise<unknown>][] = [
      ['Refund', 'of a paid order', place],
      ['Refund', 'beside a stuck refund', placeWithStuckRefund],
      ['Refund', 'beside a failed refund', placeWithFailedRefund],
      ['Refund', 'after a lost response', placeWithLostRefund],
      ['Return items', 'of a refunded order', () => place().then(() => refund({ amount: 4500 }))],
      ['Cancel order', 'of an open order', () => place('pm_requires_action', 'processing')],
      ['Erase personal data', 'of a paid order', place],
      ['Replace', 'of a failed refund', placeWithFailedRefund],
      ['Pay outside', 'of a failed refund', placeWithFailedRefund],
      ['Decide', 'of a failed refund', () => placeWithFailedRefund().then(refundAtProvider)],
      ['Retry', 'of a stopped refund', () => placeWithStuckRefund().then(refundAtProvider)],
      ['Resolve', 'of a stopped refund', () => placeWithStuckRefund().then(refundAtProvider)],
      ['Withdraw', 'of a stuck refund', placeWithStuckRefund],
      ['Lift the hold and retry', 'of a held refund', placeWithHeldRefund],
      ['Acknowledge', 'of an overpayment', placeOverpaid],
    ];
    for (const [opener, when, prepare] of cases) {
      it(`only opens "${opener}" ${when}`, async () => {
        await prepare();
        await open();
        await tab.button(opener).click();
        const untouched = await contents();
        await close();

        for (const slip of [enterTwice, holdEnter, spaceTwice, holdSpace, doubleClick]) {
          await tab.button(opener).focus();
          await slip(tab.button(opener));

          assert.deepEqual(await contents(), untouched, slip.name);
          await close();
          assert.deepEqual(sent, [], slip.name);
        }
      });
    }

    const enterTwice = () => pressTwice('Enter');
    const spaceTwice = () => pressTwice('Space');
    const holdEnter = () => hold('Enter');
    const holdSpace = () => hold('Space');

    async function pressTwice(key: string): Promise<void> {
      await tab.page.keyboard.press(key);
      await dialog().waitFor();
      await tab.page.keyboard.press(key);
    }

    /** The size of the window decides which control appears under the pointer, so this tries each. */
    async function doubleClick(opener: Locator): Promise<void> {
      await opener.click();
      await dialog().waitFor();
      for (const control of await dialog().locator('button, input').all()) {
        // A number field has its arrow at this spot.
        const { width, height } = (await control.boundingBox())!;
        await control.hover({ position: { x: Math.max(width - 20, 8), y: height * 0.65 } });
        await secondClick();
      }
    }

    /** What the dialog says, and what its fields hold. */
    async function contents(): Promise<unknown> {
      await dialog().waitFor();
      return tab.page.evaluate(
        `[document.querySelector('dialog')?.innerText,
          ...[...document.querySelectorAll('dialog input')].map(({ value, checked }) => [value, checked])]`,
      );
    }

    /** A dialog that is sending stays open until the response. */
    async function close(): Promise<void> {
      await tab.page.keyboard.press('Escape');
      await tab.page.locator('dialog').waitFor({ state: 'detached' });
    }
  });

  describe('in the refund dialog', () => {
    it('asks for the amount after Enter in the units', async () => {
      await place();
      await openRefund();
      await tab.page.getByLabel('Restock items').check();
      await tab.page.getByLabel('DEFAULT').fill('1');

      await tab.page.keyboard.press('Enter');

      await amount().and(tab.page.locator(':focus:invalid')).waitFor();
      await checkPage(tab.page, 'refund-without-amount');
      await tab.page.keyboard.type('15');
      await tab.page.keyboard.press('Enter');
      await sees(entries(), 'Refund of $15.00 requested');
      assert.deepEqual(sent, [{ amount: 1500, restock: true, ...units(1) }]);
    });

    it('keeps a typed amount when the choice changes', async () => {
      await placeWithFailedRefund();
      await openRefund();
      await amount().fill('6');

      for (const choice of ['It replaces', 'No, it is other money', 'It replaces']) {
        await tab.page.getByLabel(choice).check();
        assert.equal(await amount().inputValue(), '6', choice);
      }
    });

    it('fills in what a failed refund owes, and keeps that as other money', async () => {
      await placeWithFailedRefund();
      await open();
      await tab.button('Replace').click();
      assert.equal(await amount().inputValue(), '');
      await amount().fill('11');
      await tab.button('Refund $11.00').click();
      await sees(dialog().getByRole('alert'), 'at most $10.00');

      await tab.button('Fill in all ($10.00)').click();
      await dialog().getByText('at most').waitFor({ state: 'detached' });
      await tab.page.getByLabel('No, it is other money').check();

      await tab.button('Fill in all ($45.00)').waitFor();
      assert.equal(await amount().inputValue(), '10.00');
    });

    it('refunds all by keyboard alone, but not with the key that fills it in', async () => {
      await place();
      await open();
      await tab.button('Refund').press('Enter');
      await dialog().locator('h2:focus').waitFor();

      for (const key of ['Tab', 'Tab', 'Enter', 'Enter']) await tab.page.keyboard.press(key);

      await tab.button('Refund $45.00').waitFor();
      assert.deepEqual(sent, []);
      await tab.page.keyboard.press('Shift+Tab');
      await tab.page.keyboard.press('Enter');
      await sees(entries(), 'Refund of $45.00 requested');
      assert.deepEqual(sent, [{ amount: 4500, restock: false }]);
    });

    it('selects the amount with a double click', async () => {
      await place();
      await openRefund();
      await amount().fill('15');

      await amount().dblclick({ position: { x: 20, y: 20 } });
      await tab.page.keyboard.type('6');

      assert.equal(await amount().inputValue(), '6');
    });

    it('restocks only the units that it has shown, if others come free meanwhile', async () => {
      const stuck = await placeWithStuckRefund({ restock: true, ...units(1) });
      await openRefund();
      await tab.page.getByLabel('This refund is other money').check();
      await amount().fill('5');
      await tab.page.getByLabel('Restock items').check();
      assert.equal(await tab.page.getByLabel('DEFAULT').inputValue(), '2');
      await tab.page.route('**/refunds', async (route) => {
        if (route.request().method() === 'POST') {
          await operate(`refunds/${stuck}/withdraw`);
          await until(async () => (await read()).returnable[0]?.quantity === 3);
        }
        await route.continue();
      });

      await tab.button('Refund $5.00').click();

      await sees(entries(), 'Refund of $5.00 requested');
      assert.deepEqual((await read()).returnable, units(1).items);
    });
  });

  it('releases no held call with the second click of a double click, and once with a held Enter', async () => {
    await place();
    await tab.page.goto(`${tab.url}/#playground/${orderId}`);
    const clear = tab.button('Clear faults and release held calls');
    // Each press begins with a read of the faults.
    let presses = 0;
    tab.page.on('request', (request) => {
      if (request.method() === 'GET' && request.url().endsWith('/desk/faults')) presses++;
    });

    await clear.hover();
    await secondClick();
    await clear.focus();
    await hold('Enter');

    await sees(tab.main(), 'The faults are cleared');
    assert.equal(presses, 1);
  });

  async function hold(key: string): Promise<void> {
    for (let repeats = 0; repeats < 4; repeats++) await tab.page.keyboard.down(key);
    await tab.page.keyboard.up(key);
  }

  async function secondClick(): Promise<void> {
    await tab.page.mouse.down({ clickCount: 2 });
    await tab.page.mouse.up({ clickCount: 2 });
  }

  async function place(paymentMethod = 'pm_ok', status = 'confirmed'): Promise<void> {
    const order = { userId: 'ada', amount: 4500, currency: 'USD', paymentMethod, ...units(3) };
    const { json } = await tab.stack.post(order, { headers: { prefer: 'respond-async' } });
    orderId = String(json['orderId']);
    await until(async () => {
      const now = await read();
      return now.status === status && (status === 'confirmed' || Boolean(now.nextAction));
    });
  }

  /** @returns the refund's ID, here and below. */
  async function refund(body: object, prefer = 'wait=30'): Promise<string> {
    const headers = { 'idempotency-key': randomUUID(), prefer };
    const path = `/orders/${orderId}/refunds`;
    const { json, status, text } = await tab.stack.send(path, { body, headers });
    assert.ok(status < 300, text);
    return String(json['refundId']);
  }

  async function placeWithStuckRefund(fields: object = {}): Promise<string> {
    await place();
    await tab.stack.payment.faults([{ operation: 'refund', fault: 'error-before', status: 400 }]);
    const refundId = await refund({ amount: 1000, ...fields }, 'respond-async');
    await until(async () => (await read()).attention.includes('refund-stuck'));
    await tab.stack.payment.faults([]);
    return refundId;
  }

  async function placeWithHeldRefund(): Promise<void> {
    await operate(`refunds/${await placeWithStuckRefund()}/resolve`);
    await until(async () => (await read()).debts?.[0]?.next.do === 'pay');
  }

  async function placeWithFailedRefund(): Promise<void> {
    await place();
    await refund({ amount: 1000 });
    await atProvider('refund-result', { status: 'failed' });
    await until(async () => (await read()).failedRefunds !== undefined);
  }

  async function placeWithLostRefund(): Promise<void> {
    await place();
    await openRefund();
    await amount().fill('10');
    await tab.page.route('**/refunds', (route) =>
      route.request().method() === 'POST' ? route.fulfill({ status: 504 }) : route.continue(),
    );
    await tab.button('Refund $10.00').click();
    await tab.button('Send again').waitFor();
    await tab.page.unrouteAll({ behavior: 'wait' });
    await tab.page.reload();
    sent = [];
  }

  async function placeOverpaid(): Promise<void> {
    const refundId = await placeWithStuckRefund({ amount: 4500 });
    await operate(`refunds/${refundId}/resolve`, { paidOutside: true });
    await until(async () => (await read()).debts?.[0]?.state === 'closed');
    await refundAtProvider();
    await until(async () => (await read()).overpaid !== undefined);
  }

  async function operate(path: string, fields: object = {}): Promise<void> {
    const request = { token: 'ops-token', body: { why: 'agreed by phone', ...fields } };
    const { status, text } = await tab.stack.send(`/orders/${orderId}/${path}`, request);
    assert.equal(status, 202, text);
  }

  async function atProvider(what: string, body: object): Promise<void> {
    await tab.stack.payment.json(`/demo/orders/${orderId}/${what}`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(body),
    });
  }

  async function refundAtProvider(): Promise<void> {
    await atProvider('refunds', { amount: 200 });
    await until(async () => (await read()).amountRefunded >= 200);
  }

  async function openRefund(): Promise<void> {
    await open();
    await tab.button('Refund').click();
  }

  const read = async () => (await tab.stack.get(`/orders/${orderId}`)).json as OrderDocument;
  const open = () => tab.page.goto(`${tab.url}/#${orderId}`);
  const dialog = (): Locator => tab.page.getByRole('dialog');
  const amount = (): Locator => tab.page.getByLabel('Amount');
  const entries = (): Locator => tab.page.locator('.timeline li');
});
