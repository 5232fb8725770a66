/** What format 4 and later can leave open with `ORDER_CHECKS` and `ORDER_STEPS`. The shop's services run through the upgrade. */
import assert from 'node:assert/strict';
import { startShopServices } from '../../support/shop-services.ts';
import type { Behavior, ShopCall } from '../../support/shop-services.ts';
import type { OrderDocument, StepDocument } from '../../../src/orders/documents.ts';
import { ORDER } from '../../faults/orders.ts';
import { ended } from '../../support/money.ts';
import { eventsOf } from '../../support/order-runs.ts';
import { place, resend } from '../../support/placed.ts';
import type { Placed } from '../../support/placed.ts';
import { until } from '../../support/until.ts';
import type { Release } from './released-build.ts';
import { ledgersOf } from './system.ts';
import type { System } from './system.ts';

/** By the name of a call, such as `points` or `compensate points`. Every other call works. */
type Behaviors = Readonly<Record<string, Behavior>>;

export interface StepScenario {
  readonly name: string;
  /** The oldest format that can create it. Default 4. */
  readonly format?: number;
  readonly beforeUpgrade: Behaviors;
  /** Whether the step `custom#points` is in the state in which the upgrade finds it. */
  readonly isStaged: (
    step: StepDocument,
    order: OrderDocument,
    system: System,
  ) => boolean | Promise<boolean>;
  readonly afterUpgrade: Behaviors;
  /** What happens after the upgrade, before the services change. */
  readonly meanwhile?: (system: System, orderId: string) => Promise<unknown>;
  /** The path below the order to which an operator then posts. */
  readonly action: 'wake' | 'cancel' | 'undo/retry' | 'undo/resolve';
  readonly end: {
    readonly httpStatus: number;
    readonly ledgers: readonly string[];
    /** The entries of the points service, unless a race decides them. */
    readonly points?: readonly string[];
  };
  /** The units that the order holds at the end. */
  readonly units: number;
}

const STEP = 'custom#points';

const IN_REVIEW = {
  beforeUpgrade: { points: 'waits' },
  isStaged: ({ waitingSince, endedAt }: StepDocument) =>
    waitingSince !== undefined && endedAt === undefined,
} as const;

const STUCK = {
  beforeUpgrade: { label: 'rejects', 'compensate points': 'rejects' },
  isStaged: ({ compensationState }: StepDocument) => compensationState === 'stuck',
  afterUpgrade: {},
} as const;

const compensated = (...points: string[]) => ({
  end: { httpStatus: 422, ledgers: ['charge', 'refund', 'reserve', 'release'], points },
  units: 0,
});

const SCENARIOS: readonly StepScenario[] = [
  {
    name: 'in review, and is then approved',
    ...IN_REVIEW,
    afterUpgrade: {},
    action: 'wake',
    end: { httpStatus: 201, ledgers: ['charge', 'reserve'], points: ['done'] },
    units: 1,
  },
  {
    name: 'in review, and is then approved although its money is gone',
    ...IN_REVIEW,
    meanwhile: async (system, orderId) => {
      const { steps } = (await system.get(`/orders/${orderId}`)).json as { steps: StepDocument[] };
      const { waitingSince = '', expiresAt = '' } = steps.find(({ name }) => name === STEP)!;
      assert.equal(Date.parse(expiresAt) - Date.parse(waitingSince), 86_400_000);
      const body = JSON.stringify({ notify: false });
      await system.payment.json(`/demo/orders/${orderId}/refunds`, { method: 'POST', body });
    },
    afterUpgrade: {},
    action: 'wake',
    end: { httpStatus: 422, ledgers: ['charge', 'refund', 'reserve', 'release'] },
    units: 0,
  },
  {
    name: 'in review, and is then rejected',
    ...IN_REVIEW,
    afterUpgrade: { points: 'rejects' },
    action: 'wake',
    ...compensated('rejected', 'voided'),
  },
  {
    name: 'in review, and is then cancelled',
    ...IN_REVIEW,
    afterUpgrade: IN_REVIEW.beforeUpgrade,
    action: 'cancel',
    ...compensated('voided'),
  },
  {
    name: 'stuck at a custom compensation, and is then retried',
    ...STUCK,
    action: 'undo/retry',
    ...compensated('done', 'compensated'),
  },
  {
    name: 'stuck at a custom compensation, and is then resolved',
    ...STUCK,
    action: 'undo/resolve',
    ...compensated('done'),
  },
  {
    name: 'refunded after the head start of a failing compensation',
    format: 5,
    beforeUpgrade: { label: 'rejects', 'compensate points': 'fails' },
    isStaged: ({ compensationState }, { steps }) =>
      compensationState === 'running' &&
      steps.some((step) => step.name === 'payment' && step.compensationState === 'done'),
    afterUpgrade: {},
    action: 'wake',
    ...compensated('done', 'compensated'),
  },
  {
    name: 'waiting in an overflow queue',
    format: 5,
    beforeUpgrade: { points: 'limits' },
    isStaged: async ({ state }, { sagaId }, { temporal }) =>
      state === 'running' &&
      (await eventsOf(temporal.workflow.getHandle(sagaId))).some((event) =>
        event.activityTaskScheduledEventAttributes?.taskQueue?.name?.includes('/overflow/'),
      ),
    afterUpgrade: {},
    action: 'wake',
    end: { httpStatus: 201, ledgers: ['charge', 'reserve'], points: ['done'] },
    units: 1,
  },
];

