import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { Client, Connection } from '@temporalio/client';
import { defineSearchAttributeKey } from '@temporalio/common';
import { NativeConnection } from '@temporalio/worker';
import { callEngine } from '../../src/saga/client/temporal/calls.ts';
import { isTransient, isUnknownToTemporal } from '../../src/saga/client/temporal/errors.ts';
import { sharedTemporal } from '../support/temporal.ts';

for (const kind of [Connection, NativeConnection]) {
  describe(`an error of the server, on a ${kind.name},`, () => {
    let client: Client;

    before(async () => {
      client = new Client({ connection: await kind.connect(await sharedTemporal()) });
    });
    after(() => client.connection.close());

    const start = (options: object) =>
      client.workflow.start('unused', {
        taskQueue: 'unused',
        workflowId: randomUUID(),
        ...options,
      });

    it('means that Temporal is unavailable, if it is about a new search attribute', async () => {
      const key = defineSearchAttributeKey('NotYetKnown', 'KEYWORD');

      await assert.rejects(
        callEngine(client, () => start({ typedSearchAttributes: [{ key, value: 'a' }] })),
        { name: 'EngineUnavailable' },
      );
    });

    it('is final for any other invalid request', async () => {
      await assert.rejects(
        start({ workflowId: 'a'.repeat(5_000) }),
        (error) => !isTransient(error),
      );
    });

    it('is recognized if the SDK does not wrap it', async () => {
      const request = { namespace: 'default', execution: { workflowId: randomUUID() } };

      await assert.rejects(
        client.workflowService.describeWorkflowExecution(request),
        isUnknownToTemporal,
      );
    });
  });
}
