/** The options `--key` and `--wait` of `submit` and `refund`. */
import { randomUUID } from 'node:crypto';
import type { OrderSaga, WriteOptions, WriteResult } from '../../client/index.ts';
import { ask } from './shop.ts';
import type { Api } from './shop.ts';

export interface KeyedOptions {
  /** The Idempotency-Key. Default: a new one. */
  readonly key?: string;
  /** How many seconds to wait for the outcome; 0 for not at all. */
  readonly wait: number;
}

/** @throws CommandFailure if the write has no result. */
export async function withKey<Result>(
  api: Api,
  { key: given, wait }: KeyedOptions,
  write: (shop: OrderSaga, options: WriteOptions) => Promise<Result>,
): Promise<{ readonly key: string; readonly result: Result }> {
  const key = given ?? randomUUID();
  // The key is printed first, because the user needs the key to repeat the request if the response is lost.
  if (given === undefined) api.terminal.note(`Idempotency-Key: ${key}`);
  if (wait > 0) api.terminal.note(`Waiting for the outcome, ${wait} s at most …`);
  const keyed = { idempotencyKey: key.trim(), waitSeconds: wait };
  const result = await ask(api, (shop, options) => write(shop, { ...options, ...keyed }), {
    repeatHint: `To repeat it safely, run the same command with --key ${key}`,
  });
  return { key, result };
}

/** What `--json` prints. */
export const keyedJson = (key: string, { replayed, lastResponse }: WriteResult): object => ({
  key,
  httpStatus: lastResponse.status,
  replayed,
  answer: lastResponse.json,
});
