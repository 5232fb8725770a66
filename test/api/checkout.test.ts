import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { STEP_EXECUTIONS } from '../../src/saga/common/protocol.ts';
import { A_BODY, startApi } from './stack.ts';
import type { ApiResponse, ApiStack } from './stack.ts';

const DECLINED = { ...A_BODY, paymentMethod: 'pm_no_funds' };
const SOLD_OUT = { ...A_BODY, items: ['BOOK', 'GONE'].map((sku) => ({ sku, quantity: 1 })) };

describe('the fields of a checkout', () => {
  let api: ApiStack;
  const read = async ({ headers }: ApiResponse) => (await api.get(headers['location']!)).json;

  before(async () => {
    api = await startApi();
    await api.startWorker();
  });
  after(() => api.stop());

  it('include a description of 1,000 characters, which is part of the fingerprint', async () => {
    const body = { ...A_BODY, description: '📚'.repeat(1_000) };

    const order = await api.post({ key: 'described', body });

    assert.equal((await read(order))['description'], body.description);
    const other = { ...body, description: 'Other' };
    assert.equal((await api.post({ key: 'described', body: other })).status, 409);
    const long = await api.post({ body: { ...body, description: `${body.description}!` } });
    assert.match(String(long.json['detail']), /^body\/description must NOT have more than 1000/);
  });
});

for (const stepExecution of STEP_EXECUTIONS) {
  describe(`orders with ${stepExecution} steps`, () => {
    let api: ApiStack;

    before(async () => {
      api = await startApi({ config: { stepExecution } });
      await api.startWorker();
    });
    after(() => api.stop());

    for (const [name, body, value] of [
      ['declineCode', DECLINED, 'insufficient_funds'],
      ['skus', SOLD_OUT, ['GONE']],
    ] as const) {
      it(`put ${name} into the final response, also if Postgres has lost it or the order`, async () => {
        const post = { key: randomUUID(), body: { ...body, description: 'Two books' } };
        const first = await api.post(post);
        assert.deepEqual(first.json[name], value);
        await api.client.workflow.result(String(first.json['sagaId']));
        const forget = (table: string, id: string) =>
          api.database.pool.query(`delete from ${table} where ${id} = $1`, [first.json['orderId']]);

        await forget('claims', 'resource_id');
        assert.equal((await api.post(post)).body, first.body);
        await forget('claims', 'resource_id');
        await forget('orders', 'order_id');
        assert.equal((await api.post(post)).body, first.body);
        assert.equal((await api.get(first.headers['location']!)).json['description'], 'Two books');
      });
    }
  });
}
