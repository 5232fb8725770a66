import { setTimeout as sleep } from 'node:timers/promises';
import type { Operation, SeenCall, ServiceFault } from '../../test/support/downstream.ts';
import { readOrder } from '../refund-operator.ts';
import type { LinkName, Role } from '../product.ts';
import { tryUntil } from '../../test/support/until.ts';
import type { FaultContext, PlannedFault } from './fault.ts';
import { REFUND_FAULTS } from './refund-faults.ts';
import type { Disturbance } from '../../test/support/tcp-proxy.ts';
import { deleteWorkflow } from '../../test/support/delete-workflow.ts';
import { hasLostTask, resetWorkflow, workflowOf } from './workflows.ts';

export type LaneName = keyof typeof LANES;

/** How long to wait for a call of the targeted operation. */
const CALL_TIMEOUT_MS = 8_000;

/** How long to wait for a step to fail: its deadline, plus any worker outages. */
const STEP_FAILURE_TIMEOUT_MS = 30_000;

/** How long to wait for released calls to take effect or be rejected. */
const RELEASED_CALL_TIMEOUT_MS = 2_000;

/** How long to wait for a workflow task to time out, which takes five seconds. */
const LOST_TASK_TIMEOUT_MS = 7_000;

type Service = 'payment' | 'inventory';

/** The call takes effect, but its response arrives after the attempt's timeout. */
const LATE_RESPONSE: ServiceFault = { operation: 'reserve', fault: 'delay-after', delayMs: 3_000 };
const LATE_CHARGE_RESPONSE: ServiceFault = { ...LATE_RESPONSE, operation: 'charge' };

const terminate = ({ temporal }: FaultContext, workflowId: string): Promise<unknown> =>
  temporal.workflow.getHandle(workflowId).terminate('the hammer');

/** All faults, in lanes. Faults that would interfere with each other share a lane. */
export const LANES = {
  payment: [
    failNextCalls('payment', { operation: 'charge', fault: 'error-before', status: 500, times: 2 }),
    failNextCalls('payment', { operation: 'charge', fault: 'error-before', status: 503, times: 1 }),
    failNextCalls('payment', { operation: 'charge', fault: 'drop-before', times: 2 }),
    failNextCalls('payment', { operation: 'charge', fault: 'drop-after', times: 2 }),
    failNextCalls('payment', {
      operation: 'charge',
      fault: 'delay-after',
      delayMs: 1_700,
      times: 2,
    }),
    holdAndRelease('payment', 'charge'),
    failNextCalls('payment', { operation: 'refund', fault: 'error-before', status: 500, times: 1 }),
    failNextCalls('payment', { operation: 'refund', fault: 'drop-after', times: 1 }),
    holdAndRelease('payment', 'refund'),
    poison('payment', 'refund'),
    lateStep('payment', 'charge'),
    lostReplies('payment', 'charge'),
    lostReplies('payment', 'capture'),
    holdAndRelease('payment', 'capture'),
    ...REFUND_FAULTS.payment,
    interfere('terminate', 'payment', LATE_CHARGE_RESPONSE, terminate),
    interruptRepair(),
    kill('payment'),
    pause('payment', 1_500, 3_000),
    disturb('workers-payment', 'cut', 2_000),
    disturb('workers-payment', 'lose-replies', 2_000),
    disturb('workers-payment', 'slow', 2_500),
  ],
  inventory: [
    failNextCalls('inventory', {
      operation: 'reserve',
      fault: 'error-before',
      status: 429,
      times: 2,
    }),
    failNextCalls('inventory', { operation: 'reserve', fault: 'drop-after', times: 2 }),
    failNextCalls('inventory', {
      operation: 'reserve',
      fault: 'delay-after',
      delayMs: 1_700,
      times: 1,
    }),
    lateStep('inventory', 'reserve'),
    lostReplies('inventory', 'reserve'),
    compensateUnder('release lost', { operation: 'release', fault: 'drop-after', times: 1 }),
    compensateUnder('release held', { operation: 'release', fault: 'hold', times: 1 }),
    compensateUnder('nothing', undefined),
    compensationOutage(),
    loseTask(),
    interfere('terminate', 'inventory', { operation: 'reserve', fault: 'hold' }, terminate),
    interfere('cancel-workflow', 'inventory', LATE_RESPONSE, ({ temporal }, workflowId) =>
      temporal.workflow.getHandle(workflowId).cancel(),
    ),
    interfere('reset', 'inventory', LATE_RESPONSE, ({ temporal, random }, workflowId) =>
      resetWorkflow(temporal, workflowId, random),
    ),
    ...REFUND_FAULTS.inventory,
    kill('inventory'),
    pause('inventory', 1_500, 3_000),
    disturb('workers-inventory', 'stall', 2_500),
    disturb('workers-inventory', 'truncate', 2_000),
  ],
  apis: [
    kill('api'),
    kill('api2'),
    pause('api', 1_500, 3_000),
    pause('api2', 2_000, 6_500),
    stop('api'),
    disturb('api2-postgres', 'cut', 3_000),
    disturb('api2-postgres', 'stall', 3_000),
    // Longer than the API waits for Temporal: it returns 503 and keeps the idempotency record.
    disturb('api2-temporal', 'cut', 6_500),
    disturb('api2-temporal', 'stall', 7_000),
  ],
  workers: [
    kill('worker'),
    kill('worker2'),
    // Can exceed the heartbeat and workflow task timeouts, so the other worker takes over.
    pause('worker', 2_000, 6_500),
    pause('worker2', 6_000, 7_500),
    stop('worker2'),
    disturb('worker2-temporal', 'cut', 4_000),
    disturb('worker2-temporal', 'stall', 6_000),
    disturb('worker2-postgres', 'cut', 3_000),
  ],
  servers: [
    restartPostgres(),
    kill('temporal'),
    pause('temporal', 2_000, 4_000),
    swizzle(),
    resetClosed(),
    ...REFUND_FAULTS.servers,
  ],
} as const satisfies Readonly<Record<string, readonly PlannedFault[]>>;

