import assert from 'node:assert/strict';
import { createExampleProvider } from '../../examples/payment-adapter/provider.ts';
import { buildAdapterApp } from '../../src/services/payment/adapter/app.ts';
import { SILENT } from '../support/orders.ts';
import { createDatabase } from '../support/postgres.ts';
import type { TestDatabase } from '../support/postgres.ts';
import { newOrder } from './stripe/service.ts';

describe('the adapter, with a provider that would refund a disputed payment,', () => {
  const provider = createExampleProvider();
  let database: TestDatabase;
  let app: ReturnType<typeof buildAdapterApp>;
  let status: string;
  let orderId: string;
  let paymentId: string;

  async function post(url: string, key: string, body: object) {
    const headers = { 'idempotency-key': `${orderId}:${key}` };
    const response = await app.inject({ method: 'POST', url, headers, body: { orderId, ...body } });
    return response.json<Record<string, string>>();
  }
  const compensate = () => post('/refunds', 'comp:pay', { chargeKey: `${orderId}:pay` });
  const refunded = async () => (await provider.refunds(paymentId)).map(({ amount }) => amount);

  before(async () => {
    database = await createDatabase('payment');
    const dispute = () =>
      status === 'down'
        ? Promise.reject(new Error('down'))
        : Promise.resolve(
            status === 'hidden'
              ? undefined
              : { id: 'dp_1', status, amount: 3_000, reason: 'fraudulent' },
          );
    const deps = { logger: SILENT, pool: database.pool, token: undefined, faults: false };
    app = buildAdapterApp(deps, { ...provider, dispute });
  });
  beforeEach(async () => {
    orderId = newOrder();
    const charge = { amount: 3_000, currency: 'USD', paymentMethod: 'pm_ok' };
    paymentId = (await post('/charges', 'pay', charge))['paymentId']!;
  });
  after(async () => {
    await app.close();
    await database.drop();
  });

  for (const [before, type, failureCode, after] of [
    ['needs_response', 'refund-needs-operator', 'charge_disputed', 'won'],
    ['under_review', 'refund-needs-operator', 'charge_disputed', 'won'],
    ['lost', 'refund-needs-operator', 'charge_disputed', 'won'],
    ['down', 'provider-unavailable', undefined, 'warning_needs_response'],
  ] as const) {
    it(`compensates nothing while the dispute is ${before}, and once when it is ${after}`, async () => {
      status = before;
      const problem = await compensate();
      assert.deepEqual(
        [problem['type'], problem['failureCode'], await refunded()],
        [`/problems/${type}`, failureCode, []],
      );

      status = after;
      assert.deepEqual([(await compensate())['outcome'], await refunded()], ['refunded', [3_000]]);
    });
  }

  for (const last of ['needs_response', 'under_review', 'lost']) {
    it(`refunds nothing if a dispute was ${last} when the provider stopped listing it`, async () => {
      status = last;
      await compensate();

      status = 'hidden';

      const refund = await post(`/charges/${orderId}:pay/refunds`, 'part', { amount: 500 });
      assert.deepEqual(
        [refund['failureCode'], (await compensate())['failureCode'], await refunded()],
        ['charge_disputed', 'charge_disputed', []],
      );
    });
  }

  it('fails a refund that comes after the dispute, and replays one from before', async () => {
    const refund = (key: string) => post(`/charges/${orderId}:pay/refunds`, key, { amount: 500 });
    status = 'warning_needs_response';
    const first = await refund('first');

    status = 'needs_response';

    assert.equal((await refund('second'))['failureCode'], 'charge_disputed');
    assert.deepEqual([await refund('first'), await refunded()], [first, [500]]);
  });
});
