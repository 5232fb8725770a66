/** localstripe keeps state and signs webhooks. It ignores idempotency keys, and does not limit refunds. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { ROOT } from '../../../support/build.ts';
import { removeFolders, stackEnvironment } from '../../../support/launched-stack.ts';
import { createDatabase } from '../../../support/postgres.ts';
import type { TestDatabase } from '../../../support/postgres.ts';
import { startProcess } from '../../../support/process.ts';
import { until } from '../../../support/until.ts';
import { brokenClauses } from '../conformance.ts';
import { backUp, newOrder, startStripeService, TOKEN } from '../service.ts';
import type { StripeService } from '../service.ts';
import { startLocalstripe } from './programs.ts';
import type { StandIn } from './programs.ts';

type Json = Record<string, unknown>;

describe('against localstripe', () => {
  let stripe: StandIn;
  /** A card that needs 3-D Secure. */
  let secureCard: string;

  async function call(path: string, form?: Record<string, string>): Promise<Json> {
    const headers = { authorization: `Bearer ${stripe.secretKey}` };
    const post = form && { method: 'POST', body: new URLSearchParams(form) };
    const response = await fetch(stripe.url + path, { headers, ...post });
    const text = await response.text();
    assert.ok(response.ok, text);
    return JSON.parse(text || '{}') as Json;
  }

  function authenticate(nextAction: unknown, isApproved: boolean): Promise<Json> {
    const { clientSecret } = nextAction as { clientSecret: string };
    const path = `/v1/payment_intents/${clientSecret.split('_secret_')[0]!}/_authenticate`;
    return call(path, { client_secret: clientSecret, success: String(isApproved) });
  }

  async function refundsOf(paymentId: unknown): Promise<number[]> {
    const { data } = await call(`/v1/refunds?payment_intent=${String(paymentId)}`);
    return (data as { amount: number }[]).map(({ amount }) => amount).sort();
  }

  before(async function () {
    this.timeout(600_000);
    stripe = await startLocalstripe();
    const card = { number: '4000002760003184', exp_month: '12', exp_year: '2090', cvc: '123' };
    const fields = Object.entries(card).map(([name, value]) => [`card[${name}]`, value] as const);
    const { id } = await call('/v1/payment_methods', {
      type: 'card',
      ...Object.fromEntries(fields),
    });
    secureCard = String(id);
  });
  after(() => stripe.stop());

  describe('the payment service', () => {
    let database: TestDatabase;
    let service: StripeService;

    before(async () => {
      database = await createDatabase('payment');
      service = await startStripeService(database.pool, stripe);
    });
    after(async () => {
      await service.app.close();
      await database.drop();
    });

    it('passes every conformance clause', async () => {
      const url = await service.app.listen({ host: '127.0.0.1', port: 0 });
      const methods = [
        '--good-method',
        'pm_card_visa',
        '--declined-method',
        'pm_card_chargeCustomerFail',
      ];

      assert.deepEqual(
        await brokenClauses(url, TOKEN, [...methods, '--pending-method', secureCard]),
        [],
      );
    });

    it('declines a payment whose authentication fails', async () => {
      const [order, card] = [newOrder(), { paymentMethod: secureCard }];
      await service.charge(order, card);
      await authenticate((await service.read(order))['nextAction'], false);

      const { body } = await service.charge(order, card);
      assert.equal(body['declineCode'], 'payment_intent_authentication_failure');
    });

    it('refunds what remains after an outside refund and a restore', async () => {
      const [order, restore] = [newOrder(), await backUp(database.pool)];
      const { paymentId } = (await service.charge(order)).body;
      await call('/v1/refunds', { payment_intent: String(paymentId), amount: '300' });
      await restore();

      assert.equal((await service.compensate(order)).summary, '200 refunded');
      assert.deepEqual(await refundsOf(paymentId), [300, 700]);
    });
  });

  it('the whole stack confirms an order on the signed webhook of its 3-D Secure approval', async () => {
    const secret = 'whsec_localstripe';
    const env = await stackEnvironment();
    const api = `http://127.0.0.1:${env['PORT']!}`;
    const stack = startProcess(process.execPath, ['bin/order-saga.js', 'start'], {
      cwd: ROOT,
      env: {
        ...env,
        PAYMENT_PROVIDER: 'stripe',
        STRIPE_API_URL: stripe.url,
        STRIPE_SECRET_KEY: stripe.secretKey,
        STRIPE_WEBHOOK_SECRET: secret,
      },
    });
    const send = async (path: string, body?: object): Promise<Json> => {
      const headers = {
        authorization: 'Bearer demo-token',
        'content-type': 'application/json',
        'idempotency-key': randomUUID(),
      };
      const post = body && { method: 'POST', body: JSON.stringify(body) };
      return (await (await fetch(api + path, { headers, ...post })).json()) as Json;
    };
    const acceptedWebhooks = async (): Promise<boolean> =>
      /route="\/stripe\/webhook",status="200"/.test(await (await fetch(`${api}/metrics`)).text());
    try {
      await stack.prints(api);
      await until(() =>
        fetch(`${api}/readyz`).then(
          ({ ok }) => ok,
          () => false,
        ),
      );
      await call('/_config/webhooks/stack', { url: `${api}/stripe/webhook`, secret });
      const items = [{ sku: 'DEFAULT', quantity: 1 }];
      const order = {
        userId: 'u',
        amount: 1000,
        currency: 'EUR',
        items,
        paymentMethod: secureCard,
      };

      const { orderId, nextAction } = await send('/orders', order);
      await authenticate(nextAction, true);

      const path = `/orders/${String(orderId)}`;
      await until(acceptedWebhooks);
      await until(async () => (await send(path))['status'] === 'confirmed');
      assert.equal((await send(`${path}/refunds`, { amount: 300 }))['status'], 'succeeded');
      assert.deepEqual(await refundsOf((await send(path))['paymentId']), [300]);
    } finally {
      process.kill(stack.pid);
      await stack.exitCode;
      await removeFolders(env);
    }
  });
});
