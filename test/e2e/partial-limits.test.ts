import assert from 'node:assert/strict';
import { serveOnLoopback } from '../support/local-server.ts';
import { startStack, stopStack } from '../support/stack.ts';
import type { RunningStack } from '../support/stack.ts';
import { until } from '../support/until.ts';

const OTHER_ORDERS = 4;

describe('a limit on some orders, with default settings', () => {
  let stack: RunningStack;
  let services: Awaited<ReturnType<typeof serveOnLoopback>>;
  let isLimited: (path: string, tenant: string, body: string) => boolean;
  const rejected = new Set<string>();
  let customers = 0;

  async function place(token: string, sku: string): Promise<string> {
    const items = [sku, 'BAG'].map((one) => ({ sku: one, quantity: 1 }));
    const order = { userId: `user-${(customers += 1)}`, amount: 3_000, currency: 'USD', items };
    const headers = { prefer: 'respond-async', authorization: `Bearer ${token}` };
    return String((await stack.post(order, { headers })).json['orderId']);
  }

  async function rowOf(id: string) {
    const { rows } = await stack.ordersPool.query<{ workflow_id: string; status: string }>(
      'select workflow_id, status from orders where order_id = $1',
      [id],
    );
    return rows[0]!;
  }

  async function hasWaited(id: string): Promise<boolean> {
    const { workflow_id: workflowId } = await rowOf(id);
    const { events } = await stack.temporal.workflow.getHandle(workflowId).fetchHistory();
    return events!.some((event) =>
      event.activityTaskScheduledEventAttributes?.taskQueue?.name?.includes('/overflow/'),
    );
  }

  before(async function () {
    this.timeout(180_000);
    services = await serveOnLoopback(({ method, url = '', headers }, body, response) => {
      if (method !== 'POST') return void response.writeHead(405).end();
      if (isLimited(url, String(headers['order-saga-tenant']), body)) {
        rejected.add((JSON.parse(body) as { orderId: string }).orderId);
        return void response.writeHead(429).end();
      }
      const key = headers['idempotency-key'];
      response.writeHead(201).end(JSON.stringify({ stepKey: key }));
    });
    isLimited = () => false;
    stack = await startStack({
      API_KEYS: 'demo:demo-token,big:big-token',
      OPERATOR_KEYS: 'ops:ops-token',
      ORDER_CHECKS: `fraud=${services.url}/fraud`,
      INVENTORY_URL: services.url,
      SPLIT_ROLES: 'off',
    });
  });
  after(async () => {
    await stopStack();
    await services.close();
  });

  for (const [what, token, sku, limit] of [
    [
      'the inventory limits one item',
      'demo-token',
      'DROP',
      (path, _tenant, body) => path === '/reservations' && body.includes('DROP'),
    ],
    [
      'a check limits one tenant',
      'big-token',
      'BOOK',
      (path, tenant) => path === '/fraud' && tenant === 'big',
    ],
  ] as [string, string, string, typeof isLimited][]) {
    it(`confirms the others at once while ${what}`, async () => {
      isLimited = limit;
      const limited: string[] = [];
      // An order that had to wait before its call shows that first calls are spaced.
      await until(async () => {
        const id = await place(token, sku);
        limited.push(id);
        await until(() => hasWaited(id));
        return !rejected.has(id);
      });

      const others = await Promise.all(
        Array.from({ length: OTHER_ORDERS }, () => place('demo-token', 'BOOK')),
      );

      for (const id of others) {
        await until(async () => (await rowOf(id)).status === 'confirmed' || (await hasWaited(id)));
        assert.equal(await hasWaited(id), false);
      }
      isLimited = () => false;
      for (const id of limited) await until(async () => (await rowOf(id)).status === 'confirmed');
    });
  }
});
