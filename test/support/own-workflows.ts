import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { Client } from '@temporalio/client';
import { NativeConnection, Worker } from '@temporalio/worker';
import type { WorkerOptions } from '@temporalio/worker';
import { sharedTemporal } from './temporal.ts';

/**
 * Runs a worker with a test's own workflows until `act` ends.
 *
 * @param file with the workflows, in this folder.
 */
export async function withOwnWorkflows<T>(
  file: string,
  options: Partial<WorkerOptions>,
  act: (client: Client, taskQueue: string) => Promise<T>,
): Promise<T> {
  const { address } = await sharedTemporal();
  const connection = await NativeConnection.connect({ address });
  const taskQueue = randomUUID();
  const workflowsPath = join(import.meta.dirname, file);
  const worker = await Worker.create({ connection, taskQueue, workflowsPath, ...options });
  const result = await worker.runUntil(() => act(new Client({ connection }), taskQueue));
  await connection.close();
  return result;
}
