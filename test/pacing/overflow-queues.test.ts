import assert from 'node:assert/strict';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { ActivitySlotInfo, CustomSlotSupplier, TunerHolder } from '@temporalio/worker';
import { createOverflowQueues, isExpectedWarning } from '../../src/pacing/overflow-queues.ts';

describe('an overflow queue', () => {
  it('stops polling while 300 tasks run, and goes on when one ends', async () => {
    const queues = createOverflowQueues('orders');
    queues.add('PAYMENT', { url: 'http://payment', token: undefined });
    const tuner = queues.workerOptions({ taskQueue: 'orders' })[0]!.tuner as TunerHolder;
    const slots = tuner.activityTaskSlotSupplier as CustomSlotSupplier<ActivitySlotInfo>;
    const reserve = () => slots.reserveSlot({} as never, new AbortController().signal);
    const slotInfo = { type: 'activity', activityType: 'chargePayment' } as const;
    for (let count = 0; count < 300; count += 1)
      slots.markSlotUsed({ slotInfo, permit: await reserve() });
    const polling = reserve().then(() => 'polls');
    const state = () => Promise.race([polling, nextTurn('waits')]);

    // A poll that got no task frees nothing.
    slots.releaseSlot({ permit: {} });
    assert.equal(await state(), 'waits');

    slots.releaseSlot({ slotInfo, permit: {} });
    assert.equal(await state(), 'polls');
  });

  it('is expected to have no workflows, unlike the main queue', () => {
    const warning = 'No workflows registered, not polling for workflow tasks';
    const overflow = { taskQueue: 'orders/overflow/payment' };

    assert.equal(isExpectedWarning(warning, overflow), true);
    assert.equal(isExpectedWarning(warning, { taskQueue: 'orders' }), false);
    assert.equal(isExpectedWarning('Activity failed', overflow), false);
  });
});