/** Injects a fault into the next calls of any order. */
function failNextCalls(service: Service, fault: ServiceFault): PlannedFault {
  const status = fault.status === undefined ? '' : ` ${fault.status}`;
  return {
    name: `${fault.fault}${status}:${fault.operation}`,
    cause: async (context) => {
      const control = context[service];
      if (!(await control.set([fault]))) return;
      if (await control.usedUp(CALL_TIMEOUT_MS)) await context.markStart();
      await control.calls();
      await control.set([]);
    },
  };
}

/** Holds a call, so that it can take effect after its attempt has timed out. */
function holdAndRelease(service: Service, operation: Operation): PlannedFault {
  return {
    name: `hold:${operation}`,
    cause: async (context) => {
      const control = context[service];
      if (!(await control.set([{ operation, fault: 'hold', times: 1 }]))) return;
      if (await control.usedUp(CALL_TIMEOUT_MS)) {
        await context.markStart();
        await sleep(context.random.between(500, 3_000));
      }
      await control.set([]);
      await control.release();
      await control.calls();
    },
  };
}

/** Rejects a compensation, so that it needs an operator. */
function poison(service: Service, operation: Operation): PlannedFault {
  return {
    name: `poison:${operation}`,
    cause: async (context) => {
      const control = context[service];
      const fault = { operation, fault: 'error-before', status: 400 } as const;
      const orderId = await control.catchOrder(fault, CALL_TIMEOUT_MS);
      if (orderId === undefined) return;
      await context.markStart();
      // The operator's first retry may hit the fault again.
      await sleep(context.random.between(0, 4_000));
      await control.set([]);
    },
  };
}

/**
 * Holds every attempt of one order's step until the order is compensated, then delivers them all.
 */
function lateStep(service: Service, operation: 'charge' | 'reserve'): PlannedFault {
  const isRejected = ({ effect, status }: SeenCall): boolean => !effect && status === 409;
  return failUntilDeadline('late', service, { operation, fault: 'hold' }, isRejected);
}

/** Every attempt takes effect but loses its response, so the order fails a step that succeeded. */
function lostReplies(service: Service, operation: 'charge' | 'capture' | 'reserve'): PlannedFault {
  const tookEffect = ({ effect }: SeenCall): boolean => effect;
  return failUntilDeadline('lost-replies', service, { operation, fault: 'drop-after' }, tookEffect);
}

/**
 * Counts as a miss if the order ends for another reason, or if none of its calls is the expected
 * one.
 */
function failUntilDeadline(
  what: string,
  service: Service,
  fault: ServiceFault,
  isExpected: (call: SeenCall) => boolean,
): PlannedFault {
  return {
    name: `${what}:${fault.operation}`,
    cause: async (context) => {
      const control = context[service];
      const orderId = await control.catchOrder(fault, CALL_TIMEOUT_MS);
      if (orderId === undefined) return;
      await context.markStart();
      let reason: string | null | undefined;
      const hasEnded = async (): Promise<boolean> => {
        const order = await readOrder(context.product, orderId);
        reason = order?.reason;
        return order?.status === 'cancelled' || order?.status === 'confirmed';
      };
      await tryUntil(hasEnded, STEP_FAILURE_TIMEOUT_MS, 200);
      await control.set([]);
      await control.release();
      const isSeen = await tryUntil(
        async () =>
          (await control.calls()).some((call) => call.orderId === orderId && isExpected(call)),
        RELEASED_CALL_TIMEOUT_MS,
      );
      const step = fault.operation === 'capture' ? 'capture' : service;
      if (reason !== `${step}-unavailable` || !isSeen) context.markMissed();
    },
  };
}

