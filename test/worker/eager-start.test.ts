import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { Client } from '@temporalio/client';
import { NativeConnection } from '@temporalio/worker';
import type { StepExecution } from '../../src/saga/model/index.ts';
import { eagerClientOn } from '../../src/worker/eager-start.ts';
import { sharedTemporal } from '../support/temporal.ts';

describe('the eager start', () => {
  afterEach(() => mock.restoreAll());

  /** The eager starts so far: in a burst, after one more start, and after two more 2 s later. */
  async function countEagerStarts(stepExecution: StepExecution) {
    const connection = await NativeConnection.connect(await sharedTemporal());
    let nowMs = 0;
    mock.method(performance, 'now', () => nowMs);
    const client = eagerClientOn(connection, new Client({ connection }), stepExecution)()!;
    let eager = 0;
    mock.method(
      connection.workflowService,
      'startWorkflowExecution',
      (request: { requestEagerExecution?: boolean }) => {
        if (request.requestEagerExecution) eager += 1;
        const task = request.requestEagerExecution ? { eagerWorkflowTask: {} } : {};
        return Promise.resolve({ runId: 'run', ...task });
      },
    );
    const start = () =>
      client.workflow.start('none', {
        taskQueue: 'none',
        workflowId: 'none',
        requestEagerStart: true,
      });

    await Promise.all(Array.from({ length: 100 }, start));
    const inBurst = eager;
    await start();
    const afterBurst = eager;
    nowMs += 2_000;
    await start();
    await start();

    await connection.close();
    return [inBurst, afterBurst, eager];
  }

  it('leaves the starts of a burst to the task queue, and does not overtake them', async () => {
    assert.deepEqual(await countEagerStarts('regular'), [16, 16, 18]);
  });

  it('asks for an eager start of each order with local steps', async () => {
    assert.deepEqual(await countEagerStarts('local'), [100, 101, 103]);
  });

  it('avoids the worker’s connection for a minute after a start has hung on it', async () => {
    const connection = await NativeConnection.connect(await sharedTemporal());
    const eagerClient = eagerClientOn(connection, new Client({ connection }), 'regular');
    let nowMs = 0;
    mock.method(performance, 'now', () => nowMs);
    const failAfter = async (ms: number) => {
      mock.method(connection.workflowService, 'startWorkflowExecution', () => {
        nowMs += ms;
        return Promise.reject(new Error('no response'));
      });
      await assert.rejects(
        eagerClient()!.workflow.start('none', { taskQueue: 'none', workflowId: 'none' }),
      );
    };

    await failAfter(100);
    await failAfter(5_000);
    assert.equal(eagerClient(), undefined);
    nowMs += 60_000;
    assert.notEqual(eagerClient(), undefined);
    await connection.close();
  });
});
