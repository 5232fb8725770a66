import assert from 'node:assert/strict';
import { sharedStack } from '../support/stack.ts';
import { startBrowser } from './browser.ts';

const MARKUP = '<img src="x" alt="markup">';

describe('the support console in a browser', () => {
  it('finds an order, shows its metadata as text, and refunds a part once', async () => {
    const stack = await sharedStack();
    const order = { userId: 'smoke', amount: 4500, currency: 'USD', reference: 'smoke-1' };
    const { json } = await stack.post({ ...order, metadata: { note: MARKUP } });
    const browser = await startBrowser();
    try {
      const page = await browser.newPage();
      const errors: Error[] = [];
      page.on('pageerror', (error) => errors.push(error));
      await page.goto(`http://127.0.0.1:${stack.env['PORT'] ?? ''}/`);

      await page.getByText('demo: no money moves').waitFor();
      await page.getByRole('searchbox').fill('smoke-1');
      await page.keyboard.press('Enter');
      await page.getByRole('link', { name: String(json['orderId']).slice(-8) }).click();
      await page.getByText(MARKUP).waitFor();
      await page.getByRole('button', { name: 'Refund', exact: true }).click();
      await page.getByLabel('Amount').fill('10');
      await page.getByRole('button', { name: 'Refund $10.00' }).dblclick();
      await page.getByText('Charged $45.00, refunded $10.00', { exact: true }).waitFor();

      const { refunds } = (await stack.get(`/orders/${String(json['orderId'])}/refunds`)).json;
      assert.equal((refunds as unknown[]).length, 1);
      assert.deepEqual(errors, []);
    } finally {
      await browser.close();
    }
  });
});
