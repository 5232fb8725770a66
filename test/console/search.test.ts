import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import type { RefundDocument } from '../../src/orders/documents.ts';
import { checkPage, sees } from './page.ts';
import { useTab } from './tab.ts';

describe('the console’s search', () => {
  const tab = useTab();
  const rows = () => tab.page.locator('.list tbody tr');

  async function place(fields: object): Promise<string> {
    const order = { userId: randomUUID(), amount: 4500, currency: 'USD', ...fields };
    return String((await tab.stack.post(order)).json['orderId']);
  }

  async function search(text: string): Promise<void> {
    await tab.page.getByRole('searchbox').fill(text);
    await tab.page.keyboard.press('Enter');
  }

  it('names the filters that hide an order, and finds it without them', async () => {
    const [userId, reference] = [randomUUID(), randomUUID()];
    const [first] = await Promise.all([place({ userId }), place({ reference })]);
    await tab.page.goto(`${tab.url}/#${first}`);
    await tab.page.getByRole('link', { name: userId }).click();
    await tab.page.getByLabel('Status').selectOption('confirmed');
    await tab.page.setViewportSize({ width: 360, height: 800 });

    await search(reference);

    await sees(tab.main(), 'No orders match', `Customer: ${userId}`, 'Status: Paid or refunded');
    assert.doesNotMatch(await tab.main().innerText(), /3 characters/);
    await checkPage(tab.page, 'hidden-by-filters');
    await tab.page.getByRole('link', { name: 'Search all orders' }).click();
    await sees(rows(), reference);
  });

  it('asks for 3 characters only if fewer were typed', async () => {
    await tab.page.goto(tab.url);
    await search('§§');
    await sees(tab.main(), 'No orders match', 'at least 3 characters');

    await search('§§§');

    await sees(tab.main(), 'No orders match', 'Check the text');
  });

  it('finds an order by the provider’s ID of a refund, and only for its tenant', async () => {
    const orderId = await place({});
    const { providerRefunds } = (await tab.stack.payment.json(`/demo/orders/${orderId}/refunds`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ amount: 200 }),
    })) as { providerRefunds: [{ id: string }] };
    const [{ id }] = providerRefunds;
    await tab.page.goto(`${tab.url}/#orders?q=re_none`);
    await sees(tab.main(), 'No orders match');

    await search(id);

    await sees(rows(), orderId.slice(-8));
    assert.equal(await rows().count(), 1);
    assert.deepEqual(
      (await tab.stack.get(`/orders?search=${id}`, 'other-token')).json['orders'],
      [],
    );
  });

  it('finds an order by the ID of a refund, wherever that was made, and only for its tenant', async () => {
    const orderId = await place({});
    await tab.stack.send(`/orders/${orderId}/refunds`, {
      body: { amount: 100 },
      headers: { 'idempotency-key': randomUUID() },
    });
    await tab.stack.payment.json(`/demo/orders/${orderId}/refunds`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ amount: 200 }),
    });
    const { json } = await tab.stack.get(`/orders/${orderId}/refunds`);
    const refunds = json['refunds'] as RefundDocument[];
    assert.deepEqual(refunds.map(({ origin }) => origin).sort(), ['api', 'provider']);
    await tab.page.goto(tab.url);

    for (const { refundId } of refunds) {
      await search(`REF-${'0'.repeat(32)}`);
      await sees(tab.main(), 'No orders match');
      await search(` ${refundId.toUpperCase()} `);

      await sees(rows(), orderId.slice(-8));
      assert.equal(await rows().count(), 1);
      const ofOther = await tab.stack.get(`/orders?search=${refundId}`, 'other-token');
      assert.deepEqual(ofOther.json['orders'], []);
    }
  });
});
