import assert from 'node:assert/strict';
import { until } from '../support/until.ts';
import { checkPage, sees } from './page.ts';
import { useTab } from './tab.ts';

const OTHER = { userId: 'bystander', amount: 100, currency: 'USD' };
const SOLD_OUT = { items: [{ sku: 'SOLD-OUT', quantity: 1 }] };

describe('the playground', () => {
  const tab = useTab();
  const choose = (scenario: string) => tab.page.getByLabel(scenario, { exact: true }).check();
  const newest = () => tab.page.locator('.responses li').first();
  beforeEach(() => tab.page.goto(`${tab.url}/#playground`));

  /** Other orders are charged, and compensated, at their first attempt. */
  async function assertOthersUnaffected(): Promise<void> {
    const headers = { prefer: 'respond-async' };
    const { json } = await tab.stack.post({ ...OTHER, ...SOLD_OUT }, { headers });
    const orderId = String(json['orderId']);
    const statuses = async () => (await tab.stack.payment.calls(orderId)).map((one) => one.status);
    await until(async () => (await statuses()).filter(Boolean).length >= 2);
    assert.deepEqual(await statuses(), [201, 200]);
  }

  for (const [scenario, result] of [
    ['Held charge', 'Payment in progress'],
    ['Stuck refund', 'needs an operator'],
    ['Lost response', 'Attempts2'],
  ] as const) {
    it(`keeps the fault of ${scenario} from other orders over a reload`, async () => {
      await choose(scenario);
      // The page has set the fault, and its order has not reached the API.
      await tab.page.route('**/orders', () => undefined, { times: 1 });
      await Promise.all([tab.page.waitForRequest('**/orders'), tab.button('Place order').click()]);
      await tab.page.reload();
      await assertOthersUnaffected();

      await tab.button('Send it again').click();

      await sees(tab.page.locator('.order'), result);
      await assertOthersUnaffected();
    });
  }

  it('sends twenty at once only in a scenario without a fault, and says so', async () => {
    const buttons = [tab.button('One key, twenty at once'), tab.button('Twenty orders at once')];
    for (const scenario of ['Held charge', 'Stuck refund', 'Lost response']) {
      await choose(scenario);
      await sees(tab.main(), `${scenario} is for one order at a time`);
      for (const button of buttons) assert.ok(await button.isDisabled());
    }
    await checkPage(tab.page, 'playground-fault');

    await choose('Declined');
    await tab.button('One key, twenty at once').click();

    await sees(newest(), '402', 'payment-declined');
  });

  it('releases only the held charge of the order that it shows', async () => {
    const held: string[] = [];
    await choose('Held charge');
    while (held.length < 2) {
      await tab.button('Place order').click();
      await tab.page.waitForURL(
        ({ hash }) => /ORD-/.test(hash) && !held.some((id) => hash.includes(id)),
      );
      held.push(/ORD-\w+/.exec(tab.page.url())![0]);
      await until(async () => (await tab.stack.payment.calls(held.at(-1)!)).length > 0);
    }

    await tab.button('Clear faults and release held calls').click();

    await sees(tab.main(), 'The faults are cleared');
    assert.deepEqual(await Promise.all(held.map(tab.stack.payment.kinds)), [[], ['charge']]);
  });

  it('keeps the link to 3-D Secure on a laptop’s screen, with the response', async () => {
    await tab.page.setViewportSize({ width: 1366, height: 657 });
    await choose('3-D Secure');

    await tab.button('Place order').click();

    await sees(newest(), '202');
    for (const shown of [
      tab.page.getByRole('link', { name: 'Open the 3-D Secure page' }),
      newest(),
    ]) {
      const { y, height } = (await shown.boundingBox())!;
      assert.ok(y >= 0 && y + height <= 657, `${y} to ${y + height}`);
    }
    await checkPage(tab.page, 'playground-3-d-secure');
  });

  for (const viewport of [
    { width: 1280, height: 800 },
    { width: 360, height: 640 },
  ]) {
    it(`shows each response on a screen of ${viewport.width}×${viewport.height}`, async () => {
      await tab.page.setViewportSize(viewport);
      for (const [button, result] of [
        ['Place order', 'confirmed'],
        ['Send it again', 'replayed'],
        ['Same key, other amount', 'idempotency-key-reused'],
      ] as const) {
        await tab.button(button).click();

        await sees(newest(), result);
        const { y, height } = (await newest().boundingBox())!;
        assert.ok(y >= 0 && y + height <= viewport.height, `${button}: ${y} to ${y + height}`);
      }
      await checkPage(tab.page, `playground-responses-${viewport.width}`);
    });
  }
});
