import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto';
import { extname } from 'node:path';
import { fileURLToPath } from 'node:url';
import { ApplicationFailure } from '@temporalio/common';
import type { DataConverter, Payload, PayloadCodec } from '@temporalio/common';
import proto from '@temporalio/proto';
import { SAGA_FAILURES } from '../../saga/model/index.ts';
import type { EncryptionKeys } from './encryption-keys.ts';

const { Payload: Message } = proto.temporal.api.common.v1;

/** Histories store this format: the data is a random nonce, the encrypted protobuf of the payload, and the tag. */
const ENCODING = 'binary/encrypted';
const KEY_ID = 'encryption-key-id';
const CIPHER = 'aes-256-gcm';
const NONCE_BYTES = 12;
const TAG_BYTES = 16;

/** The codec is there even without keys, so that an encrypted payload gives a clear error. */
export function dataConverterOf(keys: EncryptionKeys): DataConverter {
  const failures = new URL(`failure-converter${extname(import.meta.url)}`, import.meta.url);
  return {
    payloadCodecs: [encryptionCodec(keys)],
    ...(keys.current !== undefined && { failureConverterPath: fileURLToPath(failures) }),
  };
}

/** Encrypts with the current key, and decrypts with the key that a payload names. Plain payloads pass through. */
export function encryptionCodec({ current, byId }: EncryptionKeys): PayloadCodec {
  return {
    encode: (payloads) => Promise.resolve().then(() => payloads.map(encrypt)),
    decode: (payloads) => Promise.resolve().then(() => payloads.map(decrypt)),
  };

  function encrypt(payload: Payload): Payload {
    if (current === undefined) return payload;
    const nonce = randomBytes(NONCE_BYTES);
    const cipher = createCipheriv(CIPHER, keyOf(current), nonce);
    const parts = [nonce, cipher.update(Message.encode(payload).finish()), cipher.final()];
    return {
      metadata: { encoding: Buffer.from(ENCODING), [KEY_ID]: Buffer.from(current) },
      data: Buffer.concat([...parts, cipher.getAuthTag()]),
    };
  }

  function decrypt(payload: Payload): Payload {
    const field = (name: string): string => Buffer.from(payload.metadata?.[name] ?? []).toString();
    if (field('encoding') !== ENCODING) return payload;
    const id = field(KEY_ID);
    const key = keyOf(id);
    const data = Buffer.from(payload.data ?? []);
    try {
      const nonce = data.subarray(0, NONCE_BYTES);
      const decipher = createDecipheriv(CIPHER, key, nonce, { authTagLength: TAG_BYTES });
      decipher.setAuthTag(data.subarray(-TAG_BYTES));
      const encrypted = data.subarray(NONCE_BYTES, -TAG_BYTES);
      return Message.decode(Buffer.concat([decipher.update(encrypted), decipher.final()]));
    } catch {
      throw unreadable(
        `the key "${id}" in PAYLOAD_ENCRYPTION_KEYS is not the one that encrypted it, or it is damaged`,
      );
    }
  }

  function keyOf(id: string): Buffer {
    const key = byId.get(id);
    if (key === undefined) throw unreadable(`PAYLOAD_ENCRYPTION_KEYS lacks the key "${id}"`);
    return key;
  }
}

const unreadable = (why: string): ApplicationFailure =>
  ApplicationFailure.retryable(
    `Cannot decrypt a payload: ${why}.`,
    SAGA_FAILURES.payloadUnreadable,
  );
