import assert from 'node:assert/strict';
import type { Client } from '@temporalio/client';
import { deleteWorkflow } from '../../support/delete-workflow.ts';
import { NOTHING, ORDER, SOLD_OUT } from '../../faults/orders.ts';
import { loseWorkflow } from '../../support/background.ts';
import { heal } from '../../support/heal.ts';
import { ended, held } from '../../support/money.ts';
import { resend, place } from '../../support/placed.ts';
import { resetToStart } from '../../support/reset.ts';
import { shortTimeoutStack } from '../../support/stack.ts';
import type { RunningStack } from '../../support/stack.ts';
import { until } from '../../support/until.ts';
import { bytesOf } from '../../support/wire.ts';

const INTERRUPTIONS: Record<string, (client: Client, workflowId: string) => Promise<unknown>> = {
  terminated: (client, workflowId) => client.workflow.getHandle(workflowId).terminate(),
  cancelled: (client, workflowId) => client.workflow.getHandle(workflowId).cancel(),
  reset: resetToStart,
  deleted: deleteWorkflow,
};

describe('guarantee: an operator cannot lose or double a refund', () => {
  let stack: RunningStack;

  before(async () => {
    stack = await shortTimeoutStack();
  });
  afterEach(() => heal(stack));

  for (const target of ['workflow', 'repair'] as const) {
    for (const [what, interrupt] of Object.entries(INTERRUPTIONS)) {
      it(`refunds once when the ${target} is ${what} mid-refund`, async () => {
        await stack.payment.faults([{ operation: 'refund', fault: 'drop-after' }]);
        const order = target === 'repair' ? await terminatedOrder() : await place(stack, SOLD_OUT);
        const { orderId, sagaId } = order;
        await until(async () => (await stack.payment.kinds(orderId)).includes('refund'));

        await interrupt(stack.temporal, target === 'repair' ? `repair-${orderId}` : sagaId);
        await heal(stack);

        assert.equal(await ended(stack, orderId), 'cancelled');
        assert.deepEqual(await stack.payment.kinds(orderId), ['charge', 'refund']);
        assert.deepEqual(await held(stack, orderId), NOTHING);
        const { status, json } = await resend(stack, order, 'wait=60');
        const skus = target === 'workflow' ? ['SOLD-OUT'] : undefined;
        assert.deepEqual([status, json['skus']], [422, skus]);
      });
    }
  }

  it('replays finished orders whose workflows were deleted', async () => {
    const replays = async (body: object, kinds: string[]) => {
      const order = await place(stack, body);
      const first = await resend(stack, order, 'wait=60');
      await stack.temporal.workflow.result(order.sagaId);

      await loseWorkflow(stack.temporal, order.sagaId);

      assert.deepEqual(bytesOf(await resend(stack, order, 'wait=60')), bytesOf(first));
      assert.deepEqual(await stack.payment.kinds(order.orderId), kinds);
    };
    await Promise.all([replays(ORDER, ['charge']), replays(SOLD_OUT, ['charge', 'refund'])]);
  });

  async function terminatedOrder() {
    await stack.inventory.faults([{ operation: 'reserve', fault: 'drop-after' }]);
    const order = await place(stack, ORDER);
    await until(async () => (await stack.inventory.kinds(order.orderId)).includes('reserve'));
    await stack.temporal.workflow.getHandle(order.sagaId).terminate();
    return order;
  }
});
