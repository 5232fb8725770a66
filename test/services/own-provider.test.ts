import assert from 'node:assert/strict';
import { createExampleProvider } from '../../examples/payment-adapter/provider.ts';
import { findDeployment } from '../../src/cli/deployment.ts';
import { paymentChecks } from '../../src/cli/doctor/payment-checks.ts';
import { USES } from '../../src/cli/used-settings.ts';
import { buildAdapterApp } from '../../src/services/payment/adapter/app.ts';
import type { Provider } from '../../src/services/payment/adapter/provider.ts';
import { SILENT } from '../support/orders.ts';
import { createDatabase } from '../support/postgres.ts';
import type { TestDatabase } from '../support/postgres.ts';
import { newOrder, TOTALS_PATH } from './stripe/service.ts';

const CHARGE = { amount: 3_000, currency: 'USD', paymentMethod: 'pm_ok' };

describe("the adapter, with a shop's own provider,", () => {
  let database: TestDatabase;
  let example: Provider;
  let app: ReturnType<typeof buildAdapterApp>;
  let orderId: string;

  function start(methods: Partial<Provider> = {}): void {
    const deps = { logger: SILENT, pool: database.pool, token: undefined, faults: false };
    app = buildAdapterApp(deps, { ...example, ...methods });
  }
  function post(url: string, key: string, body: object) {
    const headers = { 'idempotency-key': `${orderId}:${key}` };
    return app.inject({ method: 'POST', url, headers, body: { orderId, ...body } });
  }
  const ledger = async (): Promise<string[]> =>
    (await app.inject(`/ledger?orderId=${orderId}`))
      .json<{ kind: string; amount: number }[]>()
      .map(({ kind, amount }) => `${kind} ${amount}`);

  before(async () => {
    database = await createDatabase('payment');
  });
  beforeEach(() => {
    example = createExampleProvider();
    orderId = newOrder();
  });
  afterEach(() => app.close());
  after(() => database.drop());

  it('does not report a refund of another amount as made, and does not send it again', async () => {
    start({ refund: (id, key, refund) => example.refund(id, key, { ...refund, amount: 5 }) });
    await post('/charges', 'pay', CHARGE);
    const refund = () => post(`/charges/${orderId}:pay/refunds`, 'refund', { amount: 500 });

    assert.deepEqual([(await refund()).statusCode, (await refund()).statusCode], [503, 409]);

    assert.deepEqual(await ledger(), ['charge 3000', 'refund 5']);
  });

  for (const [what, methods, failed] of [
    ['live without dispute', { isLive: true }, ['provider disputes']],
    ['live with dispute', { isLive: true, dispute: () => Promise.resolve(undefined) }, []],
    ['a trial without dispute', {}, []],
  ] as const) {
    it(`${failed.length > 0 ? 'fails' : 'passes'} doctor if that is ${what}`, async () => {
      start(methods);
      const url = await app.listen({ host: '127.0.0.1', port: 0 });

      const checks = await paymentChecks(
        await findDeployment({ PAYMENT_URL: url, ORDER_SAGA_URL: url }, USES.doctor),
      );

      assert.deepEqual(
        checks.filter(({ state }) => state === 'fail').map(({ name }) => name),
        failed,
      );
    });
  }

  it('books nothing if a confirm returns another payment', async () => {
    start({
      confirm: async (...args) => ({ ...(await example.confirm(...args)), id: 'pay_other' }),
    });

    const response = await post('/charges', 'pay', CHARGE);

    const { failureCode, amountCharged } = response.json<Record<string, unknown>>();
    assert.deepEqual(
      [response.statusCode, failureCode, amountCharged, await ledger()],
      [503, 'payment_unreadable', undefined, []],
    );
  });

  it('has no totals without that method, instead of empty ones', async () => {
    start();

    assert.equal((await app.inject(TOTALS_PATH)).statusCode, 404);
  });

  it('reports a failed check if the provider rejects with something other than an Error', async () => {
    // oxlint-disable-next-line typescript/prefer-promise-reject-errors -- as some providers' SDKs do
    start({ list: () => Promise.reject({ status: 401, key: 'secret' }) });

    const { ok, problem } = (await app.inject('/provider')).json<Record<string, unknown>>();

    assert.deepEqual([ok, problem], [false, 'unknown']);
  });
});
