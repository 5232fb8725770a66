import assert from 'node:assert/strict';
import type { Locator, Route } from 'playwright-core';
import { heal } from '../support/heal.ts';
import { shortTimeoutStack } from '../support/stack.ts';
import { until } from '../support/until.ts';
import { REJECTED, useDesk } from './desk.ts';
import { checkPage, fillInAll, sees, takeScreenshot } from './page.ts';
import { useTab } from './tab.ts';

const OUTAGE = { fault: 'error-before', status: 503 };
const IN_ADDITION = 'owed this refund in addition to';
const OTHER_MONEY = 'This refund is other money';

describe('an order’s account in the console', () => {
  const tab = useTab({}, shortTimeoutStack);
  const desk = useDesk(tab);
  const {
    place,
    placeStuck,
    failCalls,
    refund,
    stuckRefunds,
    heldRefund,
    asOperator,
    operate,
    atProvider,
    fillIn,
    confirm,
    read,
    refunds,
    paid,
    open,
    dialog,
    debts,
    entries,
    rows,
    buttons,
    missingAnswer,
  } = desk;

  describe('a stuck refund', () => {
    it('is withdrawn if it was requested twice in an outage, and then blocks no erasure', async () => {
      await place();
      const [first] = await stuckRefunds([1000, 1000], OUTAGE);
      await open();

      await debts().nth(1).getByRole('button', { name: 'Withdraw' }).click();
      await sees(dialog(), 'not owed this $10.00', 'Check the provider first');
      await checkPage(tab.page, 'withdraw');
      await confirm('Withdraw $10.00', 'requested twice');

      await sees(entries(), 'Operator withdrew: Refund of $10.00', 'Ada', 'requested twice');
      await heal(tab.stack);
      await operate(`refunds/${first}/retry`);
      await sees(tab.page.locator('h1 .badge'), 'Partly refunded');
      assert.deepEqual(await paid(), [1000]);
      await tab.button('Erase personal data').click();
      assert.doesNotMatch(await dialog().innerText(), /owed/);
      await tab.button('Erase').click();
      await sees(tab.main(), 'Data erased');
    });

    it('is withdrawn from a colleague’s hold, with nothing to check after a rejection', async () => {
      await place();
      await heldRefund(1000, 'Ben');
      await open();

      await tab.button('Withdraw').click();
      await sees(dialog(), 'This lifts the hold', 'Ben');
      assert.doesNotMatch(await dialog().innerText(), /Check the provider/);
      await confirm('Withdraw $10.00');

      await sees(entries(), 'Operator lifted the hold', 'Ada');
      await debts().waitFor({ state: 'detached' });
    });

    for (const state of ['stuck', 'held']) {
      it(`is listed by the Refund dialog while ${state}, and then names the later refund`, async () => {
        await place();
        await (state === 'held' ? heldRefund(1000) : stuckRefunds([1000]));
        await heal(tab.stack);
        await open();

        await tab.button('Refund').click();
        await sees(dialog(), `A refund of $10.00 is ${state}`, 'retry or withdraw');
        await tab.page.getByLabel('Amount').fill('10');
        await tab.button('Refund $10.00').click();
        await missingAnswer().waitFor();
        assert.equal((await refunds()).length, 1);
        await checkPage(tab.page, `refund-beside-${state}`);
        await tab.page.getByLabel(OTHER_MONEY).check();
        await tab.button('Refund $10.00').click();

        await sees(entries(), 'Refund of $10.00 succeeded');
        const check = `Check first whether the later refund of $10.00 (${(await refunds())[1]!.refundId}, `;
        await sees(debts(), check);
        await debts().getByRole('button', { name: /retry/i }).click();
        await sees(dialog(), 'Retry: Refund of $10.00', check);
      });
    }

    it('takes only what is due outside: $3 and $5 of $10 and $5, after $7 in the dashboard', async () => {
      await place();
      await stuckRefunds([1000, 500]);
      const id = await atProvider('refunds', { amount: 700 });
      await open();
      await sees(debts(), 'Refund of $10.00', `$7.00 (${id}, `);
      await checkPage(tab.page, 'stopped');

      await debts().first().getByRole('button', { name: 'Pay outside' }).click();
      await sees(dialog(), '$3.00 is left to pay', `count as this money: $7.00 (${id}, `);
      await checkPage(tab.page, 'pay-outside');
      await confirm('Take on $3.00');
      await sees(debts(), 'Pay $3.00 now, outside the provider');
      await debts().nth(1).getByRole('button', { name: 'Pay outside' }).click();
      await confirm('Take on $5.00');

      await sees(debts(), 'Pay $5.00 now, outside the provider');
      await until(async () => (await read()).attention.length === 0);
      assert.equal((await read()).amountRefunded, 1500);
    });

    it('is paid outside in full if the dashboard’s refund is other money', async () => {
      await place();
      await stuckRefunds([1000]);
      const id = await atProvider('refunds', { amount: 700 });
      await open();

      await tab.button('Pay outside').click();
      await tab.page.getByLabel(IN_ADDITION).check();
      await sees(dialog(), '$10.00 is left to pay');
      assert.doesNotMatch(await dialog().innerText(), /count as this money/);
      await confirm('Take on $10.00');

      await sees(entries(), 'Operator chose to resolve', 'In addition to', id);
      await until(async () => (await read()).amountRefunded === 1700);
    });

    it('has no retry if $40 is refunded in the dashboard, and can be resolved in addition', async () => {
      await place();
      await stuckRefunds([1000]);
      await atProvider('refunds', { amount: 4000 });
      await open();

      await sees(debts(), 'It cannot be sent in addition');
      assert.deepEqual(await buttons(), ['Resolve', 'Pay outside', 'Withdraw']);
      await tab.button('Resolve').click();
      await sees(dialog(), 'Nothing is left to pay', '$40.00');
      await tab.page.getByLabel(IN_ADDITION).check();
      await sees(dialog(), '$5.00 is left to pay');
      await confirm('Resolve');

      await sees(debts(), 'Pay $5.00 now');
    });

    for (const [end, fault, text] of [
      ['succeeds', undefined, 'Partly refunded'],
      ['is rejected', REJECTED, 'The retry failed on'],
    ] as const) {
      it(`stops saying that a retry was requested once it ${end}`, async () => {
        await place();
        const [refundId] = await stuckRefunds([1000]);
        await failCalls(OUTAGE);
        await open();
        await tab.button('Retry').click();
        await confirm('Retry');
        await sees(debts(), 'A retry was requested');

        await (fault ? failCalls(fault) : heal(tab.stack));
        // The call may have ended on its own schedule.
        await tab.stack.send(`/orders/${desk.orderId}/refunds/${refundId}/retry`, asOperator());

        await sees(tab.main(), text);
        assert.doesNotMatch(await tab.main().innerText(), /retry was requested/);
      });
    }
  });

  describe('a hold', () => {
    it('says "$19.00 in all" before it is lifted with $9 paid', async () => {
      await place();
      await heldRefund(1000);
      await atProvider('refunds', { amount: 900 });
      await heal(tab.stack);
      await open();
      await sees(debts(), 'Pay $1.00 now');
      await checkPage(tab.page, 'held');

      await tab.button('Lift the hold and retry').click();
      await sees(dialog().locator('p:not(:empty)').first(), '$19.00 in all', 'whole $10.00');
      await checkPage(tab.page, 'lift');
      await tab.page.getByLabel(IN_ADDITION).check();
      await confirm('Retry');

      await sees(tab.page.locator('.money'), 'refunded $19.00');
    });

    it('stays while its refund is pending, and asks for nothing if that fails during a dispute', async () => {
      await place();
      await heldRefund(1000);
      await atProvider('refunds', { amount: 1000, pendingReason: 'processing' });
      await open();
      await sees(debts(), 'is held', "Pay nothing: the provider's refund is pending");
      assert.equal((await refunds())[0]?.status, 'pending');

      await atProvider('dispute', { amount: 4500 });
      await atProvider('refund-result', { status: 'failed' });

      await sees(tab.main(), 'Dispute of $45.00');
      await debts().waitFor({ state: 'detached' });
      assert.doesNotMatch(await tab.main().innerText(), /new refund/);
    });

    it('has its operator in the list of cases', async () => {
      await place();
      await heldRefund(1000, 'Ben');
      const ofRefund = desk.orderId;
      await placeStuck();
      await operate('undo/resolve', { step: 'payment', who: 'Cy' });

      await open('attention');

      await sees(rows(), ofRefund.slice(-8), 'Refund of $10.00, held by Ben (token ops)');
      await sees(rows(), desk.orderId.slice(-8), 'Refund of $45.00, held by Cy (token ops)');
      await checkPage(tab.page, 'cases');
    });

    for (const call of ['refund', 'compensation']) {
      it(`of a ${call} tells Ada on her page and in her dialog that Ben has lifted it`, async () => {
        const path = await stuckCall(call);
        await open();
        await tab.button('Resolve').click();
        await confirm('Resolve', 'in the dashboard');
        await sees(debts(), 'Pay $45.00 now');
        await tab.button('Pay outside').click();

        await heal(tab.stack);
        await operate(`${path}/retry`, {
          ...stepOf(call),
          who: 'Ben',
          why: 'fixed',
          liftHold: true,
        });

        const lifted = 'Ben (token ops) has lifted the hold of Ada (token ops): “fixed”';
        await sees(dialog(), lifted);
        assert.deepEqual(await dialog().getByRole('button').allInnerTexts(), ['Close']);
        await tab.button('Close').click();
        await sees(tab.page.locator('.money'), 'Refunded $45.00');
        assert.doesNotMatch(await tab.main().innerText(), /Pay \$45.00 now/);
        await sees(entries().filter({ has: time() }), 'placed a hold', 'Ada', 'in the dashboard');
        await sees(entries().filter({ has: time() }), 'lifted the hold', 'Ben', 'fixed');
        await checkPage(tab.page, `lifted-${call}`);
      });

      it(`of a ${call} stops telling Ada to pay once Ben pays outside`, async () => {
        const path = await stuckCall(call);
        await open();
        await tab.button('Resolve').click();
        await confirm('Resolve');
        await sees(debts(), 'Pay $45.00 now');

        const outside = { paidOutside: true, amount: 4500, liftHold: true };
        await operate(`${path}/resolve`, { ...stepOf(call), ...outside, who: 'Ben' });

        await sees(debts(), 'Ben took on $45.00');
        assert.doesNotMatch(await tab.main().innerText(), /Pay \$45.00 now/);
      });

      it(`of a ${call} is refused after Bob’s payment outside, with Temporal frozen`, async () => {
        const path = await stuckCall(call);
        await open();
        await tab.button('Resolve').click();
        let ofAda: Route | undefined;
        await tab.page.route('**/resolve', (route) => void (ofAda = route));
        await fillIn('Resolve');
        await until(() => ofAda !== undefined);

        await tab.stack.whileTemporalIsSuspended(async () => {
          await operate(`${path}/resolve`, { ...stepOf(call), who: 'Bob', paidOutside: true });
          const response = tab.page.waitForResponse('**/resolve');
          await ofAda?.continue();
          assert.equal((await response).status(), 409);
        });

        await sees(dialog(), 'Bob (token ops) has already resolved this');
        assert.doesNotMatch(await tab.main().innerText(), /Pay \$45.00 now/);
      });
    }

    const stepOf = (call: string): object => ({ step: call === 'refund' ? call : 'payment' });
    const time = (): Locator => tab.page.locator('time');

    /** @returns the call's path below its order. */
    async function stuckCall(call: string): Promise<string> {
      if (call !== 'refund') return placeStuck().then(() => 'undo');
      await place();
      return `refunds/${(await stuckRefunds([4500])).join()}`;
    }
  });

  describe('a failed refund', () => {
    let failedId: string;

    beforeEach(async () => {
      await place();
      failedId = await refund({ amount: 1000 });
      await atProvider('refund-result', { status: 'failed' });
      await until(async () => (await read()).failedRefunds !== undefined);
    });

    it('is replaced from its notice, for no more than it owes', async () => {
      await open();
      await sees(debts(), 'Refund of $10.00 did not reach the customer');
      assert.deepEqual(await buttons(), ['Pay outside', 'Replace', 'Withdraw']);

      await tab.button('Replace').click();
      await tab.page.getByLabel('Amount').fill('10.01');
      await tab.button('Refund $10.01').click();
      await sees(dialog(), 'at most $10.00');
      await tab.page.getByLabel('Amount').fill('6');
      await tab.button('Refund $6.00').click();

      await sees(debts(), 'Replace it with a new refund of $4.00');
      await sees(entries(), 'Refund of $6.00 requested', `Replaces${failedId}`);
      await tab.button('Pay outside').click();
      await confirm('Take on $4.00');
      await sees(debts(), 'You took on $4.00');
    });

    it('makes the Refund dialog ask, and keeps the answer with a request that got no response', async () => {
      await open();
      await tab.button('Refund').click();
      await fillInAll(tab.page);
      await tab.button('Refund $45.00').click();
      await missingAnswer().waitFor();
      await checkPage(tab.page, 'refund-beside-failed');
      await tab.page.getByLabel('It replaces the failed refund of $10.00').check();
      await fillInAll(tab.page);
      await tab.page.route('**/refunds', (route) =>
        route.request().method() === 'POST' ? route.fulfill({ status: 504 }) : route.continue(),
      );
      await Promise.all([
        tab.page.waitForResponse((response) => response.status() === 504),
        tab.button('Refund $10.00').click(),
      ]);
      await tab.page.unrouteAll({ behavior: 'wait' });

      await tab.page.reload();
      await tab.button('Refund').click();
      await tab.button('Send again').click();

      await debts().waitFor({ state: 'detached' });
      assert.equal((await refunds())[1]?.replaces, failedId);
    });

    it('is not replaced twice', async () => {
      await open();
      await tab.button('Replace').click();
      await fillInAll(tab.page);
      await tab.page.route('**/refunds', async (route) => {
        if (route.request().method() === 'POST') await refund({ replaces: failedId });
        await route.continue();
      });

      await tab.button('Refund $10.00').click();

      await sees(dialog(), 'The failed refund is no longer owed');
      assert.equal((await refunds()).length, 2);
    });

    it('stays owed after other money, until an operator decides about each later refund', async () => {
      await open();
      const returnId = await refund({ amount: 1500 });
      const id = await atProvider('refunds', { amount: 400 });
      await sees(debts(), 'did not get $10.00', `$15.00 (${returnId}, `, `$4.00 (${id}, `);
      assert.deepEqual(await buttons(), ['Decide', 'Withdraw']);
      await checkPage(tab.page, 'to-decide');

      await tab.button('Decide').click();
      assert.equal(await dialog().getByRole('radio', { checked: true }).count(), 0);
      await question(`$15.00 (${returnId}`).getByLabel('It is other money').check();
      await fillIn('Decide');
      await missingAnswer().waitFor();
      await question(`$4.00 (${id}`).getByLabel('It paid the failed refund').check();
      await checkPage(tab.page, 'decide');
      await confirm('Decide', 'asked the customer');

      await sees(debts(), 'Replace it with a new refund of $6.00');
      await sees(
        entries(),
        'Operator decided',
        'asked the customer',
        `$4.00 of $4.00 (${id})`,
        returnId,
      );
    });

    it('stops being owed once it is withdrawn', async () => {
      await open();
      await tab.button('Withdraw').click();
      await confirm('Withdraw $10.00');

      await sees(tab.page.locator('h1 .badge'), 'Paid');
      assert.equal(await debts().count(), 0);
    });

    const question = (name: string): Locator => dialog().getByRole('group', { name });
  });

  it('replaces a full refund whose call got 503, and whose dashboard refund has failed', async () => {
    await place();
    const [refundId] = await stuckRefunds([4500], OUTAGE);
    await operate(`refunds/${refundId}/resolve`);
    await atProvider('refunds', { amount: 4500 });
    await until(async () => (await refunds())[0]?.status === 'succeeded');
    await atProvider('refund-result', { status: 'failed' });
    await heal(tab.stack);
    await open();

    await tab.button('Replace').click();
    await fillInAll(tab.page);
    await tab.button('Refund $45.00').click();

    await sees(entries(), 'Refund of $45.00 succeeded');
  });

  it('tells only the operator of a bank transfer to pay, and everyone else who took it on', async () => {
    await placeStuck();
    await open();
    await tab.button('Pay outside').click();
    await confirm('Take on $45.00');
    await sees(debts(), 'Pay $45.00 now, outside the provider');
    await takeScreenshot(tab.page, 'taken-on');

    await tab.page.reload();
    await sees(debts(), 'Pay $45.00 now, outside the provider');

    await tab.page.evaluate('sessionStorage.clear()');
    await tab.page.reload();

    await sees(debts().filter({ hasText: /Ada took on \$45.00 on \d+ \w+ \d{4}/ }), 'Nobody else');
    assert.doesNotMatch(await tab.main().innerText(), /Pay \$45.00 now/);
  });

  describe('the timeline', () => {
    const amounts = (): Promise<string[]> => entries().locator('.moved').allInnerTexts();

    for (const amount of [1000, 1200]) {
      it(`shows a dashboard refund of ${amount} whole, with its ID and the hold that it has paid`, async () => {
        await place();
        const refundId = await heldRefund(1000);
        const id = await atProvider('refunds', { amount });
        await until(async () => (await refunds())[0]?.status === 'succeeded');
        await open();

        const whole = `$${amount / 100}.00`;
        await sees(
          entries(),
          `Refund of ${whole} made at the provider`,
          id,
          `$10.00 of the refund ${refundId}`,
        );
        assert.deepEqual(await amounts(), [`−${whole}`, '+$45.00']);
        assert.equal(await entries().filter({ hasText: 'made at the provider' }).count(), 1);
        await checkPage(tab.page, 'timeline');
      });
    }

    it('offers no return in place of a refund if it does not say what is refundable', async () => {
      await place();
      await tab.page.route(`**/orders/${desk.orderId}`, async (route) => {
        const json = { ...((await (await route.fetch()).json()) as object), refundable: undefined };
        await route.fulfill({ json });
      });
      await open();

      await sees(entries(), 'Order confirmed');
      assert.equal(await tab.page.getByRole('button', { name: /Refund|Return items/ }).count(), 0);
    });

    it('keeps a refund and its failure after a payment outside', async () => {
      await place();
      const refundId = await refund({ amount: 1000 });
      await atProvider('refund-result', { status: 'failed' });
      await until(async () => (await refunds())[0]?.status === 'failed');
      await operate(`refunds/${refundId}/resolve`, { paidOutside: true });
      await open();

      await sees(entries(), '$10.00 paid outside the provider', refundId);
      await sees(entries(), 'Refund of $10.00 succeeded', '−$10.00');
      assert.deepEqual(await amounts(), ['−$10.00', '+$10.00', '−$10.00', '+$45.00']);
      assert.equal(await entries().filter({ hasText: 'Refund of $10.00 failed' }).count(), 1);
      await checkPage(tab.page, 'timeline-outside');
    });
  });

  describe('an overpayment', () => {
    it('tells nobody to pay, is listed, and is cleared by an acknowledgement', async () => {
      await place({ amount: 3000 });
      await heldRefund(3000);
      await atProvider('refunds', { amount: 1500 });
      await open();
      await tab.button('Pay outside').click();
      await confirm('Take on $15.00');
      await sees(debts(), 'Pay $15.00 now');

      await atProvider('refunds', { amount: 1500 });

      await sees(tab.page.locator('.stuck'), 'may be paid twice', 'may have $15.00 too much');
      assert.doesNotMatch(await tab.main().innerText(), /Pay \$/);
      await takeScreenshot(tab.page, 'overpaid');
      await open('attention');
      await sees(rows(), desk.orderId.slice(-8), 'May be paid twice');
      await open();
      await tab.button('Acknowledge').click();
      await sees(dialog(), '$15.00 too much', 'changes no amount');
      await checkPage(tab.page, 'acknowledge');
      await confirm('Acknowledge', 'the transfer was stopped');

      await sees(entries(), 'Operator acknowledged', 'Ada', 'the transfer was stopped', '$15.00');
      assert.equal(await tab.button('Acknowledge').count(), 0);
      assert.doesNotMatch(await tab.main().innerText(), /Pay \$/);
    });

    it('shows if someone refunds in the dashboard while a call is in flight', async () => {
      await place();
      await stuckRefunds([1000], { fault: 'hold' });
      const id = await atProvider('refunds', { amount: 1000 });

      await heal(tab.stack);
      await until(async () => (await paid()).length === 2);
      await open();

      await sees(tab.page.locator('.stuck'), '$10.00 too much', `Someone refunded $10.00 (${id}, `);
    });

    it('shows if a timed-out call takes effect after a payment outside', async () => {
      await place();
      const [refundId] = await stuckRefunds([1000], { fault: 'hold' });
      await operate(`refunds/${refundId}/resolve`, { paidOutside: true });
      await until(async () => (await refunds())[0]?.status === 'succeeded');

      await heal(tab.stack);
      await until(async () => (await paid()).length > 0);
      await open();

      await sees(tab.page.locator('.stuck'), '$10.00 too much', `The call of ${refundId}`);
    });
  });
});
