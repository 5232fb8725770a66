/**
 * The order on Temporal, following its samples (temporalio/samples-typescript: `saga`,
 * `hello-world`, `activities-examples`): the dev server with a database file and no other setting,
 * a worker in its own process, regular activities, and a client that starts the workflow and waits
 * for its result. The workflow ID is derived from the key, and a duplicate start is rejected, as
 * the documentation recommends.
 */
import { Client, Connection, WorkflowExecutionAlreadyStartedError } from '@temporalio/client';
import { serve, settings } from './entry.js';

const config = settings();
const connection = await Connection.connect({ address: config.temporalAddress });
const client = new Client({ connection });

await serve(
  config,
  async (id, request) => {
    try {
      const handle = await client.workflow.start('placeOrder', {
        taskQueue: 'orders',
        workflowId: id,
        workflowIdReusePolicy: 'REJECT_DUPLICATE',
        args: [request],
      });
      return await handle.result();
    } catch (error) {
      if (!(error instanceof WorkflowExecutionAlreadyStartedError)) throw error;
      return client.workflow.getHandle(id).result();
    }
  },
  () => connection.close(),
);
