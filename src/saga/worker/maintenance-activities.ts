import { cancellationSignal, heartbeat, log } from '@temporalio/activity';
import { purgeOnce, reconcileOnce } from '../client/index.js';
import type { BoundSaga, MaintenanceOptions } from '../client/index.js';
import type { MaintenanceActivities } from '../common/index.js';

/** The activities of the two Schedules. */
export const createMaintenance = (
  sagas: readonly BoundSaga[],
  options: MaintenanceOptions,
): MaintenanceActivities => ({
  reconcile: () => reconcileOnce(sagas, { ...options, log, checkIn }),
  purge: () => purgeOnce(sagas, { checkIn }),
});

/** Heartbeats. @throws CancelledFailure if Temporal has timed this run out, so that the next one may be running. */
function checkIn(): void {
  heartbeat();
  cancellationSignal().throwIfAborted();
}
