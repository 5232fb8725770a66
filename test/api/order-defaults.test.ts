import assert from 'node:assert/strict';
import { createDefaultsCheck } from '../../src/api/orders/order-defaults.ts';
import { parseConfig } from '../../src/platform/config/config.ts';
import type { Environment } from '../../src/platform/config/config.ts';
import { startServer } from '../support/local-server.ts';
import type { LocalServer } from '../support/local-server.ts';
import { openPool } from '../support/postgres.ts';
import { A_BODY, startApi } from './stack.ts';
import type { ApiStack } from './stack.ts';

describe('the defaults of an order', () => {
  let payment: LocalServer;
  /** The status of `GET /demo`, which only the demo provider serves. */
  let status: number;
  let calls: number;

  before(async () => {
    payment = await startServer((_request, response) => {
      calls += 1;
      response.writeHead(status, { 'content-type': 'application/json' });
      response.end(JSON.stringify(status === 200 ? { demo: true } : {}));
    });
  });
  beforeEach(() => (calls = 0));
  after(() => payment.close());

  const settingsOf = (env: Environment = {}) => {
    const config = parseConfig({ PAYMENT_URL: payment.url, ...env });
    return { payment: config.payment, orderDefaults: config.orderDefaults };
  };

  it('follow the payment service, and its last response while it is down', async () => {
    const hasDefaults = createDefaultsCheck(settingsOf({ PAYMENT_PROVIDER: 'demo' }), 0);

    const seen = [];
    for (status of [503, 200, 503, 429, 404, 503, 200, 401]) seen.push(await hasDefaults());

    assert.deepEqual(seen, [false, true, true, true, false, false, true, false]);
  });

  it('cost one call for many orders, and are not held back by a failed call', async () => {
    const hasDefaults = createDefaultsCheck(settingsOf(), Infinity);
    status = 503;
    await hasDefaults();
    status = 200;

    const seen = [...(await Promise.all([hasDefaults(), hasDefaults()])), await hasDefaults()];

    assert.deepEqual([seen, calls], [[true, true, true], 2]);
  });

  it('need no call if the settings decide', async () => {
    const envs = [
      { ORDER_DEFAULTS: 'on' },
      { ORDER_DEFAULTS: 'off' },
      { PAYMENT_PROVIDER: 'stripe' },
    ];

    const seen = await Promise.all(envs.map((env) => createDefaultsCheck(settingsOf(env))()));

    assert.deepEqual([seen, calls], [[true, false, false], 0]);
  });

  describe('with a shop’s own provider', () => {
    let earlier: ApiStack;
    let api: ApiStack;

    before(async () => {
      status = 404;
      earlier = await startApi();
      await earlier.startWorker();
      api = await startApi({
        config: { ...settingsOf(), waitSeconds: 0 },
        pool: () => Promise.resolve(openPool(earlier.database.url)),
      });
    });
    after(async () => {
      await api.stop();
      await earlier.stop();
    });

    it('do not apply to a new order, whose key stays free', async () => {
      const items = [{ sku: 'BOOK', quantity: 1 }];

      const short = await api.post({ key: 'new', body: A_BODY });
      const full = await api.post({
        key: 'new',
        body: { ...A_BODY, currency: 'USD', items, paymentMethod: 'pm_ok' },
      });

      assert.deepEqual([short.status, full.status], [400, 202]);
      assert.match(
        String(short.json['detail']),
        /^body\/currency, body\/items, body\/paymentMethod must be set/,
      );
    });

    it('still give the repeat of an accepted order its response', async () => {
      const order = { key: 'accepted', body: A_BODY, headers: { prefer: 'wait=60' } };
      const accepted = await earlier.post(order);

      const repeated = await api.post(order);

      assert.deepEqual([repeated.status, repeated.body], [201, accepted.body]);
    });
  });
});