export const stepScenariosOf = (release: Release): readonly StepScenario[] =>
  SCENARIOS.filter(({ format = 4 }) => format <= release.format);

export type Shop = Awaited<ReturnType<typeof startShop>>;

/** Starts the shop's services. `env` is empty for a release that cannot call them. */
export async function startShop(release: Release) {
  const scenarios = stepScenariosOf(release);
  const staged = new Map<StepScenario, Placed>();
  /** By the name of a scenario, which its order has in its metadata. */
  const behaviors = new Map(scenarios.map(({ name, beforeUpgrade }) => [name, beforeUpgrade]));
  /** By order ID, because a compensation has no metadata. */
  const names = new Map<string, string>();
  const { env, lines, close } = await startShopServices(behaviorOf);
  return { env: scenarios.length > 0 ? env : {}, stage, assertEnds, close };

  function behaviorOf({ name, isCompensation, body }: ShopCall): Behavior {
    if (body.metadata?.['scenario']) names.set(body.orderId, body.metadata['scenario']);
    const own = behaviors.get(names.get(body.orderId) ?? '');
    return own?.[isCompensation ? `compensate ${name}` : name] ?? 'works';
  }

  async function stage(system: System): Promise<void> {
    for (const scenario of scenarios) {
      const order = await place(system, { ...ORDER, metadata: { scenario: scenario.name } });
      await until(() => isStaged(system, order.orderId, scenario));
      staged.set(scenario, order);
    }
  }

  async function assertEnds(system: System, scenario: StepScenario): Promise<void> {
    const { name, afterUpgrade, action, end } = scenario;
    const order = staged.get(scenario)!;
    const { orderId, sagaId } = order;
    assert.ok(await isStaged(system, orderId, scenario), 'the upgrade has not moved the order');

    await scenario.meanwhile?.(system, orderId);
    behaviors.set(name, afterUpgrade);
    const body = action.startsWith('undo/') ? { step: STEP, why: 'after the upgrade' } : {};
    const acted = await system.send(`/orders/${orderId}/${action}`, { token: 'ops-token', body });

    // A poll may have ended the review before the wake.
    assert.ok(acted.status === 202 || action === 'wake', acted.text);
    await ended(system, orderId);
    // Throws if the workflow did not complete, and only a repair saved the order.
    await system.temporal.workflow.result(sagaId);
    const points = lines.filter((line) => line.orderId === orderId && line.name === 'points');
    assert.deepEqual(
      {
        httpStatus: (await resend(system, order, 'wait=60')).status,
        ledgers: await ledgersOf(system, orderId),
        ...(end.points && { points: points.map(({ kind }) => kind) }),
      },
      end,
    );
  }
}

async function isStaged(system: System, orderId: string, scenario: StepScenario): Promise<boolean> {
  const order = (await system.get(`/orders/${orderId}`)).json as OrderDocument;
  const step = order.steps.find(({ name }) => name === STEP);
  return step !== undefined && scenario.isStaged(step, order, system);
}
