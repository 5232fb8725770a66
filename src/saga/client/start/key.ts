import { createHash } from 'node:crypto';

/** 128 bits make a collision negligible, and keep IDs far below Temporal's limit of 255 characters. */
const WORKFLOW_ID_DIGITS = 32;

/** An idempotency key with the tenant and the operation that it belongs to. */
export interface OwnedKey {
  readonly tenant: string;
  /** The operation, such as `POST:/orders`. Two operations may use the same key. */
  readonly scope: string;
  readonly key: string;
}

/** Returns a key's hex SHA-256. Lookups, logs and memos use it in place of the key. */
export function digestOf(key: string): string {
  return sha256(key);
}

/**
 * Derives a key's workflow ID. It is a hash, because Temporal displays workflow IDs and never encrypts them.
 * Each part is prefixed with its length, so tenant `a:b` with key `c` differs from tenant `a` with key `b:c`.
 */
export function workflowIdFor(prefix: string, { tenant, scope, key }: OwnedKey): string {
  const parts = [tenant, scope, key].map((part) => `${Buffer.byteLength(part)}:${part}`);
  return prefix + sha256(parts.join('')).slice(0, WORKFLOW_ID_DIGITS);
}

const sha256 = (text: string): string => createHash('sha256').update(text, 'utf8').digest('hex');
