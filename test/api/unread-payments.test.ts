import assert from 'node:assert/strict';
import Stripe from 'stripe';
import { parseConfig } from '../../src/platform/config/config.ts';
import { startServer } from '../support/local-server.ts';
import type { LocalServer } from '../support/local-server.ts';
import { insertOrder } from '../webhooks/support.ts';
import { startApi } from './stack.ts';

const SECRET = 'whsec_test';
const PROXY_404 = [404, { message: 'no route' }] as const;
const OWN_404 = [404, { type: '/problems/not-found', status: 404 }] as const;

describe('a notification whose payment cannot be read', () => {
  let api: Awaited<ReturnType<typeof startApi>>;
  let service: LocalServer;
  let respond: (path: string) => readonly [number, object];

  before(async () => {
    service = await startServer((request, response) => {
      const [status, body] = respond(request.url!);
      response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body));
    });
    const { payment, payments } = parseConfig({
      PAYMENT_URL: service.url,
      PAYMENT_CAPABILITIES: 'refunds,changes',
      STRIPE_WEBHOOK_SECRET: SECRET,
    });
    api = await startApi({ config: { payment, payments } });
  });
  after(async () => {
    await api.stop();
    service.close();
  });

  for (const [cause, response, state, status] of [
    ['a wrong key', [503, { failureCode: 'payment_unknown' }], 'done', 503],
    ['a partial capture', [503, { failureCode: 'payment_unreadable' }], 'done', 204],
    ['a proxy’s 404', PROXY_404, 'done', 503],
    ['a 404 for a charge that may never have arrived', PROXY_404, 'unknown', 204],
    ['the service’s own 404', OWN_404, 'done', 204],
  ] as const) {
    it(`gets ${status} after ${cause}`, async () => {
      const orderId = await insertOrder(api.database.pool, 'demo', {
        status: 'cancelled',
        decision: 'undo',
        reason: 'order-cancelled',
        steps: [{ name: 'payment', state, compensationState: 'done' }],
      });
      respond = () => response;

      const request = { method: 'POST', url: '/payment-notifications', body: { orderId } } as const;

      assert.equal((await api.app.inject(request)).statusCode, status);
    });
  }

  for (const [cause, ofObject, ofFeed, status] of [
    ['a proxy’s 404', PROXY_404, PROXY_404, 503],
    ['a wrong key', [503, { failureCode: 'payment_unknown' }], PROXY_404, 503],
    ['the service’s own 404', OWN_404, PROXY_404, 200],
    [
      'a plain 404 of a service that is up',
      [404, {}],
      [200, { changes: [], cursor: '0', hasMore: false }],
      200,
    ],
  ] as const) {
    it(`gets ${status} from Stripe’s webhook if its order is unknown after ${cause}`, async () => {
      respond = (path) => (path.startsWith('/changes') ? ofFeed : ofObject);
      const object = { object: 'dispute', id: 'du_1', payment_intent: 'pi_1' };
      const payload = JSON.stringify({ type: 'charge.dispute.created', data: { object } });
      const signature = Stripe.webhooks.generateTestHeaderString({ payload, secret: SECRET });
      const headers = { 'content-type': 'application/json', 'stripe-signature': signature };

      const request = { method: 'POST', url: '/stripe/webhook', headers, payload } as const;

      assert.equal((await api.app.inject(request)).statusCode, status);
    });
  }
});
