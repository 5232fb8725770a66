/** Calls the services in `ORDER_CHECKS` and `ORDER_STEPS`. */
import { log } from '@temporalio/activity';
import { ORDER_REJECTED, plannedNameOf, SHOP_SETTINGS } from '../domain/added-steps.ts';
import type { ShopStepKind } from '../domain/added-steps.ts';
import { FAILURES } from '../domain/failures.ts';
import type { Order } from '../domain/order.ts';
import { SHOP_FIELD_FLAWS } from '../platform/downstream/details.ts';
import type { Body } from '../platform/downstream/response.ts';
import type { ShopService, ShopServices } from '../platform/downstream/shop-services.ts';
import { flawOfVerdict } from '../platform/downstream/verdict.ts';
import type { StepAttempt, StepRecord } from '../saga/model/index.ts';
import { postCompensation, postStep } from './downstream.ts';
import type { Keyed } from './downstream.ts';

export type ShopCall = Keyed & { readonly name: string };

/** An order's row. No history has its user, reference and metadata. */
export interface StoredOrder {
  readonly input: Order;
  readonly userId: string | null;
  readonly reference: string | null;
  readonly metadata: Readonly<Record<string, string>>;
  readonly steps: readonly StepRecord[];
}

export type ReadOrder = (tenant: string, orderId: string) => Promise<StoredOrder | undefined>;

export function shopStepActivities(services: ShopServices, read: ReadOrder) {
  return {
    /**
     * Calls a check, unless the row shows that it has passed.
     *
     * A check need not repeat its result. If it rejected an order that it had passed before a restore of Temporal, the
     * workflow would not know of the charge.
     */
    async runCheck(call: ShopCall, attempt: StepAttempt): Promise<object> {
      const order = await orderOf(call, attempt);
      const [own, ...later] = order.steps.slice(
        order.steps.findIndex(({ key }) => key === call.key),
      );
      const hasPassed = own?.state === 'done' || later.some(({ startedAt }) => startedAt);
      return hasPassed ? { ...own?.details } : run('check', call, order, attempt);
    },

    runCustomStep: async (call: ShopCall, attempt: StepAttempt): Promise<object> =>
      run('custom', call, await orderOf(call, attempt), attempt),

    /** Reverses the step, or blocks it if it has not arrived. The step keeps its details. */
    async compensateCustomStep(
      { key, orderId, name, stepKey }: ShopCall & { readonly stepKey: string },
      attempt: StepAttempt,
    ): Promise<{ outcome: string }> {
      const label = `${plannedNameOf('custom', name)} compensation`;
      const { outcome } = await postCompensation(serviceOf('custom', name), attempt, {
        path: '/compensations',
        label,
        key,
        body: { orderId, stepKey },
        name: label,
        outcome: 'compensated',
      });
      return { outcome };
    },
  };

  async function run(
    kind: ShopStepKind,
    { key, orderId, name }: ShopCall,
    { input, userId, reference, metadata }: StoredOrder,
    attempt: StepAttempt,
  ): Promise<object> {
    const { amountMinor: amount, currency, items } = input;
    const service = serviceOf(kind, name);
    const isPending = (body: Body): boolean => body['stepKey'] === key;
    const result = await postStep(service, attempt, {
      path: service.path,
      label: plannedNameOf(kind, name),
      key,
      body: { orderId, amount, currency, items, userId, reference, metadata },
      flawOf: (response) => flawOfVerdict(kind, key, response),
      ...(kind === 'custom' && { isPending, waitFields: ['details'] }),
      rejections: { [ORDER_REJECTED]: FAILURES.orderRejected },
      flaws: SHOP_FIELD_FLAWS,
    });
    // Only a rejection has a code. One from a pending response would pass for it.
    return Object.fromEntries(Object.entries(result).filter(([field]) => field !== 'code'));
  }

  /** Reads the order's row. @throws Error, which is retried. The reconciler brings back a row that a restore has lost. */
  async function orderOf({ orderId }: ShopCall, attempt: StepAttempt): Promise<StoredOrder> {
    const order = await read(attempt.tenant ?? '', orderId);
    if (order === undefined) throw new Error('Postgres does not have the order');
    attempt.signal.throwIfAborted();
    return order;
  }

  /** Finds a service in the settings. @throws Error, which is retried, because another worker may have the entry. */
  function serviceOf(kind: ShopStepKind, name: string): ShopService {
    const service = services[kind].find((one) => one.name === name);
    if (service !== undefined) return service;
    const message = `${SHOP_SETTINGS[kind]} of this worker has no entry "${name}", which the order needs`;
    log.error(message);
    throw new Error(message);
  }
}
