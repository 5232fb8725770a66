import assert from 'node:assert/strict';
import type { Locator } from 'playwright-core';
import { command } from '../cli/command.ts';
import { heal } from '../support/heal.ts';
import { shortTimeoutStack } from '../support/stack.ts';
import { until } from '../support/until.ts';
import { useDesk } from './desk.ts';
import { checkPage, fillInAll, sees } from './page.ts';
import { useTab } from './tab.ts';

const lamps = (quantity: number) => [{ sku: 'LAMP', quantity }];

describe('the queue of debts in the console', () => {
  const tab = useTab({}, shortTimeoutStack);
  const desk = useDesk(tab);
  const { place, placeStuck, refund, stuckRefunds, heldRefund, operate, atProvider } = desk;
  const { fillIn, confirm, read, refunds, paid, open, dialog, debts, entries, rows, buttons } =
    desk;

  it('lists a failed refund until it is replaced', async () => {
    await place();
    await failedRefund({ amount: 1000 });
    await open('attention');
    await sees(ownRow(), 'Refund owed', 'Refund of $10.00');
    await checkPage(tab.page, 'queue');

    await ownRow().getByRole('link').click();
    assert.equal(await mainButton().innerText(), 'Replace');
    await replace('$10.00');

    await debts().waitFor({ state: 'detached' });
    await open('attention');
    await sees(tab.page.locator('h1'), 'Needs an operator');
    await ownRow().waitFor({ state: 'detached' });
  });

  describe('makes no second payment:', () => {
    it('offers no Replace once $10 is repaid in the dashboard', async () => {
      await place();
      await failedRefund({ amount: 1000 });
      await atProvider('refunds', { amount: 1000 });
      await open();

      await sees(debts(), 'Pay nothing until then');
      assert.deepEqual(await buttons(), ['Decide', 'Withdraw']);
      assert.equal(await mainButton().innerText(), 'Decide');
      await tab.button('Refund').click();
      assert.equal(await tab.page.getByLabel('It replaces the failed refund').isDisabled(), true);
    });

    it('stores the answer "No, it is other money", and does not ask again', async () => {
      await place();
      await failedRefund({ amount: 1000 });
      await open();
      await tab.button('Refund').click();
      await tab.page.getByLabel('Amount').fill('15');
      await tab.page.getByLabel('No, it is other money').check();
      await tab.button('Refund $15.00').click();

      await sees(entries(), 'Operator decided: Refund of $10.00', 'Other money$15.00');
      await sees(debts(), 'Replace it with a new refund of $10.00');
      assert.doesNotMatch(await debts().innerText(), /Decide|Check first/);
    });

    it('tells only the older of two holds to pay', async () => {
      await place();
      const [ofAda, ofBob] = await stuckRefunds([1000, 500]);
      await operate(`refunds/${ofAda}/resolve`, { who: 'Ada' });
      await operate(`refunds/${ofBob}/resolve`, { who: 'Bob' });
      await open();
      await sees(debts().first(), 'Pay $10.00 now');
      await sees(debts().last(), 'Pay nothing', 'the older hold of Ada');

      await atProvider('refunds', { amount: 1000 });

      await sees(debts(), 'Pay $5.00 now');
    });

    it('pays $5 outside if that is due only in addition to the dashboard’s $40', async () => {
      await place();
      await stuckRefunds([1000]);
      await atProvider('refunds', { amount: 4000 });
      await open();
      await tab.button('Pay outside').click();
      await fillIn('Take on the payment');
      await desk.missingAnswer().waitFor();

      await tab.page.getByLabel('owed this refund in addition to').check();
      await confirm('Take on $5.00');

      await sees(debts(), 'You took on $5.00');
    });
  });

  describe('has one card:', () => {
    it('after a replacement has failed too', async () => {
      await place();
      await failedRefund({ replaces: await failedRefund({ amount: 1500 }) });
      await open();

      await sees(debts(), 'Replace it with a new refund of $15.00');
      assert.equal(await debts().count(), 1);
      assert.doesNotMatch(await text(), /Pay nothing/);
    });

    it('says before the withdrawal of a stuck replacement that the first refund is owed again', async () => {
      await place();
      const replaces = await failedRefund({ amount: 1500 });
      await desk.failCalls({ fault: 'error-before', status: 400 });
      await refund({ replaces }, 'respond-async');
      await open();
      await sees(debts(), 'needs an operator');

      await tab.button('Withdraw').click();
      await sees(dialog().locator('p:not(:empty)').first(), 'of $15.00, which is then owed again');
      await confirm('Withdraw $15.00');

      await sees(debts(), 'Replace it with a new refund of $15.00');
      assert.doesNotMatch(await text(), /no longer owed/i);
    });

    it('after a hold is lifted and placed again', async () => {
      await placeStuck();
      await operate('undo/resolve', { step: 'payment', who: undefined });
      await operate('undo/retry', { step: 'payment', who: undefined, liftHold: true });
      await until(async () => (await read()).steps[0]?.retryRejectedAt !== undefined);
      await operate('undo/resolve', { step: 'payment', who: undefined, why: 'again' });
      await open();

      await sees(debts(), 'Pay $45.00 now');
      assert.doesNotMatch(await text(), /must not pay/);
    });

    it('tells the operator what they took on if the response is lost', async () => {
      await placeStuck();
      await open();
      await tab.page.route('**/resolve', async (route) => {
        await route.fetch();
        await route.abort();
      });
      await tab.button('Pay outside').click();
      await dialog().getByLabel('Reason').fill('closed card');
      await tab.button('Take on $45.00').click();

      const tookOn = { hasText: /You took on \$45.00 on \d+ \w+ \d{4} at \d\d:\d\d/ };
      await sees(dialog().filter(tookOn));
      assert.doesNotMatch(await dialog().innerText(), /Ask them/);
      await tab.page.reload();
      await sees(debts().filter(tookOn), 'to pay outside the provider', 'closed card');
      // The resolve has no name, so the reader may be a colleague with the same token.
      assert.doesNotMatch(await text(), /Pay \$/);
    });

    it('does not tell the loser of a race to pay, although they share the token', async () => {
      await placeStuck();
      await open();
      await tab.page.route('**/resolve', async (route) => {
        await operate('undo/resolve', { step: 'payment', who: undefined, paidOutside: true });
        await route.continue();
      });
      await tab.button('Pay outside').click();
      await dialog().getByLabel('Reason').fill('closed card');
      await tab.button('Take on $45.00').click();

      await sees(dialog(), 'ops has already resolved this', 'Ask them');
    });

    it('shows a dashboard refund of $12 whole, and the order’s total before and after a retry', async () => {
      await place();
      const [first] = await stuckRefunds([1000, 500]);
      const id = await atProvider('refunds', { amount: 1200 });
      await operate(`refunds/${first}/resolve`);
      await until(async () => (await refunds())[0]?.status === 'succeeded');
      await heal(tab.stack);
      await open();

      await sees(debts(), `$12.00 (${id}, `, 'of which $2.00 is unused', '$17.00 in all');
      await tab.button('Retry').click();
      await sees(dialog(), 'has refunded $12.00 so far, and then $17.00 in all');
      await tab.page.getByLabel('owed this refund in addition to').check();
      await confirm('Retry');

      await sees(tab.page.locator('.money'), 'refunded $17.00');
      for (const entry of await entries().filter({ hasText: id }).allTextContents())
        assert.match(entry, /\$12.00/);
    });

    it('says that the customer lacks $30 if $30 of $45 fails and is refunded again', async () => {
      await place();
      await failedRefund({ amount: 3000 });
      await refund({ amount: 3000 });
      await open();

      await sees(debts(), 'The customer did not get $30.00');
      await tab.button('Decide').click();
      await sees(dialog(), 'The customer did not get $30.00');
    });

    for (const state of ['stuck', 'failed']) {
      it(`names the dashboard’s $6 and $4 after a ${state} $10 is paid outside`, async () => {
        await place();
        await (state === 'stuck' ? stuckRefunds([1000]) : failedRefund({ amount: 1000 }));
        await open();
        await tab.button('Pay outside').click();
        await confirm('Take on $10.00');
        await sees(debts(), 'Pay $10.00 now');

        const six = await atProvider('refunds', { amount: 600 });
        const four = await atProvider('refunds', { amount: 400 });

        await sees(debts(), 'Check first', `$6.00 (${six}, `, `$4.00 (${four}, `);
        assert.doesNotMatch(await text(), /Pay \$10.00/);
      });
    }

    it('for each of two failed refunds of one amount, with its date and reason', async () => {
      await place();
      const first = await failedRefund({ amount: 1000, reason: 'late' });
      await failedRefund({ amount: 1000, reason: '<b>scratched</b>', inAdditionTo: [first] });
      await open();

      await sees(debts().first().filter({ has: time() }), '“late”');
      await sees(debts().last().filter({ has: time() }), '“<b>scratched</b>”');
      await tab.button('Refund').click();
      for (const reason of ['late', 'scratched'])
        await sees(dialog().locator('label', { has: time() }), 'It replaces', reason);
      await checkPage(tab.page, 'two-failed');
    });

    it('and one entry for the failure of a dashboard refund that had paid a hold', async () => {
      await place();
      await heldRefund(1000);
      await atProvider('refunds', { amount: 1200 });
      await until(async () => (await refunds())[0]?.status === 'succeeded');
      await atProvider('refund-result', { status: 'failed' });
      await until(async () => (await refunds())[0]?.status === 'failed');
      await open();

      await sees(entries(), 'Refund of $12.00 failed', '+$12.00');
      const titles = await entries().locator('strong').allInnerTexts();
      assert.equal(titles.filter((title) => /^Refund of .* failed/.test(title)).length, 1);
    });

    it('says who can press its main button', async () => {
      await place();
      await failedRefund({ amount: 1000 });
      await atProvider('dispute', { amount: 300 });
      await tab.page.route('**/*', (route) =>
        route.continue({
          headers: { ...route.request().headers(), authorization: 'Bearer demo-token' },
        }),
      );
      await open();

      await sees(debts(), 'This token cannot press Pay outside. Ask an operator');
    });
  });

  describe('for a rejected return of one of two lamps,', () => {
    before(() => command(tab.stack.env, ['stock', 'set', 'LAMP', '100']));
    beforeEach(async () => {
      await place({ items: lamps(2), paymentMethod: 'pm_refund_pending' });
      await refund({ amount: 1000, restock: true, items: lamps(1) }, 'respond-async');
      await endPending('failed');
      await open();
      await sees(debts(), '1 × LAMP did not go back into stock');
    });

    it('restocks it with Replace', async () => {
      await replace('$10.00');
      await endPending('succeeded');

      await assertEnd(lamps(1));
      assert.deepEqual(await paid(), [1000]);
    });

    it('asks for the restock after a payment outside', async () => {
      await tab.button('Pay outside').click();
      await confirm('Take on $10.00');
      await open('attention');
      await sees(ownRow(), 'Goods to restock');
      await open();
      await checkPage(tab.page, 'restock-due');

      await tab.button('Restock').click();
      await tab.button('Return 1 item').click();

      await assertEnd(lamps(1));
    });

    it('takes an acknowledgement in place of the restock', async () => {
      await operate(`refunds/${(await refunds())[0]!.refundId}/resolve`, { paidOutside: true });
      await tab.button('Acknowledge').click();
      await sees(dialog(), 'will ship', '1 × LAMP');
      await confirm('Acknowledge');

      await assertEnd(lamps(2));
    });

    it('says before a withdrawal that it will ship', async () => {
      await tab.button('Withdraw').click();
      await sees(dialog(), 'will ship', '1 × LAMP');
      await confirm('Withdraw $10.00');

      await assertEnd(lamps(2));
    });

    async function endPending(status: string): Promise<void> {
      await until(async () => (await refunds()).at(-1)?.steps[0]?.waitingSince !== undefined);
      await atProvider('refund-result', { status });
      await until(async () => (await refunds()).at(-1)?.status === status);
    }

    async function assertEnd(returnable: object): Promise<void> {
      await until(async () => (await read()).attention.length === 0);
      const order = await read();
      assert.deepEqual([order.returnable, order.rejectedReturns], [returnable, undefined]);
      await tab.page.locator('article .stuck').waitFor({ state: 'detached' });
    }
  });

  /** Makes a refund that succeeds, and then fails at the provider. @returns its ID. */
  async function failedRefund(body: object): Promise<string> {
    const id = await refund(body);
    await atProvider('refund-result', { status: 'failed' });
    await until(
      async () => (await read()).failedRefunds?.some((one) => one.refundId === id) === true,
    );
    return id;
  }

  async function replace(amount: string): Promise<void> {
    await tab.button('Replace').click();
    await fillInAll(tab.page);
    await tab.button(`Refund ${amount}`).click();
    await dialog().waitFor({ state: 'detached' });
  }

  const text = (): Promise<string> => tab.main().innerText();
  const time = (): Locator => tab.page.locator('time');
  const ownRow = (): Locator => rows().filter({ hasText: desk.orderId.slice(-8) });
  const mainButton = (): Locator => debts().locator('button.primary');
});
