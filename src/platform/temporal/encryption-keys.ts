import type { Variables } from '../config/variables.ts';

const KEY_BYTES = 32;

export interface EncryptionKeys {
  /** The id of the key that encrypts. Undefined if new payloads stay in plain text. */
  readonly current: string | undefined;
  readonly byId: ReadonlyMap<string, Buffer>;
}

/** Reads `id:base64` pairs, which may follow `none`. No message repeats a key. */
export function readEncryptionKeys({ text, reject }: Variables, name: string): EncryptionKeys {
  const entries = (text(name) ?? '').split(',').flatMap((entry) => entry.trim() || []);
  const isDecryptOnly = entries[0]?.toLowerCase() === 'none';
  const byId = new Map<string, Buffer>();
  for (const [index, entry] of entries.entries()) {
    if (index === 0 && isDecryptOnly) continue;
    const [, id, base64 = ''] = /^([\w.-]{1,64}):([\w+/-]+={0,2})$/.exec(entry) ?? [];
    const key = Buffer.from(base64, 'base64');
    const fail = (why: string): void => reject(`${name}: entry ${index + 1} ${why}.`);
    if (id === undefined) fail('must be id:base64, with an id of 1–64 of A–Z a–z 0–9 . _ -');
    else if (key.length !== KEY_BYTES) {
      fail(`has ${key.length} bytes, not ${KEY_BYTES}. Make a key with "openssl rand -base64 32"`);
    } else if (byId.has(id)) fail('has the id of an earlier one');
    else byId.set(id, key);
  }
  return { current: isDecryptOnly ? undefined : [...byId.keys()][0], byId };
}
