import assert from 'node:assert/strict';
import type { WireResponse } from './wire.ts';

/** Does what the customer does on the demo service's approval page. @returns the page's status. */
export async function settlePayment(
  { json }: Pick<WireResponse, 'json'>,
  result: 'approve' | 'decline',
): Promise<number> {
  const action = json['nextAction'] as { type: string; url: string };
  assert.equal(action.type, 'redirect');
  const response = await fetch(action.url, {
    method: 'POST',
    body: new URLSearchParams({ result }),
    redirect: 'manual',
  });
  await response.arrayBuffer();
  return response.status;
}
