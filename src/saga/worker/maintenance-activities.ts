import { cancellationSignal, heartbeat, log } from '@temporalio/activity';
import type { BoundSaga } from '../client/bound-saga.js';
import { purgeOnce } from '../client/purge.js';
import { reconcileOnce } from '../client/recovery/reconciler.js';
import type { MaintenanceOptions } from '../client/recovery/reconciler.js';
import type { MaintenanceActivities } from '../common/index.js';

/** Temporal Cloud bills each heartbeat, so a short run sends none. */
const HEARTBEAT_EVERY_MS = 10_000;

/** The activities of the two Schedules. */
export const createMaintenance = (
  sagas: readonly BoundSaga[],
  options: MaintenanceOptions,
): MaintenanceActivities => ({
  reconcile: () => reconcileOnce(sagas, { ...options, log, checkIn: checkingIn() }),
  purge: () => purgeOnce(sagas, { checkIn: checkingIn() }),
});

/** The function throws `CancelledFailure` if Temporal has timed this run out, so that the next one may be running. */
function checkingIn(): () => void {
  let lastMs = performance.now();
  return () => {
    if (performance.now() - lastMs >= HEARTBEAT_EVERY_MS) {
      lastMs = performance.now();
      heartbeat();
    }
    cancellationSignal().throwIfAborted();
  };
}
