import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { stackSettings } from '../../src/launcher/environment.ts';
import { markIfReal, requireNamedPayments } from '../../src/launcher/real-payments.ts';
import { temporaryFolder } from '../support/cleanup.ts';
import {
  launchStack,
  READY,
  removeFolders,
  stackEnvironment,
  stackOf,
} from '../support/launched-stack.ts';
import { startServer } from '../support/local-server.ts';
import { createDatabase } from '../support/postgres.ts';

const REFUSED = /may have real payments, so the demo does not start\. Set PAYMENT_PROVIDER=stripe/;
const stripe = (key: string) => ({ PAYMENT_PROVIDER: 'stripe', STRIPE_SECRET_KEY: key });

describe('npm start without settings', () => {
  let DATA_DIR: string;
  beforeEach(() => (DATA_DIR = temporaryFolder('real-payments')));
  const settingsOf = (env: object) => stackSettings({ ...env, DATA_DIR });
  const outcomeWith = (env: object) =>
    requireNamedPayments(settingsOf(env)).then(
      () => 'starts',
      (error: unknown) => (REFUSED.test(String(error)) ? 'is refused' : String(error)),
    );

  for (const [what, responses, expected] of [
    ['that has only the contract', {}, 'is refused'],
    ['that is live', { '/provider': { livemode: true } }, 'is refused'],
    ['that is down', undefined, 'is refused'],
    ['in test mode', { '/provider': { livemode: false } }, 'starts'],
    ['that is the demo', { '/demo': { demo: true } }, 'starts'],
  ] as const) {
    it(`${expected} after an own service ${what}`, async () => {
      const bodies = new Map(Object.entries(responses ?? {}));
      const own = await startServer(({ url = '', socket }, response) => {
        if (responses === undefined) socket.destroy();
        else response.writeHead(bodies.has(url) ? 200 : 404).end(JSON.stringify(bodies.get(url)));
      });

      await markIfReal(settingsOf({ PAYMENT_URL: own.url })).finally(own.close);

      assert.equal(await outcomeWith({}), expected);
      assert.equal(await outcomeWith({ PAYMENT_URL: own.url }), 'starts');
      assert.equal(await outcomeWith({ PAYMENT_PROVIDER: 'demo' }), 'starts');
    });
  }

  for (const [env, expected] of [
    [{}, 'starts'],
    [stripe('sk_test_1'), 'starts'],
    [stripe('sk_live_1'), 'is refused'],
  ] as const) {
    it(`${expected} after ${JSON.stringify(env)}`, async () => {
      await markIfReal(settingsOf(env));

      assert.equal(await outcomeWith({}), expected);
    });
  }

  it('starts no API on a live payment database, and no demo beside an own service that shares it', async () => {
    const [env, database] = await Promise.all([stackEnvironment(), createDatabase('payment')]);
    const own = await startServer((_request, response) => response.writeHead(404).end());
    await database.pool.query('update provider_status set was_live = true');
    const shared = { ...env, PAYMENT_DATABASE_URL: database.url };
    try {
      const unnamed = launchStack(shared);
      assert.equal(await unnamed.exitCode, 1);
      assert.match(unnamed.output(), REFUSED);
      assert.deepEqual(readdirSync(join(env.DATA_DIR, 'logs')).sort(), [
        'postgres.log',
        'temporal.log',
      ]);

      const named = launchStack({ ...shared, PAYMENT_URL: own.url });
      await named.prints(READY);
      const { roles } = await stackOf(env.DATA_DIR);
      await named.stop();
      assert.deepEqual([roles.payment, 'api' in roles], [undefined, true]);

      // A new shell lacks the database's URL too.
      const bare = launchStack(env);
      assert.equal(await bare.exitCode, 1);
      assert.match(bare.output(), REFUSED);
    } finally {
      own.close();
      await Promise.all([database.drop(), removeFolders(env)]);
    }
  });
});
