import { Runtime } from '@temporalio/worker';
import type { LogLevel, LogMetadata, TelemetryOptions } from '@temporalio/worker';
import type { FastifyBaseLogger } from 'fastify';

/**
 * Installs the SDK's runtime with the process's logger. A process can do this only once.
 *
 * @param isExpected picks the warnings that are logged as `debug`.
 */
export function installRuntime(
  logger: FastifyBaseLogger,
  telemetryOptions: TelemetryOptions,
  isExpected: (warning: string, meta: LogMetadata) => boolean,
): void {
  const log = (level: LogLevel, message: string, meta: LogMetadata = {}): void => {
    const shownAs = level === 'WARN' && isExpected(message, meta) ? 'DEBUG' : level;
    logger[shownAs.toLowerCase() as Lowercase<LogLevel>](meta, message);
  };
  Runtime.install({
    // Otherwise the SDK's native code prints plain text.
    telemetryOptions: { ...telemetryOptions, logging: { forward: {} } },
    logger: {
      log,
      trace: (message, meta) => log('TRACE', message, meta),
      debug: (message, meta) => log('DEBUG', message, meta),
      info: (message, meta) => log('INFO', message, meta),
      warn: (message, meta) => log('WARN', message, meta),
      error: (message, meta) => log('ERROR', message, meta),
    },
    // The process stops the worker itself, once, however many signals arrive.
    shutdownSignals: [],
  });
}
