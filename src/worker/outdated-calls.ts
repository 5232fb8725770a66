import { ApplicationFailure } from '@temporalio/common';
import type { ActivityInterceptorsFactory } from '@temporalio/worker';
import { OUTDATED_RUN } from '../saga/internal/index.ts';

const CALLS = ['chargePayment', 'reserveInventory', 'refundPayment', 'releaseInventory'];

/**
 * Refuses the calls that a run of input version 1 has left pending. They have no `sagaStep`, so nothing would check
 * them against the order's row. The failure is retryable, because it says nothing about the service.
 */
export const refuseOutdatedCalls: ActivityInterceptorsFactory = ({ info }) => ({
  inbound: {
    execute(input, next) {
      if (!CALLS.includes(info.activityType) || 'sagaStep' in Object(input.args[0]))
        return next(input);
      return Promise.reject(
        ApplicationFailure.create({ message: OUTDATED_RUN, category: 'BENIGN' }),
      );
    },
  },
});
