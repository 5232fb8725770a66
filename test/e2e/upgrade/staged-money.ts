/** What format 3 and later can leave behind: money that has changed at the provider, resolves, and returns of single units. */
import assert from 'node:assert/strict';
import { isDeepStrictEqual } from 'node:util';
import type { RefundDocument } from '../../../src/orders/documents.ts';
import { ORDER, SOLD_OUT } from '../../faults/orders.ts';
import type { ServiceFault } from '../../support/downstream.ts';
import { ended } from '../../support/money.ts';
import { place } from '../../support/placed.ts';
import { until } from '../../support/until.ts';
import type { Release } from './released-build.ts';
import { REJECTED_REFUND } from './scenarios.ts';
import { compensationOf } from './staged-orders.ts';
import { requestRefund } from './staged-refunds.ts';
import { untilStuck } from './stuck-calls.ts';
import { addFaults, hasReached } from './system.ts';
import type { System } from './system.ts';

interface Phase {
  readonly act: (system: System, orderId: string) => Promise<unknown>;
  /** Fields of the order afterwards. */
  readonly shows: Readonly<Record<string, unknown>>;
}

export interface MoneyScenario {
  readonly name: string;
  /** The oldest format that can create it. Default 3. */
  readonly format?: number;
  /** The newest such format. Later ones count a resolve or a replacement in another way. */
  readonly lastFormat?: number;
  readonly body: object;
  /** Makes the order's compensation stuck. Without it, the order ends before the first phase. */
  readonly fault?: ServiceFault;
  readonly beforeUpgrade: Phase;
  readonly afterUpgrade: Phase;
  /** The units that the order holds at the end. */
  readonly units: number;
}

/** The ID of each scenario's order. */
export type StagedMoney = ReadonlyMap<MoneyScenario, string>;

const atProvider =
  (what: string, body: object): Phase['act'] =>
  ({ payment }, orderId) =>
    payment.json(`/demo/orders/${orderId}/${what}`, { method: 'POST', body: JSON.stringify(body) });

const refund =
  (body: object): Phase['act'] =>
  async (system, orderId) => {
    const { status, text } = await requestRefund(system, orderId, body, 'respond-async');
    assert.ok(status === 201 || status === 202, text);
  };

const SLOW_REFUNDS = { ...ORDER, paymentMethod: 'pm_refund_pending' };
const unitsOf = (quantity: number) => [{ sku: 'DEFAULT', quantity }];
const RETURN = { amount: 0, restock: true, items: unitsOf(1) };

const pendingRefund: Phase = {
  act: async (system, orderId) => {
    await refund({ amount: 300 })(system, orderId);
    await until(async () =>
      /"pendingReason":"/.test((await system.get(`/orders/${orderId}/refunds`)).text),
    );
  },
  shows: { amountPending: 300, amountRefunded: 0 },
};

async function resolve(system: System, path: string, step: string, more = {}): Promise<void> {
  const options = { token: 'ops-token', body: { step, why: 'by hand', ...more } };
  await until(async () => (await system.send(`${path}/resolve`, options)).status === 202);
}

async function resolveStuckRefund(system: System, orderId: string, more = {}): Promise<void> {
  await addFaults(system.payment, [
    { operation: 'refund', fault: 'error-before', status: 422, orderId },
  ]);
  const { json } = await requestRefund(system, orderId, { amount: 300 }, 'respond-async');
  await resolve(system, `/orders/${orderId}/refunds/${String(json['refundId'])}`, 'refund', more);
}

async function resolveBesidePending(system: System, orderId: string): Promise<void> {
  await resolveStuckRefund(system, orderId);
  await atProvider('refunds', { amount: 300, pendingReason: 'processing' })(system, orderId);
}

const PAID_OUTSIDE = { paidOutside: true };

const heldRefund: Phase = {
  act: (system, orderId) => resolveStuckRefund(system, orderId),
  shows: { amountRefunded: 0, amountPending: 300 },
};

async function liftHold(system: System, orderId: string): Promise<void> {
  // The repeat of the request names its refund.
  const { json } = await requestRefund(system, orderId, { amount: 300 }, 'respond-async');
  const path = `/orders/${orderId}/refunds/${String(json['refundId'])}/retry`;
  const retry = (more = {}) =>
    system.send(path, { token: 'ops-token', body: { why: 'nobody has paid', ...more } });

  assert.equal((await retry()).status, 409);
  assert.equal((await retry({ liftHold: true })).status, 202);
}

