import assert from 'node:assert/strict';
import { defaultPayloadConverter } from '@temporalio/common';
import { parseConfig } from '../../../src/platform/config/config.ts';
import { encryptionCodec } from '../../../src/platform/temporal/encryption.ts';

const keyOf = (byte: number) => Buffer.alloc(32, byte).toString('base64');
const [OLD, NEW] = [`old:${keyOf(1)}`, `new:${keyOf(2)}`];
const codecOf = (keys: string) =>
  encryptionCodec(parseConfig({ PAYLOAD_ENCRYPTION_KEYS: keys }).encryptionKeys);
const PLAIN = defaultPayloadConverter.toPayload('pm_secret');
const read = async (keys: string, payloads: Parameters<ReturnType<typeof codecOf>['decode']>[0]) =>
  (await codecOf(keys).decode(payloads)).map((one) => defaultPayloadConverter.fromPayload(one));

describe('payload encryption', () => {
  it('encrypts with the first key and a new nonce, and decrypts with any', async () => {
    const encrypted = await codecOf(`${NEW}, ${OLD}`).encode([PLAIN, PLAIN]);
    const earlier = await codecOf(OLD).encode([PLAIN]);

    assert.ok(!Buffer.from(encrypted[0]!.data!).includes('pm_secret'));
    assert.notDeepEqual(encrypted[0]!.data, encrypted[1]!.data);
    assert.deepEqual(await read(NEW, encrypted), ['pm_secret', 'pm_secret']);
    assert.deepEqual(await read(`${NEW},${OLD}`, [...earlier, PLAIN]), ['pm_secret', 'pm_secret']);
  });

  it('only decrypts after a leading none', async () => {
    assert.deepEqual(await codecOf(`none,${NEW}`).encode([PLAIN]), [PLAIN]);
    assert.deepEqual(await read(`none,${NEW}`, await codecOf(NEW).encode([PLAIN])), ['pm_secret']);
  });

  it('reads the stored format', async () => {
    const metadata = {
      encoding: Buffer.from('binary/encrypted'),
      'encryption-key-id': Buffer.from('old'),
    };

    assert.deepEqual(
      await read(OLD, [
        {
          metadata,
          data: Buffer.from(
            'OTKVW6Fj0wmcsG+vpBiERy6fbWZ04l2j0oA5f2ihfLLBT+9XHw/bnngEPMEy3RZ5ElHJWNMES/NdTWLe+Ga3dcM=',
            'base64',
          ),
        },
      ]),
      ['pm_secret'],
    );
  });

  it('names a missing key, a wrong key and a changed payload', async () => {
    const [payload = PLAIN] = await codecOf(OLD).encode([PLAIN]);

    await assert.rejects(read('', [payload]), /PAYLOAD_ENCRYPTION_KEYS lacks the key "old"/);
    await assert.rejects(read(`old:${keyOf(2)}`, [payload]), /not the one that encrypted it/);
    await assert.rejects(read(OLD, [{ ...payload, data: payload.data!.subarray(1) }]), /damaged/);
  });

  for (const [keys, message] of [
    [keyOf(1), /entry 1 must be id:base64/],
    [`${OLD},none`, /entry 2 must be id:base64/],
    [`short:${keyOf(1).slice(0, 24)}`, /entry 1 has 18 bytes, not 32/],
    [`${OLD},${OLD}`, /entry 2 has the id of an earlier one/],
  ] as const) {
    it(`stops the start without printing a key: ${message.source}`, () => {
      assert.throws(() => codecOf(keys), message);
      assert.throws(
        () => codecOf(keys),
        (error: Error) => !error.message.includes(keyOf(1).slice(0, 8)),
      );
    });
  }
});
