import assert from 'node:assert/strict';
import { freePort } from '../../src/platform/http/free-port.ts';
import { buildPaymentApp } from '../../src/services/payment/app.ts';
import { built } from '../support/build.ts';
import { startFakeStripe } from '../support/fake-stripe/server.ts';
import { SILENT } from '../support/orders.ts';
import { createDatabase } from '../support/postgres.ts';
import type { TestDatabase } from '../support/postgres.ts';
import { startProcess } from '../support/process.ts';
import { until } from '../support/until.ts';
import { isUp } from '../support/wire.ts';

const DEMO = { PAYMENT_PROVIDER: 'demo' };
const REFUSED = /may have real payments\. Set PAYMENT_PROVIDER=stripe and STRIPE_SECRET_KEY/;

describe('the payment service without settings', () => {
  let database: TestDatabase;

  before(built);
  beforeEach(async () => void (database = await createDatabase('payment')));
  afterEach(() => database.drop());

  /** Starts the service and stops it again. @returns `ready`, or what it has printed before its exit. */
  async function run(settings: Record<string, string> = {}): Promise<string> {
    const port = await freePort();
    const service = startProcess(process.execPath, ['dist/services/payment/server.js'], {
      env: { PAYMENT_PORT: String(port), PAYMENT_DATABASE_URL: database.url, ...settings },
    });
    const hasExited = () => service.child.exitCode !== null;
    await until(async () => hasExited() || (await isUp(`http://127.0.0.1:${port}/readyz`)));
    if (hasExited()) return `exit ${String(await service.exitCode)}: ${service.output()}`;
    await service.stop();
    return 'ready';
  }

  async function runAdapter(mode: 'live' | 'test'): Promise<void> {
    const stripe = await startFakeStripe({ isLive: mode === 'live' });
    const result = await run({
      PAYMENT_PROVIDER: 'stripe',
      STRIPE_SECRET_KEY: stripe.secretKey,
      STRIPE_API_URL: stripe.url,
      PAYMENT_TOKEN: 'secret',
    }).finally(stripe.close);
    assert.equal(result, 'ready');
  }

  const addProviderPayment = () =>
    database.pool.query(`insert into provider_payments (charge_key, order_id) values ('a', 'A')`);
  const addDemoPayment = () =>
    database.pool.query(
      `insert into charges (charge_key, kind, order_id, amount_minor, currency) values ('b', 'charge', 'B', 1, 'JPY')`,
    );

  it('refuses a database that has ever run live, unless the demo is named', async () => {
    await runAdapter('live');
    await runAdapter('test');
    assert.equal(await run(DEMO), 'ready');
    await addDemoPayment();

    const result = await run();

    assert.match(result, /^exit 1: /);
    assert.match(result, REFUSED);
  });

  it('refuses data without a mode whose newest payment is a provider’s, until an adapter starts', async () => {
    await addDemoPayment();
    await addProviderPayment();
    assert.match(await run(), REFUSED);

    await runAdapter('test');

    assert.equal(await run(), 'ready');
  });

  it('opens data without a mode whose newest payment is the demo’s', async () => {
    await addProviderPayment();
    await addDemoPayment();

    assert.equal(await run(), 'ready');
  });

  it('takes no call before it has looked at its database', async () => {
    let isDown = true;
    const prepare = () => (isDown ? Promise.reject(new Error('down')) : Promise.resolve());
    const deps = { logger: SILENT, pool: database.pool, token: undefined, faults: false, prepare };
    await using app = buildPaymentApp(deps);
    const areOk = () =>
      Promise.all(
        ['/healthz', '/readyz', '/ledger'].map(
          async (url) => (await app.inject(url)).statusCode === 200,
        ),
      );

    assert.deepEqual(await areOk(), [true, false, false]);
    isDown = false;
    assert.deepEqual(await areOk(), [true, true, true]);
  });
});
