/** Lets the tests of payment and inventory pass with further steps in the workflow. */
import { createActivities } from '../../src/activities/index.ts';
import type { Activities } from '../../src/activities/index.ts';
import { declaredNameOf } from '../../src/domain/added-steps.ts';
import type { StepDocument } from '../../src/orders/documents.ts';
import { expiredReason, stepOf, unavailableReason } from '../../src/saga/model/index.ts';
import { orderSaga } from '../../src/workflows/order-saga.ts';
import { startStandIn } from './stand-in.ts';
import type { Respond } from './stand-in.ts';

/**
 * List the service of each step that you add, by the name that `service(…)` gets. Its function returns a body that all its
 * steps and compensations take for a success. In the tests, your real activities get that in place of the service's.
 */
const SERVICES: Readonly<Record<string, Respond>> = {
  // For example, GIFTS: (key) => ({ giftKey: key, outcome: 'withdrawn' }),
};

/** Replace here each added activity that calls no `service(…)`, such as one with a vendor's SDK. A whole stack ignores this. */
const STUBS: Partial<Activities> = {
  // For example, bookCourier: () => Promise.resolve({ bookingId: 'booking-1' }),
};

const BUILT_IN = ['check', 'payment', 'inventory', 'custom', 'capture'];

/** @param name in a plan, such as `custom#points`. */
export const isBuiltIn = (name: string): boolean => BUILT_IN.includes(declaredNameOf(name));

export const HAS_ADDED_STEPS = !Object.keys(orderSaga.steps).every(isBuiltIn);

/** An order's `steps`, without the added ones. */
export const builtInSteps = (steps: unknown): StepDocument[] =>
  (steps as StepDocument[]).filter(({ name }) => isBuiltIn(name));

const ADDED_ACTIVITIES = Object.keys(orderSaga.steps)
  .filter((name) => !isBuiltIn(name))
  .map((name) => stepOf(orderSaga, name))
  .flatMap(({ run, compensate }) => (compensate === undefined ? [run] : [run, compensate]));

export const isAddedActivity = (name: string): boolean => ADDED_ACTIVITIES.includes(name);

const reasonsOf = (name: string): string[] => [
  unavailableReason(name),
  expiredReason(name),
  ...Object.values(stepOf(orderSaga, name).rejections ?? {}),
];

/** Whether only an added step can end an order with this problem. */
export const isAddedProblem = (slug: string): boolean =>
  Object.keys(orderSaga.steps).flatMap(reasonsOf).includes(slug) &&
  !BUILT_IN.flatMap(reasonsOf).includes(slug);

/** Adds the real activities of each added step, so that the workflow gets their results. They call the stand-ins. */
export const withAddedActivities = (builtIn: Partial<Activities>): Activities =>
  ({
    ...Object.fromEntries(
      ADDED_ACTIVITIES.map((name) => [name, (...args: never[]) => runAdded(name, args)]),
    ),
    ...STUBS,
    ...builtIn,
  }) as Activities;

let urls: Promise<Record<string, string>> | undefined;

async function runAdded(name: string, args: never[]): Promise<unknown> {
  const env = await (urls ??= startAddedServices());
  const activities: Record<string, (...args: never[]) => unknown> = createActivities((service) => ({
    token: undefined,
    get url() {
      const url = env[`${service}_URL`];
      if (url !== undefined) return url;
      throw new TypeError(`List ${service} in test/support/added-steps.ts.`);
    },
  }));
  return activities[name]!(...args);
}

/** @returns the variables that name their URLs. */
export async function startAddedServices(): Promise<Record<string, string>> {
  const env: Record<string, string> = {};
  for (const [name, respond] of Object.entries(SERVICES)) {
    env[`${name}_URL`] = (await startStandIn(respond)).url;
  }
  return env;
}