/** Cancels an order during its reservation, so that it must release, optionally under a fault. */
function compensateUnder(what: string, fault: ServiceFault | undefined): PlannedFault {
  return {
    name: `cancel-late:${what}`,
    cause: async (context) => {
      const { inventory, clients } = context;
      const orderId = await inventory.catchOrder(LATE_RESPONSE, CALL_TIMEOUT_MS);
      if (orderId !== undefined) {
        const faults = fault === undefined ? [] : [{ ...fault, orderId }];
        await inventory.set([{ ...LATE_RESPONSE, orderId }, ...faults]);
        await context.markStart();
        const tenant = clients.orders.find((order) => order.orderIds.has(orderId))?.planned.tenant;
        if (tenant !== undefined) await clients.cancel(tenant, orderId);
        else await cancelWorkflow(context, orderId);
        await tryUntil(() => hasEndedOrIsStuck(context, orderId), STEP_FAILURE_TIMEOUT_MS, 200);
        await sleep(context.random.between(200, 1_500));
      }
      await inventory.set([]);
      await inventory.release();
    },
  };
}

/** Fails one order's compensation until the order needs an operator. */
function compensationOutage(): PlannedFault {
  return {
    name: 'undo-outage:release',
    cause: async (context) => {
      const { inventory } = context;
      const orderId = await inventory.catchOrder(LATE_RESPONSE, CALL_TIMEOUT_MS);
      if (orderId !== undefined) {
        const outage = { operation: 'release', fault: 'error-before', status: 500 } as const;
        await inventory.set([
          { ...LATE_RESPONSE, orderId },
          { ...outage, orderId },
        ]);
        await context.markStart();
        await cancelWorkflow(context, orderId);
        const needsOperator = async (): Promise<boolean> =>
          /needs_attention|cancelled|confirmed/.test(
            (await readOrder(context.product, orderId))?.status ?? '',
          );
        await tryUntil(needsOperator, STEP_FAILURE_TIMEOUT_MS, 300);
      }
      await inventory.set([]);
    },
  };
}

/** Acts on an order's workflow while one of its calls is in flight. */
function interfere(
  what: string,
  service: Service,
  fault: ServiceFault,
  act: (context: FaultContext, workflowId: string) => Promise<unknown>,
): PlannedFault {
  return {
    name: `${what}:mid-${fault.operation}`,
    cause: async (context) => {
      const control = context[service];
      const orderId = await control.catchOrder(fault, CALL_TIMEOUT_MS);
      if (orderId !== undefined) {
        await context.markStart();
        context.markTarget(orderId);
        await act(context, await sagaOf(context, orderId));
        await sleep(context.random.between(0, 3_000));
      }
      await control.set([]);
      await control.release();
    },
  };
}

/** Terminates an order mid-charge, then terminates, cancels, resets or deletes its repair mid-refund. */
function interruptRepair(): PlannedFault {
  return {
    name: 'interrupt:repair',
    cause: async (context) => {
      const { payment, temporal, random } = context;
      const orderId = await payment.catchOrder(LATE_CHARGE_RESPONSE, CALL_TIMEOUT_MS);
      if (orderId === undefined) return;
      const repair = temporal.workflow.getHandle(`repair-${orderId}`);
      const interrupt = random.pick<() => Promise<unknown>>([
        () => terminate(context, repair.workflowId),
        () => repair.cancel(),
        () => resetWorkflow(temporal, repair.workflowId, random),
        () => deleteWorkflow(temporal, repair.workflowId),
      ]);
      const isRefunding = async (): Promise<boolean> =>
        (await payment.calls()).some(
          (call) => call.orderId === orderId && call.operation === 'refund',
        );
      try {
        await payment.set([
          { ...LATE_CHARGE_RESPONSE, orderId },
          { operation: 'refund', fault: 'hold', orderId },
        ]);
        context.markTarget(orderId);
        await terminate(context, await sagaOf(context, orderId));
        if (!(await tryUntil(isRefunding, STEP_FAILURE_TIMEOUT_MS, 200))) return;
        await context.markStart();
        await interrupt();
      } finally {
        await payment.set([]);
        await payment.release();
      }
    },
  };
}

