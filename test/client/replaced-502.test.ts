import assert from 'node:assert/strict';
import { OUTCOME_PROBLEMS } from '../../src/orders/responses.ts';
import { orderWorkflowId } from '../../src/orders/workflow-id.ts';
import { json, page, useStubApi } from './stub-api.ts';

const BODY = { userId: 'ada', amount: 1_000 };
const KEY = 'order-4711/2';
const IDS = { orderId: 'ORD-1', sagaId: orderWorkflowId('demo', KEY) };
const OWN = { ...BODY, ...IDS, tenant: 'demo', status: 'cancelled', reason: 'payment-unavailable' };
const OTHER = { ...OWN, orderId: 'ORD-2', sagaId: orderWorkflowId('demo', 'x'), reference: KEY };

describe('the client, behind a proxy that replaces the body of each 502,', () => {
  const stub = useStubApi();

  async function place(orders: readonly object[]) {
    const { shop } = await stub(page(502), json(200, { orders }));
    return shop.orders.place(BODY, { idempotencyKey: KEY, maxRetries: 0 });
  }

  it('searches for the key after the second 502', async () => {
    const { shop, received } = await stub(page(502), page(502), json(200, { orders: [OWN] }));

    assert.equal(
      (await shop.orders.place(BODY, { idempotencyKey: KEY, maxRetries: 3 })).status,
      'cancelled',
    );
    assert.equal(received[2]?.url, '/orders?q=order-4711%2F2');
  });

  it('returns each such outcome as the API would', async () => {
    for (const [reason, { slug, status }] of Object.entries(OUTCOME_PROBLEMS)) {
      if (status !== 502) continue;
      const expected = { ...IDS, status: 'cancelled', reason: slug, replayed: false };

      assert.deepEqual(await place([{ ...OWN, reason }]), expected);
    }
  });

  it('tells its order from another whose reference is the key', async () => {
    assert.equal((await place([OTHER, { ...OWN, reference: KEY }])).orderId, IDS.orderId);
  });

  for (const [what, orders] of Object.entries({
    'no order': [],
    'another key’s order': [OTHER],
    'another request’s order': [{ ...OWN, amount: 1 }],
    'an open order under a key that had expired': [
      { ...OWN, status: 'processing', reason: null },
      OWN,
    ],
  })) {
    it(`does not guess the outcome if it finds ${what}`, () =>
      assert.rejects(place(orders), { type: 'outcome-unknown' }));
  }
});
