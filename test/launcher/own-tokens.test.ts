import assert from 'node:assert/strict';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { stackSettings } from '../../src/launcher/environment.ts';
import { withOwnTokens } from '../../src/launcher/own-tokens.ts';
import { temporaryFolder } from '../support/cleanup.ts';

const OWN_SERVICE = { PAYMENT_URL: 'http://own.test' };
const stripe = (key: string) => ({ PAYMENT_PROVIDER: 'stripe', STRIPE_SECRET_KEY: key });

describe('the tokens of npm start', () => {
  let DATA_DIR: string;
  beforeEach(() => (DATA_DIR = temporaryFolder('tokens')));

  async function tokensWith(env: object): Promise<string> {
    const { config } = await withOwnTokens(stackSettings({ ...env, DATA_DIR }));
    return [...config.apiKeys, ...config.operatorKeys]
      .map(({ name, token }) => `${name}:${token}`)
      .join(' ');
  }

  for (const [env, expected] of [
    [{}, 'demo:demo-token ops:ops-token'],
    [stripe('sk_test_1'), 'demo:demo-token ops:ops-token'],
    [stripe('sk_live_1'), 'demo:random ops:random'],
    [OWN_SERVICE, 'demo:random ops:random'],
    [{ HOST: '0.0.0.0' }, 'demo:random ops:random'],
    [{ API_KEYS: 'shop:own' }, 'shop:own ops:random'],
    [{ OPERATOR_KEYS: 'ada:own' }, 'demo:random ada:own'],
    [{ ...OWN_SERVICE, API_KEYS: 'demo:demo-token' }, 'demo:demo-token ops:random'],
  ] as const) {
    it(`are ${expected} with ${JSON.stringify(env)}`, async () => {
      assert.equal((await tokensWith(env)).replaceAll(/osaga_[\w-]{43}/g, 'random'), expected);
      assert.equal(readdirSync(DATA_DIR).length, expected.split('random').length - 1);
    });
  }

  it('stay over a restart, in files that only their owner reads', async () => {
    const first = await tokensWith(OWN_SERVICE);

    const files = ['tenant-token', 'operator-token'].map((name) => join(DATA_DIR, name));
    const [tenant, operator] = files.map((file) => readFileSync(file, 'utf8').trim());
    assert.equal(first, `demo:${tenant!} ops:${operator!}`);
    assert.notEqual(tenant, operator);
    assert.equal(await tokensWith(OWN_SERVICE), first);
    assert.deepEqual(
      files.map((file) => statSync(file).mode & 0o777),
      [0o600, 0o600],
    );
  });
});
