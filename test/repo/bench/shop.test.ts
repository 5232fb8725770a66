import assert from 'node:assert/strict';
import { json } from 'node:stream/consumers';
import { runClients } from '../../../bench/load.ts';
import { openShop } from '../../../bench/shop.ts';
import { startServer } from '../../support/local-server.ts';

describe("the benchmark's shop", () => {
  it('approves a tenth of the orders, and names a webhook that does not arrive', async () => {
    const { signal } = new AbortController();
    const approved = new Set<string>();
    let endpoint = '';
    const notify = (type: string, orderId: string) =>
      fetch(endpoint, { method: 'POST', body: JSON.stringify({ type, data: { orderId } }) });
    const api = await startServer((request, response) => {
      const reply = (status: number, body = {}) =>
        response.writeHead(status).end(JSON.stringify(body));
      if (request.url?.startsWith('/approve/')) approved.add(request.url.slice(9));
      if (request.headers['content-type'] !== 'application/json') return void reply(200);
      void json(request).then(async (body) => {
        const { url, paymentMethod } = body as Record<string, string | undefined>;
        if (url !== undefined) return ((endpoint = url), reply(201, { id: 'we_1' }));
        const orderId = String(request.headers['idempotency-key']);
        if (paymentMethod !== undefined && !approved.has(orderId))
          return reply(202, { nextAction: { url: `${api.url}/approve/${orderId}` } });
        await notify('order.confirmed', orderId);
        return reply(201, { orderId });
      });
    });
    const target = { url: api.url, token: 't' };
    const shop = await openShop(target, 0);
    try {
      let asked = 0;
      const load = await runClients(
        target,
        { inFlight: 3, next: shop.next, signal },
        { shouldContinue: () => (asked += 1) <= 12 || !shop.hasExactShare() },
      );

      assert.deepEqual([load.responses.length, approved.size, load.accepted], [20, 2, 0]);
      await assert.rejects(shop.untilDelivered(load, signal), /2 of 22 .* order.requires_action/);
      for (const orderId of approved) await notify('order.requires_action', orderId);
      await shop.untilDelivered(load, signal);
    } finally {
      await shop.close();
      api.close();
    }
  });
});
