import { cancellationSignal, heartbeat, log } from '@temporalio/activity';
import type { AnySaga } from '../client/bound-saga.ts';
import { purgeOnce } from '../client/purge.ts';
import { reconcileOnce } from '../client/recovery/reconciler.ts';
import type { MaintenanceOptions } from '../client/recovery/reconciler.ts';
import type { MaintenanceActivities } from '../common/index.ts';

/** Temporal Cloud bills each heartbeat, so a short run sends none. */
const HEARTBEAT_EVERY_MS = 10_000;

/** The activities of the two Schedules. */
export const createMaintenance = (
  sagas: readonly AnySaga[],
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
