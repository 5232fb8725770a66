import { Runtime } from '@temporalio/worker';
import type { LogMetadata, TelemetryOptions } from '@temporalio/worker';
import type { FastifyBaseLogger } from 'fastify';

/**
 * Installs the SDK's runtime with the process's logger. A process can do this only once.
 *
 * @param isExpected picks the warnings that are logged as `debug`.
 */
export function installRuntime(
  logger: FastifyBaseLogger,
  telemetryOptions: TelemetryOptions,
  isExpected: (warning: string, meta?: LogMetadata) => boolean,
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
      warn: (message, meta) =>
        logger[isExpected(message, meta) ? 'debug' : 'warn'](meta ?? {}, message),
      error: (message, meta) => logger.error(meta ?? {}, message),
    },
    // The process stops the worker itself, once, however many signals arrive.
    shutdownSignals: [],
  });
}
