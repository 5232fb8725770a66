import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { OrderSaga } from '../../src/client/index.ts';
import { command, jsonOf } from '../cli/command.ts';
import { ROOT } from '../support/build.ts';
import { blocksOf } from '../support/shell.ts';
import { insertOrder } from '../webhooks/support.ts';
import { startApi } from './stack.ts';
import type { ApiStack } from './stack.ts';

const RECIPE = /^## Pull changes$[^]*?^## /m.exec(readFileSync(join(ROOT, 'docs/api.md'), 'utf8'));

describe('the manual’s recipe for pulling changes', () => {
  let api: ApiStack;
  let url: string;
  let shop: OrderSaga;
  let pull: () => Promise<void>;

  const idsOf = async (sql: string): Promise<string[]> =>
    (await api.database.pool.query<{ order_id: string }>(`${sql} order by 1`)).rows.map(
      (row) => row.order_id,
    );
  const shipped = () => idsOf('select order_id from shipments');

  before(async () => {
    api = await startApi();
    await api.startWorker();
    url = await api.app.listen({ port: 0, host: '127.0.0.1' });
    shop = new OrderSaga({ url, token: 'token-a' });
    const [[tables = ''], [code = '']] = [
      blocksOf(RECIPE?.[0] ?? '', 'sql'),
      blocksOf(RECIPE?.[0] ?? '', 'js'),
    ];
    await api.database.pool.query(tables);
    const { pullOrders } = (await import(`data:text/javascript,${encodeURIComponent(code)}`)) as {
      pullOrders: (...args: unknown[]) => Promise<void>;
    };
    pull = () => pullOrders(shop, api.database.pool);
  });
  after(() => api.stop());

  it('ships an older order whose confirmation commits after a later order’s', async () => {
    const { pool } = api.database;
    const hourAgo = new Date(Date.now() - 3_600_000);
    const waiting = await insertOrder(pool, 'tenant-a', {
      status: 'processing',
      decision: null,
      created_at: hourAgo,
      updated_at: hourAgo,
    });
    const slow = await pool.connect();
    await slow.query('begin');
    await slow.query(
      `update orders set status = 'confirmed', decision = 'keep', updated_at = now() where order_id = $1`,
      [waiting],
    );

    const later = String((await api.post()).json['orderId']);
    await pull();
    const first = await shipped();
    await slow.query('commit');
    slow.release();
    await pull();

    assert.deepEqual(first, [later]);
    assert.deepEqual(await shipped(), [waiting, later].sort());
  });

  it('ships each confirmed order once, while orders are placed and refunded', async () => {
    let isBusy = true;
    const keepPulling = async (): Promise<void> => {
      while (isBusy) await pull();
    };
    const buy = async (n: number): Promise<void> => {
      const body = { userId: 'u1', amount: 1_000, paymentMethod: n % 4 ? 'pm_ok' : 'pm_declined' };
      const { orderId, status } = await shop.orders.place(body, {
        idempotencyKey: `order-${n}`,
        waitSeconds: 60,
      });
      if (status === 'confirmed' && n % 3 === 0)
        await shop.orders.refund(orderId, { amount: 100 }, { idempotencyKey: 'refund' });
    };

    const buying = Promise.all(Array.from({ length: 12 }, (_, n) => buy(n)));
    await Promise.all([keepPulling(), keepPulling(), buying.finally(() => (isBusy = false))]);
    await pull();

    const confirmed = await idsOf(`select order_id from orders where status = 'confirmed'`);
    assert.ok(confirmed.length >= 9);
    assert.deepEqual(await shipped(), confirmed);
  });

  it('lists an old order again after its refund, for its own tenant only', async () => {
    const old = { created_at: '2020-01-01Z', updated_at: '2020-01-01Z', reference: 'OLD' };
    const orderId = await insertOrder(api.database.pool, 'tenant-a', old);
    const filters = { changedFrom: '2021-01-01', reference: 'OLD' };
    const before = await shop.orders.page(filters);

    await shop.orders.refund(orderId, { amount: 100 }, { idempotencyKey: 'refund' });

    const { orders } = await shop.orders.page(filters);
    assert.deepEqual(before.orders, []);
    assert.deepEqual(
      orders.map((one) => [one.orderId, one.updatedAt]),
      [[orderId, '2020-01-01T00:00:00.000Z']],
    );
    assert.deepEqual(
      (await api.get('/orders?changedFrom=2021-01-01', 'token-b')).json['orders'],
      [],
    );
  });

  it('is the CLI’s --changed-from', async () => {
    const env = { ORDER_SAGA_URL: url, ORDER_SAGA_TOKEN: 'token-a' };
    const list = async (time: string) =>
      jsonOf(await command(env, ['list', '--json', '--limit', '1', '--changed-from', time]))[
        'orders'
      ] as unknown[];
    await api.post();

    assert.equal((await list('2020-01-01')).length, 1);
    assert.equal((await list('2200-01-01')).length, 0);
  });

  it('takes an empty time as absent, and names the parameter of a wrong one', async () => {
    assert.equal((await api.get('/orders?changedFrom=')).status, 200);
    for (const time of ['yesterday', '2026-02-30', '2026-01-31T09:30:00']) {
      const { status, json } = await api.get(`/orders?changedFrom=${time}`);

      assert.equal(status, 400);
      assert.match(String(json['detail']), /changedFrom/);
    }
  });
});
