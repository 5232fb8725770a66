import assert from 'node:assert/strict';
import type { Locator, Response } from 'playwright-core';
import { sees, takeScreenshot } from './page.ts';
import { useTab } from './tab.ts';

describe('the reference at /docs, on a phone', function () {
  // Swagger UI blocks its page for seconds.
  this.timeout(120_000);
  const tab = useTab({ viewport: { width: 390, height: 800 }, isMobile: true });
  const dialog = (): Locator => tab.page.locator('.modal-ux');

  async function assertFits(name: string): Promise<void> {
    await takeScreenshot(tab.page, `reference-${name}`);
    assert.equal(await tab.page.evaluate('document.documentElement.scrollWidth'), 390, name);
  }

  async function executeExample(): Promise<Response> {
    await tab.page.goto('about:blank');
    await tab.page.goto(`${tab.url}/docs#/orders/placeOrder`);
    await tab.button('Authorize').click();
    await sees(dialog(), 'demo-token', 'ops-token');
    await assertFits('authorize');
    await dialog().getByRole('textbox').first().fill('demo-token');
    await tab.page.keyboard.press('Enter');
    await dialog().getByRole('button', { name: 'Close' }).first().click();
    await tab.button('Try it out').click();
    const response = tab.page.waitForResponse('**/orders');
    await tab.button('Execute').click();
    await tab.page.locator('.live-responses-table').waitFor();
    return response;
  }

  it('names the demo’s tokens, fits the screen, and replays its example after a reload', async () => {
    const first = await executeExample();
    await assertFits('executed');
    const second = await executeExample();

    assert.deepEqual([first.status(), second.status()], [201, 201]);
    assert.equal(second.headers()['idempotent-replayed'], 'true');
  });

  it('names no demo token where it would not work', async () => {
    const ownTokens = await tab.stack.startApi({ API_KEYS: 'a:own-1', OPERATOR_KEYS: 'b:own-2' });
    const responses = await Promise.all([
      fetch(`${ownTokens}/docs/json`),
      fetch(`${tab.url}/docs/json`, { headers: { via: '1.1 proxy' } }),
    ]);

    for (const response of responses) {
      assert.equal(response.status, 200);
      assert.doesNotMatch(await response.text(), /demo-token|ops-token/);
    }
  });
});
