import { randomUUID } from 'node:crypto';
import type { ApiResponse } from '../client/http.js';
import { callApi } from './api.js';
import type { Api } from './api.js';
import type { Terminal } from './terminal.js';

export interface KeyedOptions {
  /** The Idempotency-Key. Default: a new one. */
  readonly key?: string;
  /** How many seconds to wait for the outcome; 0 for not at all. */
  readonly wait: number;
}

export interface KeyedResponse extends ApiResponse {
  readonly key: string;
  readonly isReplayed: boolean;
}

/** Posts an order or a refund under its idempotency key. @throws CommandFailure if no response comes. */
export async function postOnce(
  api: Api,
  terminal: Terminal,
  { path, body }: { readonly path: string; readonly body: object },
  { key: given, wait }: KeyedOptions,
): Promise<KeyedResponse> {
  const key = given ?? randomUUID();
  // Printed first, because the user needs the key to repeat the request if the response is lost.
  if (given === undefined) terminal.note(`Idempotency-Key: ${key}`);
  if (wait > 0) terminal.note(`Waiting for the outcome, ${wait} s at most …`);
  const response = await callApi(api, path, {
    method: 'POST',
    body,
    headers: { 'idempotency-key': key, prefer: wait > 0 ? `wait=${wait}` : 'respond-async' },
    waitSeconds: wait,
    repeatHint: `To repeat it safely, run the same command with --key ${key}`,
  });
  return { ...response, key, isReplayed: response.headers.get('idempotent-replayed') === 'true' };
}

/** What `--json` prints. */
export const keyedJson = ({ key, status, isReplayed, json }: KeyedResponse): object => ({
  key,
  httpStatus: status,
  replayed: isReplayed,
  answer: json,
});
