import assert from 'node:assert/strict';
import { ServiceError } from '@temporalio/client';
import type { Client } from '@temporalio/client';
import { EngineUnavailable } from '../../../src/saga/client/index.ts';
import { callEngine } from '../../../src/saga/client/temporal/calls.ts';

const CLIENT = {
  connection: { withDeadline: (_deadline: number, call: () => unknown) => call() },
} as unknown as Client;

/** Makes a call that Temporal rejects with a gRPC code. */
const rejected = (code: number, details: string): Promise<unknown> => {
  const cause = Object.assign(new Error(details), { code, details, metadata: {} });
  return callEngine(CLIENT, () => Promise.reject(new ServiceError('Failed', { cause })));
};

describe('a call that Temporal rejects', () => {
  it('may be repeated if the namespace is active in another cluster', () =>
    assert.rejects(
      rejected(
        9,
        'Namespace: orders is active in cluster: b, while current cluster a is a standby.',
      ),
      EngineUnavailable,
    ));

  it('fails permanently if the request itself is wrong', () =>
    assert.rejects(rejected(3, 'WorkflowId is not set on request.'), ServiceError));
});