const asOperator = (system: System, path: string, body = {}) =>
  system.send(path, { token: 'ops-token', body: { why: 'by hand', ...body } });

async function refundsOf(system: System, orderId: string): Promise<RefundDocument[]> {
  return (await system.get(`/orders/${orderId}/refunds`)).json['refunds'] as RefundDocument[];
}

/** At the provider, a refund of 300 fails, and one of 200 follows. */
async function failAndRefundLess(system: System, orderId: string): Promise<void> {
  await atProvider('refunds', { amount: 300 })(system, orderId);
  await atProvider('refund-result', { status: 'failed' })(system, orderId);
  await atProvider('refunds', { amount: 200 })(system, orderId);
}

async function decideThatPaid(system: System, orderId: string): Promise<void> {
  const asking = async () =>
    (await refundsOf(system, orderId)).find(({ debt }) => debt?.next.do === 'decide');
  await until(async () => (await asking()) !== undefined);
  const { refundId, debt } = (await asking())!;
  const path = `/orders/${orderId}/refunds/${refundId}/decide`;
  assert.ok(debt?.next.do === 'decide');
  const { status, text } = await asOperator(system, path, { paidBy: debt.next.about });
  assert.equal(status, 200, text);
}

async function withdrawStuckRefund(system: System, orderId: string): Promise<void> {
  await addFaults(system.payment, [
    { operation: 'refund', fault: 'error-before', status: 422, orderId },
  ]);
  const { json } = await requestRefund(system, orderId, { amount: 300 }, 'respond-async');
  const path = `/orders/${orderId}/refunds/${String(json['refundId'])}`;
  await until(async () => (await asOperator(system, `${path}/withdraw`)).status === 202);
  await until(async () => (await system.get(path)).json['failureCode'] === 'withdrawn');
}

