import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parse } from 'csv-parse/sync';
import { OrderSaga } from '../../../src/client/index.ts';
import type { WebhookEvent } from '../../../src/client/index.ts';
import { openRecipes } from '../../support/after-checkout.ts';
import type { Recipes } from '../../support/after-checkout.ts';
import { temporaryFolder } from '../../support/cleanup.ts';
import { createDatabase } from '../../support/postgres.ts';
import type { TestDatabase } from '../../support/postgres.ts';
import { shortTimeoutStack } from '../../support/stack.ts';
import type { RunningStack } from '../../support/stack.ts';
import { placeWithFault } from '../../support/stuck-money.ts';
import type { StuckOrder } from '../../support/stuck-money.ts';
import { until } from '../../support/until.ts';
import { startReceiver } from '../../webhooks/support.ts';
import type { Receiver } from '../../webhooks/support.ts';

describe('the manual’s invoices and credit notes, for an order of $30', () => {
  let stack: RunningStack;
  let database: TestDatabase;
  let receiver: Receiver;
  let shop: OrderSaga;
  let recipes: Recipes;
  let endpoint: string;
  let order: StuckOrder;

  const shopWith = (fetch: typeof globalThis.fetch) =>
    new OrderSaga({ url: `http://127.0.0.1:${stack.env['PORT']!}`, token: 'demo-token', fetch });

  before(async () => {
    [stack, database, receiver] = await Promise.all([
      shortTimeoutStack(),
      createDatabase('inventory'),
      startReceiver(),
    ]);
    shop = shopWith(fetch);
    recipes = await openRecipes(database.pool);
    const { json } = await stack.send('/webhook-endpoints', { body: { url: receiver.url } });
    endpoint = `/webhook-endpoints/${String(json['id'])}`;
  });
  beforeEach(async () => void (order = await placeWithFault(stack)));
  afterEach(() => stack.payment.faults([]));
  after(async () => {
    await shop.request(endpoint, { method: 'DELETE' });
    receiver.close();
    await database.drop();
  });

  /** Waits for so many of the order's events that write or void a document. */
  async function eventsOf(count: number): Promise<WebhookEvent[]> {
    const received = () =>
      receiver.received
        .map(({ body }) => JSON.parse(body) as WebhookEvent)
        .filter(({ data }) => data.orderId === order.orderId)
        .filter(({ type }) => /confirmed|succeeded|failed/.test(type));
    await until(() => received().length >= count);
    return received();
  }

  async function write(events: readonly WebhookEvent[]): Promise<void> {
    for (const event of events) await recipes.writeInvoice(event, shop, database.pool);
  }

  async function notes() {
    const sql = `select refund_id as id, amount::int, is_void as "isVoid" from credit_notes where order_id = $1 order by 2`;
    type Note = { id: string; amount: number; isVoid: boolean };
    return (await database.pool.query<Note>(sql, [order.orderId])).rows;
  }

  /** The amount and the `refund_id` of each exported movement after the charge. */
  async function exported(): Promise<string[]> {
    const file = join(temporaryFolder('movements'), 'movements.csv');
    await order.cli('audit', '--from', (await order.read()).createdAt, '--movements', file);
    return parse<Record<string, string>>(await readFile(file), { bom: true, columns: true })
      .filter((row) => row['order_id'] === order.orderId && row['kind'] !== 'charge')
      .map((row) => `${row['amount']} ${row['refund_id']}`);
  }

  it('writes each once, under the exported ID, if the events arrive twice and in reverse', async () => {
    await stack.payment.faults([]);
    await order.refund({ amount: 0, restock: true });
    await order.refund({ amount: 500 });
    await order.atProvider('refunds', { amount: 700 });
    const events = (await eventsOf(4)).toReversed();

    await write([...events, ...events]);

    const invoices = 'select amount::int, currency from invoices where order_id = $1';
    assert.deepEqual((await database.pool.query(invoices, [order.orderId])).rows, [
      { amount: 3_000, currency: 'USD' },
    ]);
    const [own, dashboard, ...others] = await notes();
    assert.deepEqual([own?.amount, dashboard?.amount, others], [500, 700, []]);
    assert.deepEqual(await exported(), [`-500 ${own!.id}`, `-700 ${dashboard!.id}`]);
  });

  it('voids the note of a refund that fails, and restores it after a payment outside', async () => {
    const refund = await order.stickRefund();
    await stack.payment.faults([]);
    await refund.act('retry');
    await write(await eventsOf(2));
    const { refundId: id } = refund;

    await order.atProvider('refund-result', { status: 'failed' });
    await write((await eventsOf(3)).toReversed());
    assert.deepEqual(await notes(), [{ id, amount: 1_000, isVoid: true }]);
    await refund.act('resolve', { paidOutside: true });
    await write((await eventsOf(4)).toReversed());

    assert.deepEqual(await notes(), [{ id, amount: 1_000, isVoid: false }]);
    assert.deepEqual(await exported(), [`-1000 ${id}`, `1000 ${id}`, `-1000 ${id}`]);
  });

  it('has a note of its own for the rest of a failed refund that is paid outside', async () => {
    const refund = await order.stickRefund();
    await stack.payment.faults([]);
    await refund.act('retry');
    await refund.until('succeeded');
    await order.atProvider('refund-result', { status: 'failed' });
    await refund.until('failed');
    await order.refund({ amount: 600, replaces: refund.refundId });

    await refund.act('resolve', { paidOutside: true, amount: 400 });

    await write(await eventsOf(5));
    const [outside, replacement, ...others] = await notes();
    assert.deepEqual([outside?.amount, replacement?.amount, others], [400, 600, []]);
    assert.deepEqual((await exported()).slice(2), [
      `-600 ${replacement!.id}`,
      `-400 ${outside!.id}`,
    ]);
  });

  for (const [amount, amounts] of [
    [1_000, [1_000]],
    [2_500, [1_000, 1_500]],
  ] as const) {
    it(`exports the IDs of all notes for a dashboard refund of ${amount} that pays a stuck refund of 1000`, async () => {
      const refund = await order.stickRefund();
      await order.atProvider('refunds', { amount });
      await until(async () => (await refund.read()).stoppedBy !== undefined);

      await refund.act('resolve');

      await write(await eventsOf(1 + amounts.length));
      const written = await notes();
      assert.deepEqual(
        written.map((note) => note.amount),
        amounts,
      );
      assert.deepEqual(await exported(), [[-amount, ...written.map(({ id }) => id)].join(' ')]);
    });
  }

  it('voids a note whose refund fails while the receiver of its success is still reading', async () => {
    await stack.payment.faults([]);
    await order.refund({ amount: 500 });
    const succeeded = (await eventsOf(2)).find(({ type }) => type === 'refund.succeeded')!;
    const hasRead: PromiseWithResolvers<void> = Promise.withResolvers();
    const mayGoOn: PromiseWithResolvers<void> = Promise.withResolvers();
    const slowShop = shopWith(async (...request) => {
      const response = await fetch(...request);
      hasRead.resolve();
      await mayGoOn.promise;
      return response;
    });
    const slow = recipes.writeInvoice(succeeded, slowShop, database.pool);
    await hasRead.promise;

    await order.atProvider('refund-result', { status: 'failed' });
    const quick = write((await eventsOf(3)).slice(2));
    const waiting = `select from pg_stat_activity where wait_event = 'advisory' and datname = current_database()`;
    await until(async () => (await database.pool.query(waiting)).rowCount === 1);
    mayGoOn.resolve();
    await Promise.all([slow, quick]);

    assert.equal((await notes())[0]?.isVoid, true);
  });
});
