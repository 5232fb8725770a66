/** Faults for the workflows of refunds and webhook deliveries. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { WorkflowHandle } from '@temporalio/client';
import type { FaultControl, Operation, ServiceFault } from '../../test/support/downstream.ts';
import { sum } from '../checks/facts.ts';
import { IN_FLIGHT_MS } from '../checks/held-calls.ts';
import type { ClientOrder } from '../clients.ts';
import type { RefundKey } from '../refund-clients.ts';
import { readRefunds } from '../refund-operator.ts';
import { tryUntil, until } from '../../test/support/until.ts';
import type { FaultContext, PlannedFault } from './fault.ts';
import { resetWorkflow } from './workflows.ts';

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

/** Staff refund 80% while a return of a third is in flight. The provider rejects it, so 20% and the goods stay open. */
const overtake: Act = async ({ clients, payment }, { orderId, key }) => {
  await clients.refunds.refundOutside(orderId, Math.ceil(key.order.body.amount * 0.8));
  await payment.set([]);
  await payment.release();
  // The first request got a 202. Overtime goes on until a client has seen the rejection.
  await clients.refunds.replay(key, IN_FLIGHT_MS);
};

/** Staff refund a tenth while a call is in flight. Both are paid, so the order is overpaid. */
const refundMeanwhile: Act = ({ clients }, { orderId, key }) =>
  clients.refunds.refundOutside(orderId, Math.ceil(key.order.body.amount / 10));

/** The shares of an order that its client asks for, and how much staff refund for their sum. */
const BESIDE = [
  ['Dashboard refunds of a part of an unsent refund', [0.3], 0.4],
  ['Dashboard refunds of the sum of two unsent refunds', [0.2, 0.1], 1],
  ['Dashboard refunds of more than an unsent refund', [0.2], 1.5],
  ['Dashboard refunds of a part of an unsent refund', [0.3], 0.7],
  // The unsent refund then no longer fits.
  ['Dashboard refunds of more than an unsent refund', [0.3], 2.8],
] as const;

/**
 * Rejects every refund and compensation, so that they need an operator. For some orders the service is down instead, so
 * their calls go on by themselves. Meanwhile staff refund other amounts at the provider.
 */
const refundBeside: PlannedFault = {
  name: 'dashboard:unsent-refunds',
  cause: async (context) => {
    const { clients, payment, random } = context;
    const orders = unrefundedOrders(context).slice(-BESIDE.length);
    if (orders.length < BESIDE.length) return;
    const rejects = { operation: 'refund', fault: 'error-before', status: 400 } as const;
    const outages = orders
      .filter(() => random.chance(0.4))
      .map(({ orderId }) => ({ ...rejects, status: 503, orderId }));
    const play = async ({ orderId, planned }: UnrefundedOrder, index: number): Promise<void> => {
      const [action, shares, factor] = BESIDE[index] ?? BESIDE[0];
      const amounts = shares.map((share) => Math.ceil(planned.body.amount * share));
      const keys = amounts.map((amount) =>
        clients.refunds.newKey(orderId, planned, { restock: amounts.length === 1, amount }),
      );
      if (!(await untilCalled(context, payment, keys, 'refund'))) return;
      // Stripe's times are in seconds, and the checker must know that the requests came first.
      await sleep(1_000);
      if (await clients.refunds.refundOutside(orderId, Math.ceil(sum(amounts) * factor)))
        context.markAction(action, orderId);
    };
    try {
      if (!(await payment.set([...outages, rejects]))) return;
      await context.markStart();
      await Promise.all(orders.map(play));
      // A refund that is sent after this cannot have been in flight.
      await sleep(IN_FLIGHT_MS + 1_000);
    } finally {
      await payment.set([]);
    }
  },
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
    duringRefund('overtake:refund', { operation: 'refund', fault: 'hold' }, overtake),
    duringRefund('dashboard:mid-refund', { operation: 'refund', fault: 'hold' }, refundMeanwhile),
    refundBeside,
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

type UnrefundedOrder = Pick<ClientOrder, 'planned'> & { readonly orderId: string };

/** The confirmed orders whose money nobody has touched, oldest first. */
function unrefundedOrders({ clients, product }: FaultContext): UnrefundedOrder[] {
  const changed = new Set(product.stripe?.changedOrders());
  return clients.orders.flatMap(({ planned, final, orderIds: [orderId] }) => {
    if (orderId === undefined || final?.status !== 201 || !planned.isPlain) return [];
    const isTouched =
      planned.refunds ?? (clients.refunds.keys.has(orderId) || changed.has(orderId));
    return isTouched ? [] : { orderId, planned };
  });
}

/** Requests the refunds of one order. @returns whether all are admitted, and the service has got a call for that order. */
function untilCalled(
  { clients }: FaultContext,
  control: FaultControl,
  keys: readonly RefundKey[],
  operation: Operation,
): Promise<boolean> {
  const unknown = (): RefundKey[] => keys.filter(({ refundId }) => refundId === undefined);
  const isCalled = async (): Promise<boolean> => {
    for (const key of unknown()) await clients.refunds.request(key, 'respond-async');
    const calls = await control.calls();
    return calls.some((call) => call.orderId === keys[0]?.orderId && call.operation === operation);
  };
  return tryUntil(async () => (await isCalled()) && unknown().length === 0, TIMEOUT_MS, 100);
}

/** Refunds a confirmed order, and acts while `fault` keeps one of the refund's calls from ending. */
function duringRefund(name: string, fault: ServiceFault, act: Act): PlannedFault {
  return {
    name,
    cause: async (context) => {
      const order = unrefundedOrders(context).at(-1);
      if (order === undefined) return;
      const { orderId } = order;
      const isOfStock = fault.operation === 'release';
      const restock = isOfStock || act === overtake;
      const control = isOfStock ? context.inventory : context.payment;
      if (!(await control.set([{ ...fault, orderId }]))) return;
      // A provider would reject a second full refund, and so hide it. A second third goes through.
      const amount = Math.ceil(order.planned.body.amount / 3);
      const key = context.clients.refunds.newKey(
        orderId,
        order.planned,
        isOfStock && context.random.chance(0.5) ? { restock } : { restock, amount },
      );
      try {
        const isCalled = await untilCalled(context, control, [key], fault.operation);
        if (!isCalled || key.refundId === undefined) return;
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
