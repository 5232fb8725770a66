import type { FastifyBaseLogger } from 'fastify';
import { currentTracing, setTracing } from './tracing.js';

/**
 * Has this process send traces, where the configuration says so. Awaited before anything is built that is traced.
 *
 * What it needs is loaded here, so that a process without traces pays nothing for them.
 */
export async function startTracing(
  role: string,
  { tracing }: { readonly tracing: boolean },
  logger: FastifyBaseLogger,
): Promise<void> {
  if (!tracing) return;
  const { createTracing } = await import('./open-telemetry.js');
  setTracing(createTracing(role, logger));
  logger.info('traces are sent');
}

/** Sends what is left. The last thing that a process does. */
export async function stopTracing(): Promise<void> {
  await currentTracing()?.stop();
}
