import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { ApplicationFailure } from '@temporalio/common';
import type { BoundSaga } from '../../src/saga/client/index.ts';
import { defineSaga } from '../../src/saga/common/index.ts';
import { sagaPlugin } from '../../src/saga/worker/index.ts';
import { expectBug } from '../support/bugs.ts';
import { taskFailureOf } from '../support/order-runs.ts';
import { anInput } from '../support/orders.ts';
import { withOwnWorkflows } from '../support/own-workflows.ts';
import { twoSteps } from '../support/saga-mistakes.ts';
import type { Activities } from '../support/saga-mistakes.ts';

describe('a user’s saga', () => {
  const results = new Map<string, string>();
  const calls: string[] = [];
  const MISTAKES = {
    repeated: /"first" is repeated or out of order/,
    'out of order': /"first" is repeated or out of order/,
    parallel:
      /called step\("second"\) while the step "first" was still running.*parallel, use saga\.all/,
    unknown: /has no step "third"/,
    uncommitted: /called compensate\(\) without commit\(\)/,
    'after the commit': /called step\("second"\) after the commit.*`afterCommit`/,
    'swallowed failure': /called commit\(\) after it had caught the failure of the step "first"/,
    bug: /our own bug/,
  };
  const note = (call: string, result?: unknown) =>
    Promise.resolve(calls.push(call)).then(() => result);

  before(async () => {
    expectBug(...Object.values(MISTAKES));
    // Without the plugin, as when a user has forgotten it.
    const activities = {
      double: ({ key, value }: { key: string; value: number }) =>
        value < 0
          ? Promise.reject(ApplicationFailure.nonRetryable('negative'))
          : note(`${key} ${value}`, 2 * value),
      reverse: () => note('reverse'),
      abortSaga: () => note('abort'),
      commitSaga: () => Promise.resolve({ decision: 'keep' }),
    };
    await withOwnWorkflows('saga-mistakes.ts', { activities }, async ({ workflow }, taskQueue) => {
      const start = (id: string) =>
        workflow.start('runBody', {
          taskQueue,
          workflowId: randomUUID(),
          args: [{ ...anInput(), id, input: id, plan: ['first', 'second'] }],
        });
      await (await start('chained')).result();
      for (const name of Object.keys(MISTAKES)) {
        const handle = await start(name);
        results.set(name, await taskFailureOf(handle));
        await handle.terminate('the test is over');
      }
    });
  });

  it('passes a step’s result to the next step', () => {
    assert.deepEqual(calls.slice(0, 2), ['chained:1 1', 'chained:2 2']);
  });

  for (const [name, message] of Object.entries(MISTAKES)) {
    it(`fails only its workflow task, and says why: ${name}`, () => {
      assert.match(results.get(name)!, message);
      assert.deepEqual(
        calls.filter((call) => call === 'abort' || call === 'reverse'),
        [],
      );
    });
  }

  it('cannot give two steps the same key', () => {
    const { first } = twoSteps.steps;

    assert.throws(
      () => defineSaga<string, Activities>()({ ...twoSteps, steps: { a: first, b: first } }),
      /"b" of runBody has the key "1", like an earlier step/,
    );
  });

  it('cannot run on a worker that lacks a compensation', () => {
    const plugin = sagaPlugin({
      sagas: [{ definition: twoSteps, options: {} } as unknown as BoundSaga],
    });

    assert.throws(
      () => plugin.configureWorker?.({ taskQueue: 'q', activities: { double: () => 0 } }),
      /"first" of runBody needs the activity reverse/,
    );
  });
});
