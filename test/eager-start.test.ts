import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { NativeConnection } from '@temporalio/worker';
import { createEagerStart } from '../src/worker/eager-start.js';
import { proxyTo } from './support/proxy-to.js';
import { sharedTemporal } from './support/temporal.js';

describe('a start on the connection of the worker', () => {
  it('is avoided for a while where that has fallen silent', async () => {
    const proxy = await proxyTo(`tcp://${(await sharedTemporal()).address}`);
    const connection = await NativeConnection.connect({ address: `127.0.0.1:${proxy.port}` });
    const eager = createEagerStart();
    eager.open(connection, 'default');
    const start = async () => {
      const workflowId = randomUUID();
      const client = await eager.clientFor(workflowId);
      return client?.connection.withDeadline(Date.now() + 5_000, () =>
        client.workflow.start('none', { workflowId, taskQueue: workflowId }),
      );
    };

    const before = await start();
    proxy.silence();
    await assert.rejects(start());
    const after = await start();

    assert.ok(before !== undefined);
    assert.equal(after, undefined);
    await connection.close();
    await proxy.close();
  });
});
