import assert from 'node:assert/strict';
import { USES } from '../../src/cli/used-settings.ts';
import { stackSettings } from '../../src/launcher/environment.ts';
import { parseConfig } from '../../src/platform/config/config.ts';
import { usedByProcess } from '../../src/platform/settings/index.ts';

const ALL = 'pending,capture,refunds,changes';
const EXTRA = { PAYMENT_EXTRA_CAPABILITIES: 'changes' };

const refusal = (replacement: string) => ({
  problems: [
    `PAYMENT_EXTRA_CAPABILITIES is no longer supported. Remove it, and set PAYMENT_CAPABILITIES=${replacement}`,
  ],
});

describe('PAYMENT_EXTRA_CAPABILITIES', () => {
  for (const [env, replacement] of [
    [{}, 'changes'],
    [{ PAYMENT_CAPABILITIES: 'refunds pending' }, 'pending,refunds,changes'],
    [{ PAYMENT_CAPABILITIES: 'none' }, 'none'],
    [{ PAYMENT_PROVIDER: 'stripe' }, ALL],
    [{ PAYMENT_CAPABILITIES: 'refunds', PAYMENT_EXTRA_CAPABILITIES: 'none' }, 'refunds'],
    [{ PAYMENT_CAPTURE: 'manual', PAYMENT_EXTRA_CAPABILITIES: 'capture' }, 'capture'],
  ] as const) {
    it(`is replaced by ${replacement} beside ${JSON.stringify(env)}`, () => {
      const replaced = {
        ...env,
        PAYMENT_CAPABILITIES: replacement,
        PAYMENT_EXTRA_CAPABILITIES: '',
      };

      assert.throws(() => parseConfig({ ...EXTRA, ...env }), refusal(replacement));
      assert.equal(parseConfig(replaced).payments.capabilities.join() || 'none', replacement);
    });
  }

  it('stops each process and command that uses the capabilities', () => {
    const commands = [USES.audit, USES.explain, USES.doctor, USES.conformance.payment];

    for (const used of [usedByProcess('api'), usedByProcess('worker'), ...commands])
      assert.throws(() => parseConfig(EXTRA, used), refusal('changes'));
    assert.throws(() => stackSettings(EXTRA), refusal(ALL));
  });
});
