import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { createClientStore } from '../../src/platform/tokens/client-store.ts';
import type { Client, ClientStore } from '../../src/platform/tokens/client-store.ts';
import { digestOfToken, mintToken } from '../../src/platform/tokens/tokens.ts';
import { until } from '../support/until.ts';
import { startApi } from './stack.ts';
import type { ApiResponse, ApiStack } from './stack.ts';

const UNDO = { step: 'payment', who: 'ada', why: 'repaired' };
const NOWHERE = '/orders/ORD-0123456789abcdef0123456789abcdef';

describe('clients whose tokens are in Postgres', () => {
  let api: ApiStack;
  let clients: ClientStore;

  before(async () => {
    // API_KEYS is empty, so the stored tenants are the only ones.
    api = await startApi({ config: { apiKeys: [] } });
    clients = createClientStore(api.database.pool);
    await api.startWorker();
  });
  after(() => api.stop());

  const added = async (client: Client): Promise<string> => {
    const token = mintToken();
    assert.ok(await clients.add(client, digestOfToken(token)));
    return token;
  };
  const aTenant = (): Client => ({ kind: 'tenant', name: `t-${randomUUID()}` });
  const undo = (token: string): Promise<ApiResponse> =>
    api.post({ url: `${NOWHERE}/undo/retry`, body: UNDO, token });

  it('can place orders as soon as they are added, and see only their own', async () => {
    const [ours, theirs] = [await added(aTenant()), await added(aTenant())];
    const key = randomUUID();

    const [our, their] = await Promise.all([
      api.post({ key, token: ours }),
      api.post({ key, token: theirs }),
    ]);

    assert.deepEqual([our.status, their.status], [201, 201]);
    assert.notEqual(our.json['orderId'], their.json['orderId']);
    assert.equal((await api.get(our.headers['location']!, ours)).status, 200);
    assert.equal((await api.get(our.headers['location']!, theirs)).status, 404);
  });

  it('get their stored response after a token rotation', async () => {
    const client = aTenant();
    const old = await added(client);
    const key = randomUUID();
    const first = await api.post({ key, token: old });
    const fresh = mintToken();

    await clients.rotate(client, digestOfToken(fresh), 3_600);

    for (const token of [old, fresh]) {
      const again = await api.post({ key, token });
      assert.deepEqual([again.status, again.body], [201, first.body]);
      assert.equal(again.headers['idempotent-replayed'], 'true');
    }
  });

  it('are rejected within seconds of a revocation', async () => {
    const client = aTenant();
    const token = await added(client);
    assert.equal((await api.get(NOWHERE, token)).status, 404);

    await clients.revoke(client, undefined);

    await until(async () => (await api.get(NOWHERE, token)).status === 401);
  });

  it('have the permissions of a tenant or an operator', async () => {
    const tenant = await added(aTenant());
    const operator = await added({ kind: 'operator', name: `o-${randomUUID()}` });

    const responses = {
      operatorUndoes: await undo(operator),
      tenantUndoes: await undo(tenant),
      operatorReads: await api.get(NOWHERE, operator),
      operatorPosts: await api.post({ token: operator }),
      operatorCancels: await api.post({ url: `${NOWHERE}/cancel`, body: '{}', token: operator }),
      environmentUndoes: await undo('token-ops'),
    };

    assert.deepEqual(
      Object.entries(responses).map(([what, { status }]) => [what, status]),
      [
        ['operatorUndoes', 404],
        ['tenantUndoes', 403],
        ['operatorReads', 404],
        ['operatorPosts', 403],
        ['operatorCancels', 404],
        ['environmentUndoes', 404],
      ],
    );
    assert.equal(responses.tenantUndoes.json['type'], '/problems/forbidden');
  });

  for (const [what, authorization] of [
    ['no header', undefined],
    ['an empty header', ''],
    ['another scheme', 'Basic dG9rZW4tYTo='],
    ['no token', 'Bearer '],
    ['two tokens', 'Bearer a b'],
    ['an unknown token', `Bearer ${mintToken()}`],
    ['a token’s digest', `Bearer ${digestOfToken('token')}`],
    ['a token outside visible ASCII', 'Bearer tök'],
  ] as const) {
    it(`get 401 for ${what}, whatever the body is`, async () => {
      const before = await api.rows();
      for (const url of ['/orders', `${NOWHERE}/cancel`, `${NOWHERE}/undo/resolve`]) {
        const response = await api.app.inject({
          method: 'POST',
          url,
          headers: {
            'content-type': 'application/json',
            'idempotency-key': 'k',
            ...(authorization === undefined ? {} : { authorization }),
          },
          payload: '{"not JSON',
        });
        assert.equal(response.statusCode, 401, url);
        assert.equal(response.headers['www-authenticate'], 'Bearer');
        assert.equal(response.json<{ type: string }>().type, '/problems/unauthorized');
      }
      assert.deepEqual(await api.rows(), before);
    });
  }
});

describe('clients from the environment and from Postgres', () => {
  let api: ApiStack;

  before(async () => {
    api = await startApi();
    await api.startWorker();
  });
  after(() => api.stop());

  it('work side by side, and are the same tenant if they have the same name', async () => {
    const token = mintToken();
    const clients = createClientStore(api.database.pool);
    await clients.add({ kind: 'tenant', name: 'tenant-a' }, digestOfToken(token));
    const key = randomUUID();

    const first = await api.post({ key, token: 'token-a' });
    const again = await api.post({ key, token });

    assert.deepEqual([first.status, again.status, again.body], [201, 201, first.body]);
  });
});
