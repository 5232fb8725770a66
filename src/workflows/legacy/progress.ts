import {
  defineQuery,
  setCurrentDetails,
  setHandler,
  upsertSearchAttributes,
} from '@temporalio/workflow';
import { defineSearchAttributeKey } from '@temporalio/common';
import { moneyAtStake, ORDER_PROGRESS, ORDER_STATUS_ATTRIBUTE, stepKeys } from './constants.js';
import type { Order, OrderProgress, OrderStatus, StepName, StepRecord } from './types.js';

export const orderProgress = defineQuery<OrderProgress>(ORDER_PROGRESS);

const ORDER_STATUS = defineSearchAttributeKey(ORDER_STATUS_ATTRIBUTE, 'KEYWORD');

export interface Progress {
  /** The steps and undos as they stand. */
  readonly steps: () => readonly StepRecord[];
  /** The same as they will stand when every step that is not made yet is done at its first attempt. */
  readonly allDone: () => readonly StepRecord[];
  /** The same as they will stand when every undo that is pending is done. */
  readonly allUndone: () => readonly StepRecord[];
  readonly find: (name: StepName) => StepRecord | undefined;
  /** @param failure why the undo has come to its new state, for people. */
  readonly update: (
    name: StepName,
    change: Partial<Omit<StepRecord, 'name' | 'key'>>,
    failure?: string,
  ) => void;
  /** Changes the status, also as search attribute; does nothing where it is the status already. */
  readonly enter: (status: OrderStatus) => void;
}

/**
 * Keeps what people see of an order while it is open: the query, the search attribute, the current details.
 *
 * @param names of the steps that this order has: one that is older than a step goes on without it.
 */
export function openProgress(order: Order, names: readonly StepName[]): Progress {
  const keys = stepKeys(order.orderId);
  let status: OrderStatus = 'processing';
  const records = new Map<StepName, StepRecord>(
    names.map((name) => [
      name,
      { name, ...keys[name], state: 'pending', compensationState: 'none' },
    ]),
  );
  const steps = (): readonly StepRecord[] => [...records.values()];
  const failures = new Map<StepName, string | undefined>();
  const show = (): void => setCurrentDetails(details(order, status, steps(), failures));
  setHandler(orderProgress, () => ({ status, steps: steps() }));
  show();
  return {
    steps,
    allDone: () =>
      steps().map((step) => ({ ...step, state: 'done', attempts: step.attempts ?? 1 })),
    allUndone: () =>
      steps().map((step) =>
        step.compensationState === 'pending' ? { ...step, compensationState: 'done' } : step,
      ),
    find: (name) => records.get(name),
    update: (name, change, failure) => {
      const record = records.get(name);
      if (record === undefined) throw new TypeError(`There is no step ${name}.`);
      records.set(name, { ...record, ...change });
      if (change.compensationState !== undefined) failures.set(name, failure);
      show();
    },
    enter: (next) => {
      if (next === status) return;
      status = next;
      upsertSearchAttributes([{ key: ORDER_STATUS, value: status }]);
      show();
    },
  };
}

/** Markdown for the Web UI: first where the money is, then each step. */
function details(
  order: Order,
  status: OrderStatus,
  steps: readonly StepRecord[],
  failures: ReadonlyMap<StepName, string | undefined>,
): string {
  const amount = `${order.amountMinor} ${order.currency} (minor units)`;
  const lines = steps.map(
    ({ name, key, state, compensationKey, compensationState }) =>
      `- **${name}** ${state}, key \`${key}\`; undo ${compensationState}, key \`${compensationKey}\`` +
      (failures.get(name) === undefined ? '' : `: ${failures.get(name)}`),
  );
  const payment = steps.find(({ name }) => name === 'payment');
  return [
    `**${status}** · order \`${order.orderId}\``,
    ...(payment === undefined ? [] : [`Money: ${moneyAtStake(amount, payment)}`]),
    lines.join('\n'),
  ].join('\n\n');
}
