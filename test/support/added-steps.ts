/** Lets the tests of payment and inventory pass with further steps in the workflow. */
import type { Activities } from '../../src/activities/index.js';
import { declaredNameOf } from '../../src/domain/added-steps.js';
import { stepOf } from '../../src/saga/model/index.js';
import { orderSaga } from '../../src/workflows/order-saga.js';
import { startServer } from './local-server.js';

/**
 * List the service of each step that you add, by the name that `service(…)` gets. Its function returns a body that both
 * the step and its compensation take for a success. The tests that start a stack call that in place of the service.
 */
const SERVICES: Readonly<Record<string, (idempotencyKey: string) => object>> = {
  // For example, GIFTS: (key) => ({ giftKey: key, outcome: 'withdrawn' }),
};

const BUILT_IN = ['check', 'payment', 'inventory', 'custom', 'capture'];

/** @param name in a plan, such as `custom#points`. */
export const isBuiltIn = (name: string): boolean => BUILT_IN.includes(declaredNameOf(name));

const ADDED_ACTIVITIES = Object.keys(orderSaga.steps)
  .filter((name) => !isBuiltIn(name))
  .map((name) => stepOf(orderSaga, name))
  .flatMap(({ run, compensate }) => (compensate === undefined ? [run] : [run, compensate]));

export const isAddedActivity = (name: string): boolean => ADDED_ACTIVITIES.includes(name);

/** Adds an activity that succeeds for each added step and its compensation. */
export const withAddedActivities = (builtIn: Partial<Activities>): Activities =>
  ({
    ...Object.fromEntries(ADDED_ACTIVITIES.map((name) => [name, () => Promise.resolve({})])),
    ...builtIn,
  }) as Activities;

/** @returns the variables that name their URLs. */
export async function startAddedServices(): Promise<Record<string, string>> {
  const env: Record<string, string> = {};
  for (const [name, bodyOf] of Object.entries(SERVICES)) {
    const { server, url } = await startServer(({ headers }, response) => {
      response.writeHead(201).end(JSON.stringify(bodyOf(String(headers['idempotency-key']))));
    });
    server.unref();
    env[`${name}_URL`] = url;
  }
  return env;
}
