import { mkdir, writeFile } from 'node:fs/promises';
import { activityInfo } from '@temporalio/activity';
import { ApplicationFailure } from '@temporalio/common';
import { historyToJSON } from '@temporalio/common/proto-utils';
import { repairWorkflowId } from '../../../src/saga/common/index.js';
import { MAX_RETRY_DELAY_MS } from '../../../src/workflows/deliver-webhook.js';
import type { WebhookActivities } from '../../../src/workflows/deliver-webhook.js';
import packageJson from '../../../package.json' with { type: 'json' };
import { mochaGlobalTeardown } from '../../support/global.js';
import { startOrderRuns } from '../../support/order-runs.js';
import { anInput, anOrder, memoOf } from '../../support/orders.js';
import { RECORDINGS } from './recordings.js';
import type { Recording } from './recordings.js';

/**
 * `npm run histories` records one history for each way that a workflow can end, for the version in package.json. Run it
 * once per release. Never record a history again: orders of that release may still be open when the next one is
 * deployed. A change that is deployed between releases gets its own folder: `npm run histories -- after-0.1.0`.
 */
const folder = new URL(`./${process.argv[2] ?? packageJson.version}/`, import.meta.url);
await mkdir(folder); // fails if the histories already exist
let receiver: Recording['receiver'] = [];
const webhooks: WebhookActivities = {
  sendWebhook: () => {
    const result = receiver?.[activityInfo().attempt - 1] ?? receiver?.at(-1) ?? 'succeeded';
    if (result !== 'down') return Promise.resolve(result);
    throw ApplicationFailure.create({ message: 'down', nextRetryDelay: MAX_RETRY_DELAY_MS });
  },
  giveUpWebhook: () => Promise.resolve(),
};
const workflows = await startOrderRuns(undefined, webhooks);
const { world, taskQueue } = workflows;
try {
  for (const [name, recording] of Object.entries(RECORDINGS)) {
    const history = await record(recording);
    const json = JSON.stringify(JSON.parse(historyToJSON(history)), withoutMachine, 2);
    await writeFile(new URL(`${name}.json`, folder), `${json}\n`);
    process.stdout.write(`${name}: ${history.events?.length ?? 0} events\n`);
  }
} finally {
  await workflows.stop();
  await mochaGlobalTeardown();
}

/** Removes the details of the recording machine. Replay does not use them. */
function withoutMachine(name: string, value: unknown): unknown {
  if (name === 'stackTrace') return '';
  return name === 'identity' ? 'worker' : value;
}

async function record({
  workflow,
  cancelAt,
  operator,
  poison,
  isManual,
  stepExecution,
  ...scenario
}: Recording) {
  const input = anInput(anOrder(isManual && { capture: 'manual' }), { waitDeadlineSeconds: 30 });
  const refundId = input.id.replace('ORD', 'REF');
  const refund = {
    refundId,
    orderId: input.id,
    amountMinor: 1_000,
    currency: 'JPY',
    restock: true,
  };
  const type = workflow ?? 'placeOrder';
  const { workflowId, args } = {
    placeOrder: { workflowId: input.workflowId, args: [{ ...input, stepExecution }] },
    repairOrder: {
      workflowId: repairWorkflowId(input.id),
      args: [{ ...input, isFirstStart: false }],
    },
    refundOrder: {
      workflowId: input.workflowId,
      args: [{ ...input, id: refundId, input: refund, plan: ['refund', 'restock'] }],
    },
    reconcileOrders: { workflowId: type, args: [] },
    purgeClaims: { workflowId: type, args: [] },
    deliverWebhook: {
      workflowId: `webhook-${input.id}`,
      args: [{ deliveryId: 'del_1', endpointId: 'we_1', round: 1 }],
    },
  }[type];
  const handle = workflows.handleOf(workflowId);
  receiver = scenario.receiver;
  let healed = false;
  let cancelled = false;
  await world.prepare(input, {
    undoFails: ({ operation }) =>
      poison && !healed && operation === 'refund' ? 'never' : undefined,
    ...scenario,
    onCall: async ({ operation }) => {
      if (operation !== cancelAt || cancelled) return;
      cancelled = true;
      await handle.cancel();
    },
  });
  await workflows.client.workflow.start(type, { taskQueue, workflowId, args, memo: memoOf(input) });
  await operator?.(handle, () => {
    healed = true;
  });
  await handle.result();
  return handle.fetchHistory();
}
