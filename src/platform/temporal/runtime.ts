import { Runtime } from '@temporalio/worker';
import type { TelemetryOptions } from '@temporalio/worker';
import type { FastifyBaseLogger } from 'fastify';

/** Sets up the SDK's runtime, of which a process has one, to log where the role does. */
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
    // We stop the worker ourselves, once, whatever number of signals come.
    shutdownSignals: [],
  });
}
