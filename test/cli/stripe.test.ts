import assert from 'node:assert/strict';
import { until } from '../support/until.ts';
import { startFakeStripe } from '../support/fake-stripe/server.ts';
import type { FakeStripe } from '../support/fake-stripe/server.ts';
import { stackOf } from '../support/launched-stack.ts';
import { ended } from '../support/money.ts';
import { startStack } from '../support/stack.ts';
import type { RunningStack } from '../support/stack.ts';
import { apiClient } from '../support/wire.ts';
import { command } from './command.ts';
import type { CommandResult } from './command.ts';

const orderIdOf = ({ out }: CommandResult): string => /ORD-[0-9a-f]{32}/.exec(out)?.[0] ?? '';

describe('the command line, with Stripe and manual capture', () => {
  let stripe: FakeStripe;
  let stack: RunningStack;
  const run = (...args: string[]): Promise<CommandResult> =>
    command({ DATA_DIR: stack.env['DATA_DIR'] }, args);
  const submit = (method: string, sku = 'DEFAULT', ...more: string[]): Promise<CommandResult> =>
    run(
      'submit',
      '-u',
      'cli',
      '-a',
      '1000',
      '-c',
      'USD',
      '-w',
      '60',
      '-i',
      sku,
      '-p',
      method,
      ...more,
    );

  async function explained(orderId: string, exitCode = 0): Promise<string> {
    const ran = await run('explain', orderId);
    assert.equal(ran.exitCode, exitCode, ran.out + ran.err);
    return ran.out;
  }

  before(async function () {
    this.timeout(180_000); // builds, downloads and starts on a fresh machine
    stripe = await startFakeStripe();
    stack = await startStack({
      PAYMENT_PROVIDER: 'stripe',
      STRIPE_API_URL: stripe.url,
      STRIPE_SECRET_KEY: stripe.secretKey,
      PAYMENT_CAPTURE: 'manual',
      SPLIT_ROLES: 'off',
    });
  });
  after(async () => {
    await stack.stop();
    await stripe.close();
  });

  it('shows a captured authorization with its payment id, and no compensation of the capture', async () => {
    const orderId = orderIdOf(await submit('pm_card_visa'));
    const { id } = stripe.intentOf(orderId);

    const { out } = await run('status', orderId);

    assert.match(out, new RegExp(`payment id +${id}\n`));
    assert.match(out, /capture +done +\S+:cap.*\n\n {2}Charged \$10\.00\n$/);
    assert.match(
      await explained(orderId),
      new RegExp(`state: charged, payment id ${id}\n.*1 hold, 1 charge, `, 's'),
    );
  });

  it('explains a voided authorization and a decline', async () => {
    const soldOut = orderIdOf(await submit('pm_card_visa', 'SOLD-OUT'));
    const declined = orderIdOf(await submit('pm_card_visa_chargeDeclinedInsufficientFunds'));

    assert.match(await explained(soldOut), /1 order, 1 hold voided, 0 charges, 0 refunds/);
    assert.match(await explained(declined), /state: declined, .*decline code insufficient_funds/);
  });

  it('explains an authorization that expired before its capture', async () => {
    const capture = stripe.hold('capture');
    const orderId = orderIdOf(await submit('pm_card_visa', 'DEFAULT', '-w', '0'));
    await capture.arrived;
    stripe.account.cancel(stripe.intentOf(orderId).id, 'automatic');
    capture.release();
    await ended(stack, orderId);

    assert.match(await explained(orderId), /Capture +refused .*1 hold voided, 0 charges/s);
  });

  it('prints a client secret only in the JSON of submit and status', async () => {
    const placed = await submit('pm_card_authenticationRequired');
    const orderId = orderIdOf(placed);
    const secret = stripe.intentOf(orderId).client_secret;

    const others = [['status'], ['explain'], ['explain', '--json']].map((args) =>
      run(...args, orderId),
    );

    assert.match(placed.out, /complete it with the client secret/);
    for (const { out, err } of [placed, ...(await Promise.all(others))]) {
      assert.ok(out.includes(orderId) && !(out + err).includes(secret), out);
    }
    assert.ok((await run('status', orderId, '--json')).out.includes(secret));
    await run('cancel', orderId);
    await ended(stack, orderId);
    await explained(orderId);
  });

  it('prints a redirect, unless its URL contains the client secret', async () => {
    const returnUrl = ['--return-url', 'https://shop.example/done'];

    const { out } = await submit('pm_alipay', 'DEFAULT', ...returnUrl);
    const card = await submit('pm_card_authenticationRequired', 'DEFAULT', ...returnUrl);
    const orderId = orderIdOf(card);
    const status = await run('status', orderId);

    assert.ok(out.includes(`Send the customer to:\n    ${stripe.url}/authenticate/`), out);
    for (const text of [card.out, status.out]) {
      assert.ok(!text.includes(stripe.intentOf(orderId).client_secret), text);
      assert.match(text, /--json \| jq -r \.nextAction\.url/);
    }
  });

  it('exits with 3 for a refund that a dispute rules out, and shows why', async () => {
    const orderId = orderIdOf(await submit('pm_card_visa'));
    stripe.account.dispute(stripe.intentOf(orderId).id);

    const ran = await run('refund', orderId, '-w', '60');

    assert.equal(ran.exitCode, 3);
    assert.match(ran.out + ran.err, /disputed/);
    await explained(orderId);
  });

  it('finds a refund that was made in the Dashboard', async () => {
    const orderId = orderIdOf(await submit('pm_card_visa'));
    await run('refund', orderId, '-a', '100', '-w', '60');
    await explained(orderId);

    stripe.account.refund({ payment_intent: stripe.intentOf(orderId).id, amount: '300' });

    await until(async () => (await run('explain', orderId)).out.includes('refunded $4.00'));
    await explained(orderId);
  });

  it('finds a refund that failed later, and reports it once the order knows', async () => {
    const orderId = orderIdOf(await submit('pm_card_visa'));
    const refund = ['refund', orderId, '-k', 'k1', '-w', '60'];
    assert.equal((await run(...refund)).exitCode, 0);

    // The order's lock keeps the change feed from storing the failure.
    const lock = await stack.ordersPool.connect();
    try {
      await lock.query('begin');
      await lock.query('select from orders where order_id = $1 for no key update', [orderId]);

      stripe.account.settleRefund(stripe.account.refunds().at(-1)!.id, 'failed');

      assert.match(
        await explained(orderId, 5),
        /has succeeded, and the payment service reports it as failed/,
      );
    } finally {
      await lock.query('rollback');
      lock.release();
    }
    await until(async () => (await stack.get(`/orders/${orderId}`)).json['amountRefunded'] === 0);
    assert.match(await explained(orderId), /failed after it had succeeded/);
    assert.equal((await run(...refund)).exitCode, 1);
  });

  it('finds nothing wrong with a withdrawn refund whose call has no result', async () => {
    // The orders of the earlier tests need an operator.
    const cases = async () =>
      (await run('doctor')).out.match(/^\w+ +(?:orders|refunds|resolves) .*/gm);
    const before = await cases();
    const orderId = orderIdOf(await submit('pm_card_visa'));
    const api = await stack.startApi({ ATTENTION_AFTER_SECONDS: '2', STEP_TIMEOUT_MS: '1000' });
    stripe.fail('refund', 'error-before', 100);
    const headers = { 'idempotency-key': 'withdrawn', prefer: 'respond-async' };
    const { json } = await apiClient(api).send(`/orders/${orderId}/refunds`, { body: {}, headers });
    const refundId = String(json['refundId']);
    const read = async () => (await stack.get(`/orders/${orderId}/refunds/${refundId}`)).json;
    await until(async () => (await read())['needsAttention'] === true, 30_000);

    await run('ops', 'withdraw-refund', orderId, refundId, '--why', 'twice');
    await until(async () => (await read())['failureCode'] === 'withdrawn', 30_000);
    stripe.heal();

    assert.match(await explained(orderId), /state: refund \S+ of \$10\.00 pending/);
    const audit = await run('audit', '--from', '2020-01-01');
    assert.match(audit.out, /Orders: [1-9]/);
    assert.ok(!audit.out.includes(orderId), audit.out);
    assert.deepEqual([before?.length, await cases()], [3, before]);
  });

  it('checks the key, the settings and the webhook secret', async () => {
    const good = await run('doctor');
    const api = await stack.startApi({ STRIPE_WEBHOOK_SECRET: 'whsec_test' });
    const withSecret = await command(
      { ORDER_SAGA_URL: api, ...(await stackOf(stack.env['DATA_DIR'] ?? '')).env },
      ['doctor'],
    );
    stripe.fail('list', 'error-before', 100);
    const bad = await run('doctor');
    stripe.heal();

    assert.deepEqual([good.exitCode, bad.exitCode], [0, 5], good.out);
    assert.match(
      good.out,
      /^ok +payment settings +capabilities: pending, capture, refunds, changes; capture: manual$/m,
    );
    assert.match(good.out, /^ok +payment provider +stripe, test mode: the key is accepted$/m);
    assert.match(good.out, /^warn +Stripe webhooks +off/m);
    assert.match(withSecret.out, /^ok +Stripe webhooks .*Not checked: .*STRIPE_WEBHOOK_SECRET/m);
    assert.match(bad.out, /^fail +payment provider .*\n +→ Check STRIPE_SECRET_KEY/m);
    assert.ok(!bad.out.includes(stripe.secretKey));
  });

  it('fails for a key that cannot refund, and warns of one that cannot read disputes', async () => {
    stripe.deny('refund', 'list-disputes');
    const { exitCode, out } = await run('doctor');
    stripe.deny();

    assert.match(out, /^fail +provider refunds +The key lacks write access to Refunds/m);
    assert.match(out, /^warn +provider disputes +The key lacks read access to Payment Disputes/m);
    assert.equal(exitCode, 5);
  });
});
