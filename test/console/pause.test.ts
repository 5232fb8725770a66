import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { command } from '../cli/command.ts';
import { checkPage, sees } from './page.ts';
import { useTab } from './tab.ts';

const ORDER = { userId: 'pause', amount: 1_000 };
const MARKUP = '<img src="x" alt="markup">';

describe('a pause of the checkout, in the console,', function () {
  this.timeout(120_000);
  const tab = useTab();
  const notice = () => tab.page.getByRole('region', { name: 'The checkout is paused' });
  const change = (action: string, body = {}) =>
    tab.stack.send(`/checkout/${action}`, { token: 'ops-token', body });
  afterEach(() => change('resume'));

  async function signInAs(operator: string, caller: string): Promise<void> {
    await tab.button('Tokens').click();
    await tab.page.getByLabel('Operator token').fill(operator);
    await tab.button('Save tokens').click();
    await sees(tab.page.getByRole('banner'), caller);
  }

  for (const width of [1_280, 360]) {
    it(`begins and ends with a button, on a screen of ${width} pixels`, async () => {
      const { page, stack, button } = tab;
      await page.setViewportSize({ width, height: 800 });
      await page.goto(tab.url);

      await button('Pause checkout').click();
      await page.getByLabel('Reason').fill(`${MARKUP} ${'x'.repeat(100)}`);
      await page.getByLabel('Your name').fill('ada');
      await checkPage(page, `pause-form-${width}`);
      await button('Stop new orders').dblclick();

      await sees(notice(), 'ada (token ops)', MARKUP);
      await checkPage(page, `paused-${width}`);
      assert.equal((await stack.post(ORDER)).json['type'], '/problems/orders-paused');

      await button('Resume checkout').click();
      await button('Pause checkout').waitFor();
      assert.equal(await notice().count(), 0);
      assert.equal((await stack.post(ORDER)).status, 201);
    });
  }

  it('says why it was not stored, and keeps the form', async () => {
    await tab.page.goto(tab.url);
    await tab.button('Pause checkout').click();
    await tab.page.getByLabel('Reason').fill('4242 4242 4242 4242');

    await tab.page.keyboard.press('Enter');

    await sees(tab.page.getByRole('form', { name: 'Pause the checkout?' }), 'card number');
    assert.equal((await tab.stack.post(ORDER)).status, 201);
  });

  it('is a definite response in the playground, which can then place another order', async () => {
    const newest = tab.page.locator('.responses li').first();
    await change('pause', { why: 'test' });
    await tab.page.goto(`${tab.url}/#playground`);
    await tab.button('Place order').click();
    await sees(newest, 'orders-paused');
    await change('resume');

    await tab.button('Twenty orders at once').click();

    await sees(newest, 'confirmed');
  });

  for (const limit of [['--read-only'], ['--tenant', 'demo']]) {
    it(`appears by itself, but without buttons, for an operator with ${limit[0]}`, async () => {
      const name = `staff-${randomUUID().slice(0, 8)}`;
      const { out } = await command(tab.stack.env, [
        'clients',
        'add',
        name,
        '--operator',
        ...limit,
      ]);
      await tab.page.goto(tab.url);
      await signInAs(out.trim(), name);
      assert.equal(await tab.button('Pause checkout').count(), 0);

      await change('pause', { why: 'stocktaking' });

      await sees(notice(), 'stocktaking');
      assert.equal(await tab.button('Resume checkout').count(), 0);
    });
  }
});
