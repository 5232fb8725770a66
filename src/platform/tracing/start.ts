import type { FastifyBaseLogger } from 'fastify';
import { currentTracing, setTracing } from './tracing.ts';

/**
 * Starts tracing if it is configured. Await it before creating anything that is traced.
 *
 * OpenTelemetry is imported here, so that a process without tracing does not load it.
 */
export async function startTracing(
  processName: string,
  { tracing }: { readonly tracing: boolean },
  logger: FastifyBaseLogger,
): Promise<void> {
  if (!tracing) return;
  const { createTracing } = await import('./open-telemetry.ts');
  setTracing(createTracing(processName, logger));
  logger.info('tracing is on');
}

/** Exports the remaining spans. Call it last before the process exits. */
export async function stopTracing(): Promise<void> {
  await currentTracing()?.stop();
}
