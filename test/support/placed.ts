import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import type { RunningStack, WireResponse } from './stack.ts';
import { retried } from './wire.ts';

/** What a client needs to repeat an order's request. */
export interface Placed {
  readonly key: string;
  readonly body: object;
  readonly orderId: string;
  readonly sagaId: string;
}

type Api = Pick<RunningStack, 'post'>;

/** Places an order under a new key, without waiting for its end. */
export async function place(stack: Api, body: object): Promise<Placed> {
  const key = randomUUID();
  const headers = { prefer: 'respond-async' };
  const { json, status } = await retried(() => stack.post(body, { key, headers }));
  assert.equal(status, 202, JSON.stringify(json));
  return { key, body, orderId: String(json['orderId']), sagaId: String(json['sagaId']) };
}

/** Repeats the request of an order. */
export function resend(stack: Api, { key, body }: Placed, prefer: string): Promise<WireResponse> {
  return stack.post(body, { key, headers: { prefer } });
}