const SCENARIOS: readonly MoneyScenario[] = [
  {
    name: 'a refund that was made at the provider',
    body: ORDER,
    beforeUpgrade: { act: atProvider('refunds', { amount: 400 }), shows: { amountRefunded: 400 } },
    afterUpgrade: { act: refund({}), shows: { amountRefunded: ORDER.amount } },
    units: 1,
  },
  {
    name: 'a pending refund that then succeeds',
    body: SLOW_REFUNDS,
    beforeUpgrade: pendingRefund,
    afterUpgrade: {
      act: atProvider('refund-result', { status: 'succeeded' }),
      shows: { amountPending: 0, amountRefunded: 300 },
    },
    units: 1,
  },
  {
    name: 'a pending refund that then fails',
    body: SLOW_REFUNDS,
    beforeUpgrade: pendingRefund,
    afterUpgrade: {
      act: atProvider('refund-result', { status: 'failed' }),
      shows: { amountPending: 0, amountRefunded: 0 },
    },
    units: 1,
  },
  {
    name: 'a dispute that the shop then wins',
    body: ORDER,
    beforeUpgrade: { act: atProvider('dispute', {}), shows: { disputeStatus: 'needs_response' } },
    afterUpgrade: {
      act: atProvider('dispute', { status: 'won' }),
      shows: { disputeStatus: 'won' },
    },
    units: 1,
  },
  {
    name: 'money that a cancelled order has kept',
    body: SOLD_OUT,
    beforeUpgrade: {
      act: atProvider('refund-result', { status: 'failed' }),
      shows: { amountKept: ORDER.amount },
    },
    afterUpgrade: { act: atProvider('refunds', {}), shows: { amountKept: 0 } },
    units: 0,
  },
  {
    name: 'a resolved refund whose refund from the dashboard then fails',
    lastFormat: 3,
    body: ORDER,
    beforeUpgrade: { act: resolveBesidePending, shows: { amountRefunded: 300, amountPending: 0 } },
    afterUpgrade: {
      act: async (system, orderId) => {
        await atProvider('refund-result', { status: 'failed' })(system, orderId);
        await until(async () =>
          (await system.get(`/orders/${orderId}/refunds`)).text.includes('"failed"'),
        );
      },
      shows: { amountRefunded: 300, amountPending: 0 },
    },
    units: 1,
  },
  {
    name: 'kept money that an operator has settled',
    lastFormat: 3,
    body: SOLD_OUT,
    beforeUpgrade: {
      act: async (system, orderId) => {
        await atProvider('refund-result', { status: 'failed' })(system, orderId);
        await resolve(system, `/orders/${orderId}/undo`, 'payment');
        await atProvider('refunds', {})(system, orderId);
      },
      shows: { amountRefunded: ORDER.amount, amountSettled: ORDER.amount },
    },
    afterUpgrade: {
      act: atProvider('refund-result', { status: 'failed' }),
      shows: { amountRefunded: 0, amountSettled: ORDER.amount, amountKept: 0 },
    },
    units: 0,
  },
  {
    name: 'a resolve with terms, whose refund from the dashboard then fails',
    format: 4,
    lastFormat: 9,
    body: ORDER,
    beforeUpgrade: { act: resolveBesidePending, shows: { amountRefunded: 0, amountPending: 300 } },
    afterUpgrade: {
      act: atProvider('refund-result', { status: 'failed' }),
      shows: { amountRefunded: 0, amountPending: 0 },
    },
    units: 1,
  },
  {
    name: 'a stuck refund that was paid outside the provider',
    format: 4,
    body: ORDER,
    beforeUpgrade: {
      act: (system, orderId) => resolveStuckRefund(system, orderId, PAID_OUTSIDE),
      shows: { amountRefunded: 300 },
    },
    afterUpgrade: { act: atProvider('refunds', { amount: 300 }), shows: { amountRefunded: 600 } },
    units: 1,
  },
  {
    name: 'kept money that was paid outside the provider',
    format: 4,
    body: SOLD_OUT,
    beforeUpgrade: {
      act: async (system, orderId) => {
        await atProvider('refund-result', { status: 'failed' })(system, orderId);
        await resolve(system, `/orders/${orderId}/undo`, 'payment', PAID_OUTSIDE);
      },
      shows: { amountRefunded: 0, amountSettled: ORDER.amount, amountKept: 0 },
    },
    afterUpgrade: {
      act: atProvider('refunds', {}),
      shows: { amountRefunded: ORDER.amount, amountSettled: ORDER.amount, amountKept: 0 },
    },
    units: 0,
  },
  {
    name: 'a failed refund that a later one has replaced in part, as no new one does',
    lastFormat: 9,
    body: ORDER,
    beforeUpgrade: {
      act: failAndRefundLess,
      shows: { amountRefunded: 200 },
    },
    afterUpgrade: {
      act: atProvider('refunds', { amount: 50 }),
      shows: { amountRefunded: 250, amountsOwed: [100] },
    },
    units: 1,
  },
  {
    name: 'a failed refund that waits for a decision',
    format: 10,
    body: ORDER,
    beforeUpgrade: { act: failAndRefundLess, shows: { amountRefunded: 200, amountsOwed: [300] } },
    afterUpgrade: { act: decideThatPaid, shows: { amountRefunded: 200, amountsOwed: [100] } },
    units: 1,
  },
  {
    name: 'a failed refund that a decision has paid in part, and whose rest is then replaced',
    format: 10,
    body: ORDER,
    beforeUpgrade: {
      act: async (system, orderId) => {
        await failAndRefundLess(system, orderId);
        await decideThatPaid(system, orderId);
      },
      shows: { amountRefunded: 200, amountsOwed: [100] },
    },
    afterUpgrade: {
      act: async (system, orderId) => {
        const failed = (await refundsOf(system, orderId)).find(({ status }) => status === 'failed');
        await refund({ replaces: failed!.refundId })(system, orderId);
      },
      shows: { amountRefunded: 300, amountsOwed: [] },
    },
    units: 1,
  },
  {
    name: 'a withdrawn refund, whose amount is then refunded at the provider',
    format: 10,
    body: ORDER,
    beforeUpgrade: { act: withdrawStuckRefund, shows: { amountPending: 0, amountsOwed: [] } },
    afterUpgrade: {
      act: atProvider('refunds', {}),
      shows: { amountRefunded: ORDER.amount, amountsOwed: [], attention: [] },
    },
    units: 1,
  },
  {
    name: 'a hold that waits for a pending refund from the dashboard',
    format: 10,
    body: ORDER,
    beforeUpgrade: { act: resolveBesidePending, shows: { amountRefunded: 0, amountPending: 300 } },
    afterUpgrade: {
      act: atProvider('refund-result', { status: 'succeeded' }),
      shows: { amountRefunded: 300, amountPending: 0 },
    },
    units: 1,
  },
  {
    name: 'a held refund that the dashboard then pays',
    format: 9,
    body: ORDER,
    beforeUpgrade: heldRefund,
    afterUpgrade: {
      act: atProvider('refunds', { amount: 300 }),
      shows: { amountRefunded: 300, amountPending: 0 },
    },
    units: 1,
  },
  {
    name: 'a held refund whose hold is then lifted',
    format: 9,
    body: ORDER,
    beforeUpgrade: heldRefund,
    afterUpgrade: { act: liftHold, shows: { amountRefunded: 300, amountPending: 0 } },
    units: 1,
  },
  {
    name: 'a held compensation that the dashboard then pays',
    format: 9,
    body: SOLD_OUT,
    fault: REJECTED_REFUND,
    beforeUpgrade: {
      act: (system, orderId) => resolve(system, `/orders/${orderId}/undo`, 'payment'),
      shows: { status: 'needs_attention', amountRefunded: 0 },
    },
    afterUpgrade: {
      act: atProvider('refunds', {}),
      shows: { status: 'cancelled', amountRefunded: ORDER.amount },
    },
    units: 0,
  },
  {
    name: 'a return of one unit whose response was lost',
    body: { ...ORDER, items: unitsOf(3) },
    beforeUpgrade: {
      act: async (system, orderId) => {
        const fault = { operation: 'release', fault: 'drop-after', orderId } as const;
        await addFaults(system.inventory, [fault]);
        await refund(RETURN)(system, orderId);
        await until(() => hasReached(system, orderId, fault));
      },
      shows: { returnable: unitsOf(2) },
    },
    afterUpgrade: {
      act: (system, orderId) =>
        until(async () => (await requestRefund(system, orderId, RETURN, 'wait=10')).status === 201),
      shows: { returnable: unitsOf(2), amountRefunded: 0 },
    },
    units: 2,
  },
];

