import { proxyActivities } from '@temporalio/workflow';
import type { MaintenanceActivities } from '../common/index.ts';

const { reconcile, purge } = proxyActivities<MaintenanceActivities>({
  startToCloseTimeout: '10 minutes',
  heartbeatTimeout: '30 seconds',
  // The Schedule's next run is the retry.
  retry: { maximumAttempts: 1 },
});

/** Resumes or repairs interrupted sagas. A Schedule runs it, as a backstop for the workers' own rounds. */
export const reconcileSagas = (): Promise<Record<string, number>> => reconcile();

/** Deletes expired idempotency records. A Schedule runs it. */
export const purgeRecords = (): Promise<number> => purge();
