import assert from 'node:assert/strict';
import { sharedStack } from '../support/stack.js';
import { startBrowser } from './browser.js';

describe('the order desk in a browser', () => {
  it('places an order and replays it', async () => {
    const stack = await sharedStack();
    const browser = await startBrowser();
    try {
      const page = await browser.newPage();
      const errors: Error[] = [];
      page.on('pageerror', (error) => errors.push(error));
      await page.goto(`http://127.0.0.1:${stack.env['PORT'] ?? ''}/`);

      await page.getByLabel('User').first().fill('smoke');
      await page.getByRole('button', { name: 'Place order' }).click();
      await page.getByText('charge 1000').first().waitFor();
      await page.getByRole('button', { name: 'Send it again' }).click();
      await page.getByText('replayed', { exact: true }).waitFor();

      const orders = (await stack.get('/orders?userId=smoke')).json['orders'] as {
        status: string;
      }[];
      assert.deepEqual(
        orders.map(({ status }) => status),
        ['confirmed'],
      );
      assert.deepEqual(errors, []);
    } finally {
      await browser.close();
    }
  });
});
