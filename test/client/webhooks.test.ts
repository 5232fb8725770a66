import assert from 'node:assert/strict';
import { Webhook } from 'standardwebhooks';
import { verifyWebhook } from '../../src/client/index.ts';
import { newSecret, signedHeaders } from '../../src/webhooks/signature.ts';

const [SECRET, OLD_SECRET] = [newSecret(), newSecret()];
const BODY = JSON.stringify({ type: 'order.confirmed', data: { reference: '注文' } });
const signed = () => signedHeaders({ eventId: 'e1', body: BODY, secrets: [SECRET, OLD_SECRET] });

function signedAt(offsetSeconds: number): Record<string, string> {
  const seconds = Math.floor(Date.now() / 1_000) + offsetSeconds;
  return {
    'Webhook-Id': 'e1',
    'Webhook-Timestamp': String(seconds),
    'Webhook-Signature': new Webhook(SECRET).sign('e1', new Date(seconds * 1_000), BODY),
  };
}

describe('verifyWebhook', () => {
  it('returns the event for text or bytes, either kind of headers, and each secret of a rotation', async () => {
    for (const event of [
      await verifyWebhook(BODY, signed(), SECRET),
      await verifyWebhook(Buffer.from(BODY), new Headers(signed()), OLD_SECRET),
      await verifyWebhook(await new Response(BODY).arrayBuffer(), signedAt(-200), SECRET),
    ]) {
      assert.equal(event.type, 'order.confirmed');
      assert.deepEqual([event.id, event.data.reference, event.data.dispute], ['e1', '注文', null]);
    }
  });

  it('fills in the fields that a stored body lacks', async () => {
    const dataOf = async (type: string, data: object): Promise<Record<string, unknown>> => {
      const body = JSON.stringify({ type, data });
      const headers = signedHeaders({ eventId: 'e1', body, secrets: [SECRET] });
      return (await verifyWebhook(body, headers, SECRET)).data;
    };
    const items = [{ sku: 'A', quantity: 1 }];

    const order = await dataOf('order.confirmed', { status: 'confirmed', items });
    const refund = await dataOf('refund.succeeded', { refundId: 'REF-1' });

    assert.deepEqual([order['attention'], order['returnable']], [[], items]);
    assert.deepEqual(refund, {
      refundId: 'REF-1',
      userId: null,
      reference: null,
      metadata: {},
      origin: 'api',
      pendingReason: null,
      items: [],
    });
  });

  it('rejects a changed, unsigned, old or future request', async () => {
    for (const [body, headers, secret] of [
      [`${BODY} `, signed(), SECRET],
      [BODY, signed(), newSecret()],
      [BODY, { ...signed(), 'webhook-id': 'e2' }, SECRET],
      [BODY, { ...signed(), 'webhook-signature': 'v1, v1,% v2,AA==' }, SECRET],
      [BODY, { ...signed(), 'webhook-timestamp': 'soon' }, SECRET],
      [BODY, {}, SECRET],
      [BODY, signedAt(-400), SECRET],
      [BODY, signedAt(400), SECRET],
    ] as const) {
      await assert.rejects(verifyWebhook(body, headers, secret), { type: 'signature-invalid' });
    }
  });

  it('names a parsed body or a missing secret', async () => {
    await assert.rejects(verifyWebhook({} as string, signed(), SECRET), /: body /);
    await assert.rejects(verifyWebhook(BODY, signed(), ''), /: secret /);
  });
});
