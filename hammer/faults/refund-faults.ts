/** Faults for the workflows of refunds and webhook deliveries. */
import type { WorkflowHandle } from '@temporalio/client';
import type { ServiceFault } from '../../test/support/downstream.js';
import type { RefundKey } from '../refund-clients.js';
import { readRefunds } from '../refund-operator.js';
import { tryUntil, until } from '../../test/support/until.js';
import type { FaultContext, PlannedFault } from './fault.js';
import { resetWorkflow } from './workflows.js';

/** Covers the outages of a worker or a service that other lanes cause. */
const TIMEOUT_MS = 20_000;

/** The call takes effect, but its response arrives after the attempt's timeout. */
const LATE_RESPONSE = { fault: 'delay-after', delayMs: 3_000 } as const;

interface RunningRefund {
  readonly orderId: string;
  readonly refundId: string;
  readonly key: RefundKey;
}

type Act = (context: FaultContext, refund: RunningRefund) => Promise<unknown>;

/** Takes it from the refund's link, because visibility may list a workflow only after it has closed. */
async function workflowIdOf({ product }: FaultContext, refund: RunningRefund): Promise<string> {
  let link = '';
  const isRead = async (): Promise<boolean> => {
    const refunds = await readRefunds(product, `/orders/${refund.orderId}/refunds`);
    link = refunds?.find(({ refundId }) => refundId === refund.refundId)?.temporalUi ?? '';
    return link !== '';
  };
  await until(isRead, TIMEOUT_MS, `${refund.refundId} is listed`);
  return decodeURIComponent(link.slice(link.lastIndexOf('/') + 1));
}

const terminate: Act = async (context, refund) =>
  context.temporal.workflow.getHandle(await workflowIdOf(context, refund)).terminate('the hammer');

const reset: Act = async (context, refund) =>
  resetWorkflow(context.temporal, await workflowIdOf(context, refund), context.random);

const interruptRepair: Act = async (context, refund) => {
  await terminate(context, refund);
  const repair = context.temporal.workflow.getHandle(`repair-${refund.refundId}`);
  const exists = (): Promise<boolean> => repair.describe().then(Boolean, () => false);
  await until(exists, TIMEOUT_MS, `${repair.workflowId} has started`);
  await interrupt(context, repair);
};

const untilStuck: Act = ({ product }, { orderId }) => {
  const isStuck = async (): Promise<boolean> => {
    const [refund] = (await readRefunds(product, `/orders/${orderId}/refunds`)) ?? [];
    return refund?.needsAttention === true;
  };
  return until(isStuck, TIMEOUT_MS, `the refund of ${orderId} needs an operator`);
};

/** Refunds the whole order at the provider, which must then reject a refund that the API has admitted. */
const overtake: Act = async ({ clients, payment }, { orderId, key }) => {
  await clients.refunds.refundOutside(orderId, key.order.body.amount);
  await payment.set([]);
  // The first request got a 202. Overtime goes on until a client has seen the rejection.
  await clients.refunds.replay(key, TIMEOUT_MS);
};

/** By lane. */
export const REFUND_FAULTS = {
  payment: [
    duringRefund('reset:mid-refund', { ...LATE_RESPONSE, operation: 'refund' }, reset),
    duringRefund(
      'interrupt:refund-repair',
      { ...LATE_RESPONSE, operation: 'refund' },
      interruptRepair,
    ),
    duringRefund(
      'stuck:refund',
      { operation: 'refund', fault: 'error-before', status: 400 },
      untilStuck,
    ),
    duringRefund(
      'overtake:refund',
      { operation: 'refund', fault: 'error-before', status: 503 },
      overtake,
    ),
  ],
  inventory: [
    duringRefund('terminate:mid-restock', { operation: 'release', fault: 'hold' }, terminate),
  ],
  servers: [
    onNewestRun('reset:ended-refund', 'refundOrder', 'Completed', ({ temporal, random }, run) =>
      resetWorkflow(temporal, run.workflowId, random),
    ),
    onNewestRun('terminate:webhook', 'deliverWebhook', 'Running', (_context, run) =>
      run.terminate('the hammer'),
    ),
  ],
};

function interrupt({ temporal, random }: FaultContext, run: WorkflowHandle): Promise<unknown> {
  return random.pick<() => Promise<unknown>>([
    () => run.terminate('the hammer'),
    () => run.cancel(),
    () => resetWorkflow(temporal, run.workflowId, random),
  ])();
}

/** Refunds a confirmed order, and acts while `fault` keeps one of the refund's calls from ending. */
function duringRefund(name: string, fault: ServiceFault, act: Act): PlannedFault {
  return {
    name,
    cause: async (context) => {
      const { orders, refunds } = context.clients;
      const changed = new Set(context.product.stripe?.changedOrders());
      const order = orders.findLast(
        ({ planned, final, orderIds }) =>
          final?.status === 201 &&
          planned.isPlain &&
          !planned.refunds &&
          ![...orderIds].some((id) => refunds.keys.has(id) || changed.has(id)),
      );
      const [orderId] = order?.orderIds ?? [];
      if (order === undefined || orderId === undefined) return;
      const restock = fault.operation === 'release';
      const control = restock ? context.inventory : context.payment;
      if (!(await control.set([{ ...fault, orderId }]))) return;
      // A provider would reject a second full refund, and so hide it. A second third goes through.
      const amount = Math.ceil(order.planned.body.amount / 3);
      const key = refunds.newKey(
        orderId,
        order.planned,
        restock && context.random.chance(0.5) ? { restock } : { restock, amount },
      );
      const isCalled = async (): Promise<boolean> => {
        if (key.refundId === undefined) await refunds.request(key, 'respond-async');
        const calls = await control.calls();
        return calls.some((call) => call.orderId === orderId && call.operation === fault.operation);
      };
      try {
        if (!(await tryUntil(isCalled, TIMEOUT_MS, 200)) || key.refundId === undefined) return;
        await context.markStart();
        await act(context, { orderId, refundId: key.refundId, key });
      } finally {
        await control.set([]);
        await control.release();
      }
    },
  };
}

function onNewestRun(
  name: string,
  type: string,
  status: string,
  act: (context: FaultContext, run: WorkflowHandle) => Promise<unknown>,
): PlannedFault {
  const query = `WorkflowType = '${type}' and ExecutionStatus = '${status}'`;
  return {
    name,
    cause: async (context) => {
      const { workflow } = context.temporal;
      // Visibility lags, so a run may have closed since. Then the next one is tried.
      const hasActed = async (): Promise<boolean> => {
        for await (const { workflowId } of workflow.list({ query, pageSize: 20 })) {
          if (
            await act(context, workflow.getHandle(workflowId)).then(
              () => true,
              () => false,
            )
          )
            return true;
        }
        return false;
      };
      if (await tryUntil(hasActed, TIMEOUT_MS, 500)) await context.markStart();
    },
  };
}
