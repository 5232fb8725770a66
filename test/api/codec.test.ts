import assert from 'node:assert/strict';
import { parseConfig } from '../../src/platform/config/config.ts';
import { startApi } from './stack.ts';
import type { ApiStack } from './stack.ts';

const base64 = (text: string) => Buffer.from(text).toString('base64');
const PLAIN = {
  payloads: [{ metadata: { encoding: base64('json/plain') }, data: base64('"pm_1"') }],
};

describe('the codec endpoint', () => {
  let api: ApiStack;
  const post = (action: string, payload: object, authorization = 'Bearer token-ops') =>
    api.app.inject({
      method: 'POST',
      url: `/codec/${action}`,
      payload,
      headers: { authorization },
    });

  before(async () => {
    const { encryptionKeys } = parseConfig({
      PAYLOAD_ENCRYPTION_KEYS: `k:${base64('k'.repeat(32))}`,
    });
    api = await startApi({ config: { encryptionKeys } });
  });
  after(() => api.stop());

  it('decodes what it has encoded, for a bearer token or a Basic password', async () => {
    const encrypted = (await post('encode', PLAIN)).json<typeof PLAIN>();

    assert.notEqual(encrypted.payloads[0]!.data, PLAIN.payloads[0]!.data);
    assert.deepEqual((await post('decode', encrypted)).json(), PLAIN);
    assert.deepEqual(
      (await post('decode', encrypted, `Basic ${base64('ada:token-ops')}`)).json(),
      PLAIN,
    );
  });

  it('is for operators only', async () => {
    const login = await api.app.inject({ url: '/codec/login' });

    assert.equal((await post('decode', PLAIN, '')).statusCode, 401);
    assert.equal((await post('decode', PLAIN, 'Bearer token-a')).statusCode, 403);
    assert.deepEqual(
      [login.statusCode, login.headers['www-authenticate']],
      [401, 'Basic realm="Operator token"'],
    );
  });

  it('allows only the origin of the Temporal Web UI', async () => {
    const allowed = async (origin: string) =>
      (await api.app.inject({ method: 'OPTIONS', url: '/codec/decode', headers: { origin } }))
        .headers['access-control-allow-origin'];

    assert.equal(await allowed('http://ui.example'), 'http://ui.example');
    assert.equal(await allowed('http://other.example'), undefined);
  });

  it('names a key that it lacks', async () => {
    const metadata = { encoding: base64('binary/encrypted'), 'encryption-key-id': base64('gone') };

    const response = await post('decode', { payloads: [{ metadata, data: '' }] });

    assert.equal(response.statusCode, 400);
    assert.match(response.json<{ detail: string }>().detail, /lacks the key "gone"/);
  });
});
