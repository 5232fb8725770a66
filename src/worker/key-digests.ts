/** Lets the payment service recognize a client's key, even if a restore has lost its order and a retry has a new ID. */
import { createHash } from 'node:crypto';
import { activityInfo } from '@temporalio/activity';
import type { Activities } from '../activities/index.ts';
import type { Queryable } from '../util/queryable.ts';

/** A worker reads it once, so that no charge waits for Postgres. */
export async function readDeploymentId(db: Queryable): Promise<string> {
  const [row] = (await db.query<{ id: string }>('select deployment_id as id from settings')).rows;
  if (row === undefined) throw new Error('The table "settings" has lost its row.');
  return row.id;
}

/** The workflow ID stands for the tenant and the key. Providers store these digests, so the formula must never change. */
export const keyDigestOf = (deploymentId: string, workflowId: string): string =>
  createHash('sha256').update(`${deploymentId}:${workflowId}`).digest('hex').slice(0, 32);

/** Gives each charge its key digest. */
export function withKeyDigests(activities: Activities, deploymentId: string): Activities {
  return {
    ...activities,
    chargePayment(charge, attempt) {
      const { workflowExecution } = activityInfo();
      if (workflowExecution === undefined)
        throw new TypeError('Only workflows call this activity.');
      const keyDigest = keyDigestOf(deploymentId, workflowExecution.workflowId);
      return activities.chargePayment({ ...charge, keyDigest }, attempt);
    },
  };
}
