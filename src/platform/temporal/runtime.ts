import { Runtime } from '@temporalio/worker';
import type { TelemetryOptions } from '@temporalio/worker';
import type { FastifyBaseLogger } from 'fastify';

/** Installs the SDK's runtime with the process's logger. A process can do this only once. */
export function installRuntime(
  logger: FastifyBaseLogger,
  telemetryOptions: TelemetryOptions,
): void {
  Runtime.install({
    // Otherwise the SDK's native code prints plain text.
    telemetryOptions: { ...telemetryOptions, logging: { forward: {} } },
    logger: {
      log: (level, message, meta) => {
        const method = level.toLowerCase() as 'trace' | 'debug' | 'info' | 'warn' | 'error';
        logger[method](meta ?? {}, message);
      },
      trace: (message, meta) => logger.trace(meta ?? {}, message),
      debug: (message, meta) => logger.debug(meta ?? {}, message),
      info: (message, meta) => logger.info(meta ?? {}, message),
      warn: (message, meta) => logger.warn(meta ?? {}, message),
      error: (message, meta) => logger.error(meta ?? {}, message),
    },
    // The process stops the worker itself, once, however many signals arrive.
    shutdownSignals: [],
  });
}
