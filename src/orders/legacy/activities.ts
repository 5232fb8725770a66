/** Serves the activity calls of version 1 workflows with the current activities and store. */
import { ApplicationFailure } from '@temporalio/common';
import type { ActivityInterceptorsFactory } from '@temporalio/worker';
import type { Order } from '../../domain/order.js';
import type { BoundSaga } from '../../saga/client/index.js';
import { REPORT_MARGIN_MS, SAGA_FAILURES } from '../../saga/common/index.js';
import type { RecordRef, SagaOutcome, StepContext, StepRecord } from '../../saga/common/index.js';
import { execution } from '../../saga/worker/index.js';
import { version1Saga } from './input.js';

interface OrderState {
  readonly order: Order;
  readonly workflowId: string;
  readonly steps: readonly StepRecord[];
}

interface OutcomeRecord extends OrderState {
  readonly outcome: SagaOutcome;
  readonly claim: RecordRef;
  readonly claimTtlSeconds: number;
}

/** The writes of version 1. A second argument lists calls to batch; the workflow makes them itself if they are ignored. */
export function version1Activities(orders: BoundSaga<Order>) {
  const { store } = orders.options;
  return {
    async decideToUndo(state: OrderState & { reason: string; firstRunId: string }) {
      const saga = version1Saga(state);
      const { workflowId, runId } = execution();
      const isReset = runId !== state.firstRunId;
      if (isReset || workflowId !== state.workflowId) await orders.readAfterReset(saga);
      const decision = await store.decideToCompensate(saga, state.steps, state.reason, workflowId);
      return { decision, isReset };
    },
    recordAttention: (state: OrderState) =>
      store.recordStuck(version1Saga(state), state.steps, execution().workflowId),
    recordOutcome: ({ outcome, steps, claim, claimTtlSeconds, ...state }: OutcomeRecord) =>
      orders.saveOutcome(version1Saga(state), {
        ...{ outcome, steps, record: claim, ttlSeconds: claimTtlSeconds },
        runId: execution().runId,
      }),
  };
}

const STEPS = new Map<string, Pick<StepContext, 'step' | 'direction'>>([
  ['chargePayment', { step: 'payment', direction: 'forward' }],
  ['reserveInventory', { step: 'inventory', direction: 'forward' }],
  ['refundPayment', { step: 'payment', direction: 'compensation' }],
  ['releaseInventory', { step: 'inventory', direction: 'compensation' }],
]);

/** Translates a version 1 step call for the saga plugin's interceptor, which must come after this one. */
export const version1Steps: ActivityInterceptorsFactory = ({ info }) => ({
  inbound: {
    async execute(input, next) {
      const step = STEPS.get(info.activityType);
      const call = input.args[0] as { orderId: string; tenant?: string; firstRunId?: string };
      if (step === undefined || 'sagaStep' in call) return next(input);
      const { orderId: id, tenant = '', firstRunId = '' } = call;
      const sagaStep: StepContext = {
        ...{ saga: 'placeOrder', tenant, id, workflowId: execution().workflowId, firstRunId },
        ...step,
        timeoutMs: info.startToCloseTimeoutMs - REPORT_MARGIN_MS,
        isFirstStart: true,
      };
      // The workflow then skips its cancel check, which a replay could see differently after a local activity.
      const goesOn = info.isLocal && { goesOn: true };
      try {
        return {
          ...((await next({ ...input, args: [{ ...call, sagaStep }] })) as object),
          ...goesOn,
        };
      } catch (error) {
        if (!(error instanceof ApplicationFailure)) throw error;
        if (error.type === SAGA_FAILURES.sagaCommitted) return { attempts: 0, ...goesOn };
        throw withVersion1Details(error, info.isLocal);
      }
    },
  },
});

/** Version 1 makes its first call as a local activity, and waits for a `Retry-After` itself. */
function withVersion1Details(failure: ApplicationFailure, isLocal: boolean): ApplicationFailure {
  const { calledOnce } = Object(failure.details?.[0]) as { calledOnce?: boolean };
  const retryAfterMs = failure.nextRetryDelay ?? 0;
  const details = [{ isFirstCall: isLocal && calledOnce === true, retryAfterMs, isAsked: true }];
  return Object.assign(failure, { details });
}