/**
 * Pauses the workers mid-reservation until the order's workflow task times out, and cancels the
 * order meanwhile. The next task sees the cancel first, and the history has no record of the lost
 * task's calls.
 */
function loseTask(): PlannedFault {
  const workers = ['worker', 'worker2'] as const;
  return {
    name: 'lost-task:mid-reserve',
    cause: async ({ inventory, product, temporal, markStart, markMissed, markTarget }) => {
      const orderId = await inventory.catchOrder(LATE_RESPONSE, CALL_TIMEOUT_MS);
      if (orderId === undefined) return;
      try {
        for (const worker of workers) await product.signal(worker, 'SIGSTOP');
        await markStart();
        const workflow = await workflowOf(temporal, orderId);
        markTarget(orderId);
        await workflow.cancel();
        if (!(await tryUntil(() => hasLostTask(workflow), LOST_TASK_TIMEOUT_MS, 200))) markMissed();
      } finally {
        // Another lane may have killed one of them.
        await Promise.allSettled(workers.map((worker) => product.signal(worker, 'SIGCONT')));
        await inventory.set([]);
      }
    },
  };
}

function kill(role: Role): PlannedFault {
  return {
    name: `kill:${role}`,
    cause: async ({ product, markStart, payment, inventory }) => {
      // Read the call log first, because it is lost with the process.
      if (role === 'payment') await payment.calls();
      if (role === 'inventory') await inventory.calls();
      await product.end(role, 'SIGKILL', markStart);
    },
  };
}

function stop(role: Role): PlannedFault {
  return {
    name: `stop:${role}`,
    cause: ({ product, markStart }) => product.end(role, 'SIGTERM', markStart),
  };
}

/** An immediate shutdown: clients get no warning, and the next start recovers from the WAL. */
function restartPostgres(): PlannedFault {
  return {
    name: 'restart:postgres',
    cause: ({ product, markStart }) => product.end('postgres', 'SIGQUIT', markStart),
  };
}

function pause(role: Role, minMs: number, maxMs: number): PlannedFault {
  return {
    name: `pause:${role}`,
    cause: async ({ product, markStart, random }) => {
      await markStart();
      const resume = role === 'payment' ? product.stripe?.keepRefundKeys() : undefined;
      try {
        await product.signal(role, 'SIGSTOP');
        await sleep(random.between(minMs, maxMs));
        await product.signal(role, 'SIGCONT');
      } finally {
        resume?.();
      }
    },
  };
}

function disturb(link: LinkName, disturbance: Disturbance, forMs: number): PlannedFault {
  return {
    name: `${disturbance}:${link}`,
    cause: async ({ product, markStart }) => {
      await markStart();
      const lift = product.links[link].disturb(disturbance);
      await sleep(forMs);
      lift();
    },
  };
}

/** Stalls all links one by one, then restores them in another order. */
function swizzle(): PlannedFault {
  return {
    name: 'swizzle:links',
    cause: async ({ product, markStart, random }) => {
      await markStart();
      const lifts: (() => void)[] = [];
      for (const link of random.shuffled(Object.values(product.links))) {
        lifts.push(link.disturb('stall'));
        await sleep(random.between(100, 400));
      }
      for (const lift of random.shuffled(lifts)) {
        await sleep(random.between(100, 400));
        lift();
      }
    },
  };
}

/** Resets the workflow of a finished order. It must reach the same outcome again. */
function resetClosed(): PlannedFault {
  return {
    name: 'reset:ended',
    cause: async (context) => {
      const { clients, random, temporal, markStart } = context;
      const ended = clients.orders.filter(
        ({ final, orderIds }) => final !== undefined && orderIds.size > 0,
      );
      const order = ended[random.between(0, ended.length - 1)];
      const [orderId] = order?.orderIds ?? [];
      if (orderId === undefined) return;
      await resetWorkflow(temporal, await sagaOf(context, orderId), random);
      await markStart();
    },
  };
}

async function cancelWorkflow(context: FaultContext, orderId: string): Promise<void> {
  context.markTarget(orderId);
  await context.temporal.workflow.getHandle(await sagaOf(context, orderId)).cancel();
}

/** Returns an order's workflow ID. @throws Error if no API returns the order. */
async function sagaOf({ product }: FaultContext, orderId: string): Promise<string> {
  const order = await readOrder(product, orderId);
  if (order === undefined) throw new Error(`no API returns ${orderId}`);
  return order.sagaId;
}

/** Whether the order has ended or needs an operator. Any compensation has then been attempted. */
async function hasEndedOrIsStuck({ product }: FaultContext, orderId: string): Promise<boolean> {
  const status = (await readOrder(product, orderId))?.status ?? '';
  return /confirmed|cancelled|needs_attention/.test(status);
}
