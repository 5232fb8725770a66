import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { PAUSED } from '../support/fake-stripe/account.ts';
import { startFakeStripe } from '../support/fake-stripe/server.ts';
import { noticePrinter } from '../../src/launcher/payment-notices.ts';
import { newOrder, startOnFakeStripe } from '../services/stripe/service.ts';
import { built, ROOT } from '../support/build.ts';
import { removeFolders, stackEnvironment } from '../support/launched-stack.ts';
import { startProcess } from '../support/process.ts';

describe('npm start in Stripe mode', () => {
  it('prints why Stripe rejects a token, and a fault of the account', async () => {
    const [stripe, base] = await Promise.all([startFakeStripe(), stackEnvironment(), built()]);
    const env = {
      ...base,
      PAYMENT_PROVIDER: 'stripe',
      PAYMENT_TOKEN: 'payment-token',
      STRIPE_SECRET_KEY: stripe.secretKey,
      STRIPE_API_URL: stripe.url,
    };
    const launcher = startProcess(process.execPath, ['bin/order-saga.js', 'start'], {
      cwd: ROOT,
      env,
    });
    const charge = (paymentMethod: string): Promise<Response> =>
      fetch(`http://127.0.0.1:${base['PAYMENT_PORT']!}/charges`, {
        method: 'POST',
        headers: {
          authorization: `Bearer ${env.PAYMENT_TOKEN}`,
          'content-type': 'application/json',
          'idempotency-key': randomUUID(),
        },
        body: JSON.stringify({ orderId: 'ORD-1', amount: 1000, currency: 'EUR', paymentMethod }),
      });
    try {
      await launcher.prints(`127.0.0.1:${base['PORT']!}`);

      const token = stripe.account.createToken('pm_card_visa', { isManual: true });
      assert.equal((await charge(token)).status, 402);
      await launcher.prints('The capture_method does not match');

      stripe.account.setFault('testmode_charges_only');
      assert.equal((await charge('pm_card_visa')).status, 503);
      await launcher.prints('testmode_charges_only');
    } finally {
      await launcher.stop();
      await Promise.all([stripe.close(), removeFolders(base)]);
    }
  });

  it('prints a fault once, although each retry has another request ID, and again if its cause changes', async () => {
    const { stripe, service, stop } = await startOnFakeStripe();
    const said: string[] = [];
    const print = noticePrinter((line) => said.push(line));
    const order = newOrder();
    try {
      for (const fault of [PAUSED, PAUSED, PAUSED, 'testmode_charges_only', PAUSED]) {
        stripe.account.setFault(fault);
        assert.equal((await service.charge(order)).status, 503);
        print(service.log().split('\n'));
      }
    } finally {
      await stop();
    }

    const problems = said.filter((line) => line.includes('[req_'));
    assert.deepEqual(
      problems.map((line) => line.includes('testmode_charges_only')),
      [false, true, false],
    );
  });
});
