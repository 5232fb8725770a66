import { cp, mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Client } from '@temporalio/client';
import { historyToJSON } from '@temporalio/common/proto-utils';
import type { Violation } from './checks/violation.ts';
import type { Journal } from './journal.ts';
import type { Product } from './product.ts';

/** The first few violating orders are enough to show what happened. */
const MAX_HISTORIES = 30;

/**
 * Saves what is needed to debug a failure: the journal, the logs and the violating orders'
 * histories.
 */
export async function keepEvidence(
  folder: string,
  journalFile: string,
  journal: Journal,
  violations: readonly Violation[],
  product: Product,
  temporal: Client,
): Promise<void> {
  const histories = join(folder, 'histories');
  await mkdir(histories, { recursive: true });
  await cp(journalFile, join(folder, 'journal.ndjson'));
  await writeFile(join(folder, 'violations.json'), JSON.stringify(violations, null, 2));
  await product.saveLogs(join(folder, 'logs'));
  const offenders = [...new Set(violations.flatMap(({ orderIds }) => orderIds))];
  const orders = journal.filter((entry) => entry.type === 'order');
  const owners = new Set(
    offenders.slice(0, MAX_HISTORIES).flatMap((offender) => {
      const { refunds = [] } = orders.find(({ orderId }) => orderId === offender) ?? {};
      return [offender, ...refunds.map(({ refundId }) => refundId)];
    }),
  );
  for await (const { workflowId, runId, type, memo } of temporal.workflow.list()) {
    const owner = String(memo?.['resourceId']);
    if (!owners.has(owner)) continue;
    try {
      const history = await temporal.workflow.getHandle(workflowId, runId).fetchHistory();
      await writeFile(join(histories, `${owner}.${type}.${runId}.json`), historyToJSON(history));
    } catch {
      // Visibility may list a run that was deleted.
    }
  }
}