export const moneyScenariosOf = (release: Release): readonly MoneyScenario[] =>
  SCENARIOS.filter(
    ({ format = 3, lastFormat = Infinity }) =>
      format <= release.format && release.format <= lastFormat,
  );

export async function stageMoney(system: System, release: Release): Promise<StagedMoney> {
  const staged = new Map<MoneyScenario, string>();
  for (const scenario of moneyScenariosOf(release)) {
    const orderId = await placeFor(system, scenario);
    await play(system, orderId, scenario.beforeUpgrade);
    staged.set(scenario, orderId);
  }
  return staged;
}

async function placeFor(system: System, { name, body, fault }: MoneyScenario): Promise<string> {
  if (fault === undefined) {
    const { orderId } = await place(system, body);
    await ended(system, orderId);
    return orderId;
  }
  // A fault for all orders would also reject the next poll of each pending refund.
  const removeFault = await addFaults(system.payment, [{ ...fault, description: name }]);
  const { orderId } = await place(system, { ...body, description: name });
  await untilStuck(system, compensationOf(orderId));
  await removeFault();
  return orderId;
}

/** Checks that the upgrade has changed no amount, and that the order follows what happens next. */
export async function assertFollows(
  system: System,
  { beforeUpgrade, afterUpgrade }: MoneyScenario,
  orderId: string,
): Promise<void> {
  assert.deepEqual(await shown(system, orderId, beforeUpgrade), beforeUpgrade.shows);
  await until(() => isListedIfNeeded(system, orderId));
  await play(system, orderId, afterUpgrade);
}

/** A debt from before the upgrade reaches the queue without a change to its order. */
async function isListedIfNeeded(system: System, orderId: string): Promise<boolean> {
  const attention = (await system.get(`/orders/${orderId}`)).json['attention'] as string[];
  const { text } = await system.get(`/orders?attention=true&q=${orderId}`);
  return text.includes(orderId) === attention.length > 0;
}

async function play(system: System, orderId: string, phase: Phase): Promise<void> {
  await phase.act(system, orderId);
  await until(async () => isDeepStrictEqual(await shown(system, orderId, phase), phase.shows));
}

async function shown(system: System, orderId: string, { shows }: Phase): Promise<object> {
  const { json } = await system.get(`/orders/${orderId}`);
  const disputeStatus = (json['dispute'] as { status: string } | null)?.status;
  const failed = (json['failedRefunds'] ?? []) as { amountOwed: number }[];
  const amountsOwed = failed.map(({ amountOwed }) => amountOwed);
  // An order leaves out these amounts while they are 0.
  const fields = { amountPending: 0, amountKept: 0, ...json, disputeStatus, amountsOwed };
  return Object.fromEntries(Object.entries(fields).filter(([name]) => name in shows));
}
