import assert from 'node:assert/strict';
import type { OrderDocument, RefundDocument } from '../../src/orders/documents.ts';
import { parseConfig } from '../../src/platform/config/config.ts';
import { loseRecord, loseRows } from '../support/records.ts';
import { until } from '../support/until.ts';
import { A_BODY, REFUND_AMOUNTS, startApi } from './stack.ts';
import type { ApiStack } from './stack.ts';

const SOLD_OUT = { ...A_BODY, items: [{ sku: 'SOLD-OUT', quantity: 1 }] };

describe('an API with manual capture', () => {
  let api: ApiStack;

  before(async () => {
    const { payments } = parseConfig({
      PAYMENT_CAPABILITIES: 'pending,capture,refunds',
      PAYMENT_CAPTURE: 'manual',
    });
    api = await startApi({ config: { payments } });
    await api.startWorker();
  });
  after(() => api.stop());

  const confirmed = async () => (await api.post()).headers['location']!;

  it('says that a hold was released', async () => {
    const first = await api.post({ key: 'held', body: SOLD_OUT });
    await loseRecord(api.stores, { key: 'held' });

    assert.match(
      String(first.json['detail']),
      /hold on the payment was released, and nothing was charged/,
    );
    assert.equal((await api.post({ key: 'held', body: SOLD_OUT })).body, first.body);
  });

  it('lets the query for an order find its refunds', async () => {
    const path = await confirmed();
    await api.post({ url: `${path}/refunds`, body: {} });
    const query = `OrderId = '${path.replace('/orders/', '')}' and WorkflowType = 'refundOrder'`;

    await until(async () => (await api.client.workflow.count(query)).count > 0);

    assert.equal((await api.client.workflow.count(query)).count, 1);
  });

  it('rebuilds a resolved refund as resolved', async () => {
    const path = await confirmed();
    const request = { url: `${path}/refunds`, key: 'k', body: { amount: REFUND_AMOUNTS.stuck } };
    const accepted = await api.post({ ...request, headers: { prefer: 'respond-async' } });
    const url = accepted.headers['location']!;
    const read = async () => (await api.get(url)).json as RefundDocument;
    await until(async () => (await read()).needsAttention);
    const resolve = (body: object) => api.post({ url: `${url}/resolve`, token: 'token-ops', body });
    assert.equal((await resolve({ step: 'restock', why: 'by hand' })).status, 409);
    assert.match((await resolve({ step: 'payment', why: 'by hand' })).body, /body\/step/);
    assert.equal((await resolve({ step: 'refund', why: 'by hand' })).status, 202);
    await until(async () => (await read()).status === 'succeeded');
    await loseRows(api.stores, { ids: [(await read()).refundId] });
    await api.database.pool.query('delete from operator_actions; delete from persistent_calls');

    assert.equal((await api.post(request)).status, 201);

    const [{ state, interventions } = {}] = (await read()).steps;
    assert.deepEqual(
      [state, interventions?.map(({ operator }) => operator)],
      ['resolved', ['ops']],
    );
    assert.equal(
      ((await api.get(path)).json as OrderDocument).amountRefunded,
      REFUND_AMOUNTS.stuck,
    );
  });
});
